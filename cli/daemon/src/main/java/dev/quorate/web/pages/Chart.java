package dev.quorate.web.pages;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.app.activity.ActivitySeries;
import dev.quorate.app.activity.ActivitySeries.Bucket;
import dev.quorate.app.activity.ActivitySeries.Writes;
import dev.quorate.app.activity.BackupTimeline;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.cluster.HistoryItem;
import dev.quorate.app.status.Unobserved;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.web.pages.Frame.Link;
import dev.quorate.web.pages.Lane.Box;
import dev.quorate.web.pages.Lane.Point;
import dev.quorate.web.pages.Lane.Symbol;
import dev.quorate.web.pages.Lane.Target;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// Lays out a cluster's activity and recovery timeline along one time axis.
///
/// @param range the requested range, which the series extends to whole buckets
/// @param recoveryUrl the page that shows restore plans
record Chart(TimeRange range, ActivitySeries series, String recoveryUrl) {
    static final int BUCKETS = 150;

    /// Points that would hide each other are drawn as one. This many fit across the chart.
    private static final int POINTS_MAX = 48;

    private static final int TICKS_MAX = 8;
    private static final int SPIKES = 3;
    private static final Symbol OPERATION = new Symbol(Mark.OPERATION, "operation");

    /// A label of the time axis, which links to the interval around it.
    ///
    /// @param minor whether narrow screens omit it
    record Tick(String x, String text, boolean minor, String query) {}

    List<Tick> ticks() {
        var minutes = Duration.between(series.from(), series.to()).toMinutes();
        var step =
                LongStream.of(1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 720, 1440, 2880, 5760, 10_080)
                                .filter(each -> minutes <= each * TICKS_MAX)
                                .findFirst()
                                .orElse(20_160)
                        * 60;
        var ticks = new ArrayList<Tick>();
        for (var at = Math.ceilDiv(series.from().getEpochSecond(), step) * step;
                at < series.to().getEpochSecond();
                at += step) {
            var time = Instant.ofEpochSecond(at);
            var text = TimeRange.format(at % 86_400 == 0 ? "MMM d" : "HH:mm").format(time);
            var zoomed = TimeRange.fixed(time.minusSeconds(step), Duration.ofSeconds(2 * step));
            ticks.add(new Tick(x(time), text, at / step % 2 != 0, zoomed.query()));
        }
        return ticks;
    }

    /// Returns the position of a time, or empty if it is outside the chart.
    Optional<String> position(Instant time) {
        return shows(time, time) ? Optional.of(x(time)) : Optional.empty();
    }

    Lane database() {
        var largest =
                series.buckets().stream()
                        .mapToLong(bucket -> bucket.databaseBytes().orElse(0L))
                        .max()
                        .orElse(0);
        var unit = Long.highestOneBit(Math.max(largest, 2048)) / 2;
        var top = (largest / unit + 1) * unit;
        var lane =
                new Lane(
                        "Database size",
                        largest == 0
                                ? List.of("", "", "0")
                                : List.of(Text.size(top), Text.size(top / 2), "0"));
        for (var bucket : series.buckets()) {
            bucket.databaseBytes()
                    .ifPresentOrElse(
                            size -> {
                                var used = bucket.inUseBytes().orElse(0L);
                                lane.boxes()
                                        .add(
                                                box(
                                                        bucket,
                                                        (double) size / top,
                                                        Mark.PALE,
                                                        "free pages"));
                                lane.boxes()
                                        .add(
                                                box(
                                                        bucket,
                                                        (double) used / top,
                                                        Mark.SOLID,
                                                        "size in use"));
                                lane.targets()
                                        .add(
                                                new Target(
                                                        x(bucket.start()),
                                                        width(bucket),
                                                        "%s: %s, %s in use"
                                                                .formatted(
                                                                        TimeRange.minute(
                                                                                bucket.start()),
                                                                        Text.size(size),
                                                                        Text.size(used)),
                                                        null));
                            },
                            () -> lane.boxes().add(unobserved(bucket)));
        }
        return lane;
    }

    Lane puts() {
        return counts(SpikeKind.PUTS);
    }

