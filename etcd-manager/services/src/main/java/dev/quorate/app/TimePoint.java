package dev.quorate.app;

import dev.quorate.manager.spec.value.DurationText;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Parses a time with an offset or a time zone, or a relative time such as `now-15m`.
public final class TimePoint {
    private static final Pattern AGO = Pattern.compile("now-(.+)");
    private static final Pattern WITH_ZONE =
            Pattern.compile("([0-9T:. -]+?)(?: ([A-Za-z].*)|\\[(.+)])");

    private TimePoint() {}

    /// Parses a time. A time without a zone is ambiguous and is rejected.
    ///
    /// @param now the reference for relative times
    /// @param localZone the local time zone, used only in error messages
    /// @throws IllegalArgumentException with a message that suggests a valid form
    public static Instant parse(String text, Instant now, ZoneId localZone) {
        return parse(
                text,
                now,
                local -> {
                    throw new IllegalArgumentException(
                            "'%s' has no time zone: use %s for UTC, or for %s use %s"
                                    .formatted(
                                            text,
                                            local.atOffset(ZoneOffset.UTC),
                                            localZone,
                                            local.atZone(localZone).toOffsetDateTime()));
                });
    }

    private static Instant parse(
            String text, Instant now, Function<LocalDateTime, Instant> withoutZone) {
        if (text.equals("now")) {
            return now;
        }
        var ago = AGO.matcher(text);
        if (ago.matches()) {
            return now.minus(DurationText.parse(ago.group(1)).duration());
        }
        try {
            return OffsetDateTime.parse(withT(text), DateTimeFormatter.ISO_OFFSET_DATE_TIME)
                    .toInstant();
        } catch (DateTimeParseException noOffset) {
            var zoned = WITH_ZONE.matcher(text);
            if (zoned.matches()) {
                var zone = zoned.group(2) == null ? zoned.group(3) : zoned.group(2);
                return in(zone(zone), local(zoned.group(1)));
            }
            return withoutZone.apply(local(text));
        }
    }

    /// Parses a time from a field whose label says that it is in UTC, unless it names another zone.
    ///
    /// @throws IllegalArgumentException with a message that suggests a valid form
    public static Instant parseUtc(String text, Instant now) {
        return parse(text, now, local -> local.toInstant(ZoneOffset.UTC));
    }

    private static LocalDateTime local(String text) {
        try {
            return LocalDateTime.parse(withT(text.strip()), DateTimeFormatter.ISO_LOCAL_DATE_TIME);
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException(
                    "'%s' is not a valid time: use 2026-01-02T03:04:05Z, 2026-01-02T03:04:05+01:00, '2026-01-02 03:04 Europe/Berlin' or now-15m"
                            .formatted(text),
                    malformed);
        }
    }

    private static String withT(String text) {
        return text.length() > 10 && text.charAt(10) == ' '
                ? text.substring(0, 10) + "T" + text.substring(11)
                : text;
    }

    private static ZoneId zone(String name) {
        try {
            return ZoneId.of(name);
        } catch (DateTimeException unknown) {
            throw new IllegalArgumentException(
                    "unknown time zone '%s': use an offset such as +01:00 or a name such as Europe/Berlin"
                            .formatted(name),
                    unknown);
        }
    }

    /// Rejects local times that a daylight saving change skips or repeats.
    private static Instant in(ZoneId zone, LocalDateTime local) {
        var offsets = zone.getRules().getValidOffsets(local);
        return switch (offsets.size()) {
            case 1 -> local.toInstant(offsets.getFirst());
            case 0 ->
                    throw new IllegalArgumentException(
                            "%s does not exist in %s: a daylight saving change skips it"
                                    .formatted(local, zone));
            default ->
                    throw new IllegalArgumentException(
                            "%s occurs twice in %s: use %s or %s"
                                    .formatted(
                                            local,
                                            zone,
                                            local.atOffset(offsets.getFirst()),
                                            local.atOffset(offsets.getLast())));
        };
    }
}
