package dev.quorate.web.pages;

import dev.quorate.app.TimePoint;
import dev.quorate.web.Request;

import java.time.Instant;
import java.util.Optional;

/// A field for a time.
///
/// @param text what the field shows
/// @param at the selected time; empty if there is none, or the text is invalid
/// @param problem why the text is invalid
record TimeField(String text, Optional<Instant> at, Optional<String> problem) {
    static final TimeField EMPTY = new TimeField("", Optional.empty(), Optional.empty());

    /// Reads `time`, which the operator has typed, or else `at`, which comes from a link.
    static TimeField of(Request request, Instant now) {
        Optional<String> typed = request.parameter("time");
        if (typed.isPresent()) {
            return parse(typed.get(), now);
        }
        return TimeRange.instant(request, "at", now).map(TimeField::of).orElse(EMPTY);
    }

    static TimeField of(Instant at) {
        return valid(TimeRange.second(at), at);
    }

    static TimeField parse(String typed, Instant now) {
        String text = typed.strip();
        try {
            Instant at = Instant.ofEpochMilli(TimePoint.parseUtc(text, now).toEpochMilli());
            return valid(TimePoint.lacksDate(text) ? TimeRange.second(at) : text, at);
        } catch (IllegalArgumentException malformed) {
            return invalid(text, String.valueOf(malformed.getMessage()));
        }
    }

    /// Like [#parse], but refuses a time in the future. A restore plan takes such a time, and
    /// answers with the nearest point.
    static TimeField parsePast(String typed, Instant now) {
        TimeField field = parse(typed, now);
        if (field.at().filter(now::isBefore).isEmpty()) {
            return field;
        }
        String text = typed.strip();
        return invalid(
                text,
                "'%s' is in the future: it is now %s UTC".formatted(text, TimeRange.second(now)));
    }

    private static TimeField valid(String text, Instant at) {
        return new TimeField(text, Optional.of(at), Optional.empty());
    }

    private static TimeField invalid(String text, String problem) {
        return new TimeField(text, Optional.empty(), Optional.of(problem));
    }
}