    Lane deletes() {
        return counts(SpikeKind.DELETES);
    }

    /// Draws the busiest minute of each bucket, because an average would hide a mass deletion.
    private Lane counts(SpikeKind kind) {
        var largest =
                series.buckets().stream()
                        .flatMap(bucket -> bucket.writes().stream())
                        .mapToLong(kind::peak)
                        .max()
                        .orElse(0);
        long top = axisTop(largest);
        var title =
                kind.title
                        + " per minute"
                        + (series.stepSeconds().toMinutes() > 1
                                ? " (peak of each " + Text.age(series.stepSeconds()) + ")"
                                : "");
        var lane = new Lane(title, List.of(Text.number(top), Text.number(top / 2), "0"));
        for (Bucket bucket : series.buckets()) {
            Instant time = bucket.start();
            String text = "not observed";
            String url = planUrl(time);
            if (bucket.writes().isEmpty()) {
                lane.boxes().add(unobserved(bucket));
            } else {
                Writes writes = bucket.writes().get();
                double level = (double) kind.peak(writes) / top;
                text = Text.number(kind.peak(writes)) + " per minute";
                if (writes.late() > 0) {
                    lane.boxes()
                            .add(box(bucket, level, kind.lateBar, kind.text() + " archived late"));
                    text += "; " + Text.count(writes.late(), "change") + " made earlier";
                } else {
                    lane.boxes().add(box(bucket, level, kind.bar, kind.text()));
                }
                if (kind.peak(writes) > 0) {
                    time = kind.peakAt(writes);
                    url = url(new PlanSubject.Spike(kind, time));
                }
            }
            String tooltip = TimeRange.minute(time) + ": " + text;
            lane.targets().add(new Target(x(bucket.start()), width(bucket), tooltip, url));
        }
        return lane;
    }

    /// Returns a round, even number that is at least as large.
    static long axisTop(long largest) {
        var power = (long) Math.pow(10, Long.toString(largest).length() - 1);
        return LongStream.of(2, 4, 6, 10)
                .map(each -> each * power)
                .filter(each -> each >= largest)
                .findFirst()
                .orElseThrow();
    }

    /// Returns the rows that mark incidents and operations on the time axis.
    List<Lane> events(List<ConditionPeriod> conditions, List<HistoryItem> history, Instant now) {
        return List.of(incidents(conditions, now), operations(history));
    }

    private Lane incidents(List<ConditionPeriod> conditions, Instant now) {
        Lane lane =
                points(
                        "Incidents",
                        conditions,
                        ConditionPeriod::from,
                        each -> new Point(x(each.from()), symbol(each), describe(each), null));
        // The most severe is drawn last, and so on top.
        for (ConditionPeriod each :
                conditions.stream()
                        .sorted(Comparator.comparing(ConditionPeriod::severity))
                        .toList()) {
            Instant end = each.to().orElse(now);
            if (shows(each.from(), end)) {
                period(lane, each.from(), end, symbol(each));
                lane.targets()
                        .add(
                                new Target(
                                        x(each.from()),
                                        lane.boxes().getLast().width(),
                                        describe(each),
                                        null));
            }
        }
        return lane;
    }

    private static Symbol symbol(ConditionPeriod period) {
        return new Symbol(Mark.of(period.severity()), period.severity().text());
    }

    private static String describe(ConditionPeriod period) {
        Duration unknown = Unobserved.within(period.unobserved(), period.from(), Instant.MAX);
        return "%s to %s%s: %s"
                .formatted(
                        TimeRange.minute(period.from()),
                        period.to().map(TimeRange::minute).orElse("now"),
                        unknown.toSeconds() == 0
                                ? ""
                                : " (%s unknown)".formatted(Text.age(unknown)),
                        Text.printable(period.message()));
    }

