package dev.quorate.http;

import dev.quorate.Deadline;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/// Follows a server's requests to repeat one request: the status 429 or 503 with the header
/// `Retry-After` (RFC 9110, 10.2.3). Such a request had no effect, so a write can be repeated too.
public final class RetryAfter {
    public static final String HEADER = "Retry-After";

    private static final int RETRIES_MAX = 10;

    private Duration remaining;
    private int retries;

    /// @param limit the longest total wait
    public RetryAfter(Duration limit) {
        this.remaining = limit;
    }

    /// Waits as long as the server asks, and returns whether to send the request again.
    public boolean await(int status, @Nullable String header) throws InterruptedException {
        if ((status != 429 && status != 503) || header == null || retries == RETRIES_MAX) {
            return false;
        }
        Optional<Duration> delay = delay(header.strip());
        if (delay.isEmpty() || delay.get().compareTo(remaining) > 0) {
            return false;
        }
        retries++;
        remaining = remaining.minus(delay.get());
        Deadline.pause(delay.get());
        return true;
    }

    private static Optional<Duration> delay(String header) {
        if (header.matches("[0-9]{1,9}")) {
            return Optional.of(Duration.ofSeconds(Long.parseLong(header)));
        }
        try {
            Instant time = DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from);
            Duration delay = Duration.between(Instant.now(), time);
            return Optional.of(delay.isNegative() ? Duration.ZERO : delay);
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }
}
