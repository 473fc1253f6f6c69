package dev.quorate.manager.host;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// The name of a quarantine directory, such as `quarantine-20260301T101502Z-replaced`.
///
/// @param when the time, to the second
/// @param reason lowercase letters, digits and inner hyphens, at most 40 characters
public record QuarantineName(Instant when, String reason) {
    private static final int REASON_LENGTH_MAX = 40;
    private static final Pattern NAME =
            Pattern.compile("quarantine-([0-9]{8}T[0-9]{6}Z)-([a-z0-9]+(?:-[a-z0-9]+)*)");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /// @param reason free text
    public static QuarantineName of(Instant when, String reason) {
        var slug = reason.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
        var shortened = slug.substring(0, Math.min(slug.length(), REASON_LENGTH_MAX));
        var trimmed = shortened.replaceAll("^-|-$", "");
        return new QuarantineName(when, trimmed.isEmpty() ? "unnamed" : trimmed);
    }

    public static Optional<QuarantineName> parse(String name) {
        var matcher = NAME.matcher(name);
        if (!matcher.matches()) {
            return Optional.empty();
        }
        try {
            var when = Instant.from(TIME.parse(matcher.group(1)));
            return Optional.of(new QuarantineName(when, matcher.group(2)));
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    /// Appends a number, to distinguish directories created in the same second.
    public QuarantineName numbered(int number) {
        return new QuarantineName(when, reason + "-" + number);
    }

    @Override
    public String toString() {
        return "quarantine-" + TIME.format(when) + "-" + reason;
    }

    /// Returns whether a reason marks the data of a member that has outlived an in-place restore.
    public static boolean isReturned(String reason) {
        return reason.startsWith("before-restore-returned");
    }
}