    private Lane operations(List<HistoryItem> history) {
        List<HistoryItem> operations =
                history.stream().filter(item -> item.id().isPresent()).toList();
        Lane lane =
                points(
                        "Operations",
                        operations,
                        HistoryItem::openedAt,
                        each ->
                                new Point(
                                        x(each.openedAt()),
                                        OPERATION,
                                        Text.printable(
                                                "%s: %s: %s"
                                                        .formatted(
                                                                TimeRange.minute(each.openedAt()),
                                                                each.headline(),
                                                                each.result())),
                                        null));
        for (HistoryItem each : operations) {
            if (!each.entries().isEmpty()) {
                period(lane, each.openedAt(), each.entries().getLast().at(), OPERATION);
            }
        }
        return lane;
    }

    /// Returns links to the busiest minutes, whose bars are too narrow for a finger.
    List<Link> spikes(SpikeKind kind) {
        return series.buckets().stream()
                .flatMap(bucket -> bucket.writes().stream())
                .filter(writes -> kind.peak(writes) > 0)
                .sorted(Comparator.comparingLong(kind::peak).reversed())
                .limit(SPIKES)
                .map(writes -> spike(kind, writes))
                .toList();
    }

    private Link spike(SpikeKind kind, Writes writes) {
        Instant minute = kind.peakAt(writes);
        String text = Text.number(kind.peak(writes)) + " at " + TimeRange.minute(minute);
        return new Link(text, url(new PlanSubject.Spike(kind, minute)), false);
    }

    List<Lane> recovery(BackupTimeline timeline) {
        return List.of(
                puts(),
                deletes(),
                coverage(timeline),
                snapshots(timeline),
                drills(timeline),
                lineages(timeline));
    }

    private Lane coverage(BackupTimeline timeline) {
        var lane = new Lane("Archive", List.of());
        for (var covered : timeline.coverage()) {
            span(lane, covered.from(), covered.to(), Mark.COVERED, "restorable");
        }
        for (var bucket : series.buckets()) {
            // The start of a bucket may be just outside the range that is drawn in it.
            timeline.coverage().stream()
                    .filter(covered ->
                            covered.from().isBefore(end(bucket))
                                    && !covered.to().isBefore(bucket.start()))
                    .map(covered ->
                            covered.from().isAfter(bucket.start())
                                    ? covered.from()
                                    : bucket.start())
                    .findFirst()
                    .ifPresent(time ->
                            lane.targets()
                                    .add(
                                            new Target(
                                                    x(bucket.start()),
                                                    width(bucket),
                                                    "Plan a restore to " + TimeRange.second(time),
                                                    planUrl(time))));
        }
        var lost = timeline.gaps().stream().filter(gap -> !gap.intended()).toList();
        lost.forEach(gap -> span(lane, gap.from(), gap.to(), Mark.GAP, "not restorable"));
        for (var gap : lost) {
            if (shows(gap.from(), gap.to())) {
                var middle = percent((fraction(gap.from()) + fraction(gap.to())) / 2);
                lane.points()
                        .add(
                                new Point(
                                        middle,
                                        new Symbol(Mark.BAD, "gap"),
                                        "Gap: " + String.join("; ", gap.reasons()),
                                        null));
            }
        }
        return lane;
    }

    private Lane snapshots(BackupTimeline timeline) {
        return points(
                "Snapshots",
                timeline.snapshots(),
                RepositorySummary.Snapshot::takenAt,
                each ->
                        new Point(
                                x(each.takenAt()),
                                symbol(each),
                                "Snapshot %s: %s%s"
                                        .formatted(
                                                each.id(),
                                                each.level(),
                                                each.suspect() ? ", suspect" : ""),
                                planUrl(each.takenAt())));
    }

    private static Symbol symbol(RepositorySummary.Snapshot snapshot) {
        Mark mark = Mark.of(snapshot);
        return new Symbol(
                mark,
                switch (mark) {
                    case BAD -> "corrupt snapshot";
                    case WARNING -> "suspect snapshot";
                    default -> "verified: " + snapshot.level();
                });
    }

    private static Symbol symbol(BackupTimeline.Drill drill) {
        return new Symbol(
                Mark.of(drill), drill.problem().isEmpty() ? "drill passed" : "drill failed");
    }

