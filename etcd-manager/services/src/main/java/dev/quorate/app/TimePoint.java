package dev.quorate.app;

import dev.quorate.manager.spec.value.DurationText;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses every time that a user types: one with an offset or a time zone, or a relative one such
/// as `now-15m`. A time without a date is today in its zone.
public final class TimePoint {
    private static final Pattern AGO = Pattern.compile("(?i)now(?: ?- ?(.*))?");
    private static final Pattern ABSOLUTE =
            Pattern.compile(
                    "(?i)(?:(?<date>[-+]?\\d{4,}-\\d\\d-\\d\\d)[T ])?"
                            + "(?<time>\\d\\d?:\\d\\d(?::\\d\\d(?:\\.\\d+)?)?) ?"
                            + "(?:\\[(?<bracketed>.+)]|(?<zone>[-+A-Z].*))?");
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder()
                    .appendPattern("H:mm[:ss")
                    .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
                    .toFormatter(Locale.ROOT)
                    .withResolverStyle(ResolverStyle.STRICT);

    /// Within these years, no arithmetic on a time overflows.
    private static final Instant FIRST = Instant.parse("0001-01-01T00:00:00Z");

    private static final Instant LAST = Instant.parse("9999-12-31T23:59:59.999999999Z");

    private TimePoint() {}

    /// Parses a time. A time without a zone is ambiguous and is rejected.
    ///
    /// @param now the reference for relative times
    /// @param localZone the local time zone, used only in error messages
    /// @throws IllegalArgumentException with a message that suggests a valid form
    public static Instant parse(String text, Instant now, ZoneId localZone) {
        Matcher parts = ABSOLUTE.matcher(cleaned(text));
        if (parts.matches() && zoneIn(parts).isEmpty()) {
            throw new IllegalArgumentException(
                    "'%s' has no time zone: use %s for UTC, or for %s use %s"
                            .formatted(
                                    text,
                                    local(parts, now, ZoneOffset.UTC).atOffset(ZoneOffset.UTC),
                                    localZone,
                                    local(parts, now, localZone)
                                            .atZone(localZone)
                                            .toOffsetDateTime()));
        }
        return parseUtc(text, now);
    }

    /// Parses a time from a field whose label says that it is in UTC, unless it names another zone.
    ///
    /// @throws IllegalArgumentException with a message that suggests a valid form
    public static Instant parseUtc(String text, Instant now) {
        Instant at;
        try {
            at = resolve(cleaned(text), now);
        } catch (DateTimeException | ArithmeticException overflow) {
            throw outOfRange(text);
        }
        if (at.isBefore(FIRST) || at.isAfter(LAST)) {
            throw outOfRange(text);
        }
        if (lacksDate(text) && at.isAfter(now)) {
            throw new IllegalArgumentException(
                    "'%s' is in the future, because it means %s: add the date".formatted(text, at));
        }
        return at;
    }

    /// Returns whether a text is a time of today, which must be shown with its date.
    public static boolean lacksDate(String text) {
        Matcher parts = ABSOLUTE.matcher(cleaned(text));
        return parts.matches() && parts.group("date") == null;
    }

    /// Text that is copied from a page or a chat often has no-break spaces.
    private static String cleaned(String text) {
        return text.replaceAll("\\h+", " ").strip();
    }

    private static Instant resolve(String text, Instant now) {
        Matcher ago = AGO.matcher(text);
        if (ago.matches()) {
            return ago.group(1) == null
                    ? now
                    : now.minus(DurationText.parse(ago.group(1)).duration());
        }
        Matcher parts = ABSOLUTE.matcher(text);
        if (!parts.matches()) {
            throw malformed(text);
        }
        ZoneId zone = zoneIn(parts).orElse(ZoneOffset.UTC);
        return in(zone, local(parts, now, zone));
    }

    private static LocalDateTime local(Matcher parts, Instant now, ZoneId zone) {
        try {
            String date = parts.group("date");
            LocalDate day = date == null ? LocalDate.ofInstant(now, zone) : LocalDate.parse(date);
            return day.atTime(LocalTime.parse(parts.group("time"), TIME));
        } catch (DateTimeParseException _) {
            throw malformed(parts.group());
        }
    }

    private static Optional<ZoneId> zoneIn(Matcher parts) {
        return Optional.ofNullable(parts.group("bracketed"))
                .or(() -> Optional.ofNullable(parts.group("zone")))
                .map(TimePoint::zone);
    }

    private static ZoneId zone(String name) {
        String exact =
                ZoneId.getAvailableZoneIds().stream()
                        .filter(name::equalsIgnoreCase)
                        .findFirst()
                        .orElse(name.toUpperCase(Locale.ROOT));
        try {
            return ZoneId.of(exact);
        } catch (DateTimeException unknown) {
            throw new IllegalArgumentException(
                    "unknown time zone '%s': use an offset such as +01:00 or a name such as Europe/Berlin"
                            .formatted(name),
                    unknown);
        }
    }

    private static IllegalArgumentException malformed(String text) {
        return new IllegalArgumentException(
                "'%s' is not a valid time: use 2026-01-02T03:04:05Z, 2026-01-02T03:04:05+01:00, '2026-01-02 03:04 Europe/Berlin' or now-15m"
                        .formatted(text));
    }

    private static IllegalArgumentException outOfRange(String text) {
        return new IllegalArgumentException(
                "'%s' is out of range: use a year from 1 to 9999".formatted(text));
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
