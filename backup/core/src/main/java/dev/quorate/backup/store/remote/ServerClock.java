package dev.quorate.backup.store.remote;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/// Compares this machine's clock with the `Date` header of a store's response.
public final class ServerClock {
    private ServerClock() {}

    /// Returns empty for an invalid header.
    public static Optional<Instant> parse(String date) {
        try {
            return Optional.of(Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date)));
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    /// Returns the smallest possible skew, given that the server read its clock during the request
    /// and truncated it to seconds. It is negative if this machine's clock is behind.
    public static Duration ahead(Instant asked, Instant answered, Instant theirs) {
        if (answered.isBefore(theirs)) {
            return Duration.between(theirs, answered);
        }
        Instant end = theirs.plusSeconds(1);
        return asked.isAfter(end) ? Duration.between(end, asked) : Duration.ZERO;
    }
}