    private Lane drills(BackupTimeline timeline) {
        return points(
                "Drills",
                timeline.drills(),
                BackupTimeline.Drill::at,
                each ->
                        new Point(
                                x(each.at()),
                                symbol(each),
                                "Drill at %s: %s"
                                        .formatted(
                                                TimeRange.minute(each.at()),
                                                each.problem().map(Problem::text).orElse("passed")),
                                null));
    }

    /// Draws a lane of points. Of points that are close together, it draws the worst.
    private <T> Lane points(
            String title, List<T> items, Function<T, Instant> time, Function<T, Point> point) {
        var lane = new Lane(title, List.of());
        var groups =
                items.stream()
                        .filter(item -> shows(time.apply(item), time.apply(item)))
                        .collect(
                                Collectors.groupingBy(
                                        item -> (int) (fraction(time.apply(item)) * POINTS_MAX),
                                        TreeMap::new,
                                        Collectors.mapping(point, Collectors.toList())));
        for (var group : groups.values()) {
            var worst = group.stream().min(Comparator.comparing(Point::mark)).orElseThrow();
            var others =
                    group.size() > 1 ? " (and %d more; zoom in)".formatted(group.size() - 1) : "";
            lane.points()
                    .add(
                            new Point(
                                    worst.x(),
                                    worst.symbol(),
                                    worst.tooltip() + others,
                                    worst.url()));
        }
        // On a narrow screen, points overlap, and the last one is on top.
        lane.points().sort(Comparator.comparing(Point::mark).reversed());
        return lane;
    }

    private Lane lineages(BackupTimeline timeline) {
        var lane = new Lane("Lineage", List.of());
        for (var lineage : timeline.lineages()) {
            Instant from = lineage.from();
            if (shows(from, lineage.to())) {
                String id = lineage.id().text();
                lane.boxes()
                        .add(
                                new Box(
                                        x(from),
                                        width(from, lineage.to()),
                                        1,
                                        "lineage",
                                        id,
                                        Optional.empty()));
            }
        }
        return lane;
    }

    private void span(Lane lane, Instant from, Instant to, Mark mark, String meaning) {
        if (shows(from, to)) {
            lane.boxes().add(new Box(x(from), width(from, to), 1, new Symbol(mark, meaning)));
        }
    }

    /// Draws how long an event lasted, in a tint of the point at its start.
    private void period(Lane lane, Instant from, Instant to, Symbol start) {
        if (shows(from, to)) {
            String style = "period " + start.mark().color;
            lane.boxes().add(new Box(x(from), width(from, to), 1, style, "", Optional.of(start)));
        }
    }

    /// Even a short span is wide enough to be seen.
    private String width(Instant from, Instant to) {
        return percent(Math.max(0.002, fraction(to) - fraction(from)));
    }

    String planUrl(Instant time) {
        return url(new PlanSubject.Point(time));
    }

    private String url(PlanSubject subject) {
        return "%s?%s&%s#plan".formatted(recoveryUrl, range.query(), subject.query());
    }

    private Box unobserved(Bucket bucket) {
        return box(bucket, 1, Mark.NO_DATA, "not observed");
    }

    Box box(Bucket bucket, double level, Mark mark, String meaning) {
        // Wide bars are separated. Narrow bars overlap, because rounding would leave stray lines.
        var count = series.buckets().size();
        var width = percent((count <= 32 && mark != Mark.NO_DATA ? 0.96 : 1.01) / count);
        return new Box(x(bucket.start()), width, level, new Symbol(mark, meaning));
    }

    private Instant end(Bucket bucket) {
        return bucket.start().plus(series.stepSeconds());
    }

    private boolean shows(Instant from, Instant to) {
        return !to.isBefore(series.from()) && !from.isAfter(series.to());
    }

    String width(Bucket bucket) {
        return percent(fraction(end(bucket)) - fraction(bucket.start()));
    }

    String x(Instant time) {
        return percent(fraction(time));
    }

    private double fraction(Instant time) {
        double whole = Duration.between(series.from(), series.to()).toSeconds();
        return Math.clamp(Duration.between(series.from(), time).toSeconds() / whole, 0, 1);
    }

    static String percent(double fraction) {
        return Math.round(fraction * 100_000) / 1000.0 + "%";
    }
}
