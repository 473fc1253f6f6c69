package dev.quorate.web.pages;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.TimePoint;
import dev.quorate.web.Request;
import dev.quorate.web.pages.Frame.Link;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The time range of a page's charts. It is part of the URL, so zooming is following a link.
record TimeRange(Instant from, Instant to, Kind kind) {
    private static final String AUTO = "auto";
    private static final List<Duration> PRESETS =
            Stream.of("PT15M", "PT1H", "PT6H", "P1D", "P7D", "P14D").map(Duration::parse).toList();
    private static final Duration SHORTEST = Duration.ofMinutes(5);
    private static final Duration LONGEST = Duration.ofDays(90);
    private static final DateTimeFormatter SECOND = format("uuuu-MM-dd HH:mm:ss");
    private static final DateTimeFormatter MINUTE = format("MMM d HH:mm");
    private static final DateTimeFormatter DAY = format("uuuu-MM-dd");

    /// The ways in which a range is chosen. All but a fixed range end now, and move with each
    /// refresh.
    enum Kind {
        FIXED,
        PRESET,
        /// The range begins with the data.
        FITTED
    }

    /// Reads `range`, or `from` and `to`. The default begins with the data.
    static TimeRange of(Request request, Instant now, Optional<Instant> oldest) {
        var from = instant(request, "from", now);
        if (from.isPresent()) {
            return fixed(
                    from.get(),
                    Duration.between(from.get(), instant(request, "to", now).orElse(now)));
        }
        String name = request.parameter("range").orElse(AUTO);
        if (name.equals(AUTO)) {
            Instant latest = now.minus(SHORTEST);
            return new TimeRange(oldest.filter(latest::isAfter).orElse(latest), now, Kind.FITTED);
        }
        List<String> names = PRESETS.stream().map(Text::age).toList();
        if (!names.contains(name)) {
            throw invalid("range", name, "one of auto, " + String.join(", ", names));
        }
        return new TimeRange(now.minus(PRESETS.get(names.indexOf(name))), now, Kind.PRESET);
    }

    static Optional<Instant> instant(Request request, String name, Instant now) {
        return request.parameter(name)
                .map(text -> {
                    try {
                        return TimePoint.parseUtc(text, now).truncatedTo(ChronoUnit.MILLIS);
                    } catch (IllegalArgumentException _) {
                        throw invalid(name, text, "a time such as 2026-12-11T09:00:00Z");
                    }
                });
    }

    static OperatorException invalid(String name, String value, String expected) {
        return ErrorCode.USAGE.error(
                "invalid parameter %s=%s: expected %s".formatted(name, value, expected),
                Remedy.NONE);
    }

    static TimeRange fixed(Instant from, Duration length) {
        var start = from.truncatedTo(ChronoUnit.MINUTES);
        var minutes = Math.clamp(length.toMinutes(), SHORTEST.toMinutes(), LONGEST.toMinutes());
        return new TimeRange(start, start.plus(Duration.ofMinutes(minutes)), Kind.FIXED);
    }

    Duration length() {
        return Duration.between(from, to);
    }

    /// Returns the query parameters that select this range.
    SortedMap<String, String> parameters() {
        return new TreeMap<>(
                switch (kind) {
                    case FIXED -> Map.of("from", from.toString(), "to", to.toString());
                    case PRESET -> Map.of("range", Text.age(length()));
                    case FITTED -> Map.of("range", AUTO);
                });
    }

    String query() {
        return parameters().entrySet().stream()
                .map(each -> each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining("&"));
    }

    /// Returns the links that change the range.
    ///
    /// @param selected the time to zoom in on
    /// @param rest further parameters for each link, each starting with `&`
    List<Link> links(Instant now, Optional<Instant> selected, String rest) {
        var links = new ArrayList<Link>();
        links.add(new Link("Auto", "?range=" + AUTO + rest, kind == Kind.FITTED));
        for (var each : PRESETS) {
            links.add(
                    new Link(
                            Text.age(each),
                            "?range=" + Text.age(each) + rest,
                            kind == Kind.PRESET && each.equals(length())));
        }
        var half = length().dividedBy(2);
        var focus = selected.orElse(kind == Kind.FIXED ? from.plus(half) : now);
        links.add(around(focus, length().dividedBy(4), now).link("Zoom in", rest));
        links.add(around(focus, length().multipliedBy(4), now).link("Zoom out", rest));
        links.add(around(from, length(), now).link("Earlier", rest));
        links.add(around(to, length(), now).link("Later", rest));
        return links;
    }

    /// Centers a range on a time, but does not let it end after the current minute.
    private static TimeRange around(Instant center, Duration wanted, Instant now) {
        var length = fixed(center, wanted).length();
        var start = center.minus(length.dividedBy(2));
        var latest = now.plusSeconds(60).minus(length);
        return fixed(start.isAfter(latest) ? latest : start, length);
    }

    private Link link(String text, String rest) {
        return new Link(text, "?" + query() + rest, false);
    }

    static String second(Instant time) {
        return SECOND.format(time);
    }

    static String minute(Instant time) {
        return MINUTE.format(time);
    }

    static String day(Instant time) {
        return DAY.format(time);
    }

    static DateTimeFormatter format(String pattern) {
        return DateTimeFormatter.ofPattern(pattern, Locale.US).withZone(ZoneOffset.UTC);
    }
}
