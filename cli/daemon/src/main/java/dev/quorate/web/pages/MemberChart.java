package dev.quorate.web.pages;

import dev.quorate.Text;
import dev.quorate.app.activity.ActivitySeries.Bucket;
import dev.quorate.app.activity.MemberSeries;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Slowdown.Figure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.DoubleFunction;
import java.util.function.Function;

/// Draws one line for each member along the time axis of a [Chart]. A line has a gap where its
/// value is unknown.
record MemberChart(Chart chart, List<MemberSeries> members) {
    /// The number of line styles in `dashboard.css`.
    private static final int STYLES = 7;

    private static String style(int member) {
        return "line member-" + member % STYLES;
    }

    List<Lane> lanes() {
        var lanes = new ArrayList<Lane>();
        lanes.add(latency("Disk sync, p99", MemberFigures::syncSeconds, Figure.SYNC));
        lanes.add(latency("Disk commit, p99", MemberFigures::commitSeconds, Figure.COMMIT));
        if (members.size() > 1 || largest(MemberFigures::nearestPeerSeconds) > 0) {
            lanes.add(
                    latency(
                            "Round trip to the nearest peer",
                            MemberFigures::nearestPeerSeconds,
                            Figure.ROUND_TRIP));
            lanes.add(
                    latency(
                            "Round trip to the farthest peer",
                            MemberFigures::farthestPeerSeconds,
                            Figure.ROUND_TRIP));
        }
        lanes.add(count("Elections", MemberFigures::elections));
        lanes.add(count("Failed proposals", MemberFigures::failedProposals));
        return lanes;
    }

    private Lane latency(
            String title, Function<MemberFigures, Optional<Double>> figure, Figure limit) {
        double top = Chart.axisTop((long) Math.ceil(largest(figure) * 1000)) / 1000.0;
        Lane lane =
                lane(
                        "%s (threshold %s)"
                                .formatted(title, MemberFigures.latency(limit.threshold())),
                        figure,
                        top,
                        MemberFigures::latency);
        if (limit.threshold() <= top) {
            lane.lines()
                    .addFirst(
                            new Lane.Line(
                                    "M0 %sH100".formatted(coordinate(1 - limit.threshold() / top)),
                                    "line threshold",
                                    "threshold"));
        }
        return lane;
    }

    private Lane count(String noun, Function<MemberFigures, Optional<Double>> figure) {
        Duration step = chart.series().stepSeconds();
        String title = noun + " per " + (step.toMinutes() == 1 ? "minute" : Text.age(step));
        return lane(
                title,
                figure,
                (double) Chart.axisTop(Math.round(largest(figure))),
                value -> Text.number(Math.round(value)));
    }

    private double largest(Function<MemberFigures, Optional<Double>> figure) {
        return members.stream()
                .flatMap(member -> values(member, figure).stream())
                .flatMap(Optional::stream)
                .max(Double::compare)
                .orElse(0.0);
    }

    private Lane lane(
            String title,
            Function<MemberFigures, Optional<Double>> figure,
            double top,
            DoubleFunction<String> format) {
        var lane = new Lane(title, List.of(format.apply(top), format.apply(top / 2), "0"));
        for (int i = 0; i < members.size(); i++) {
            MemberSeries member = members.get(i);
            lane.lines()
                    .add(
                            new Lane.Line(
                                    path(values(member, figure), top),
                                    style(i),
                                    Text.printable(member.name())));
        }
        List<Bucket> buckets = chart.series().buckets();
        for (int i = 0; i < buckets.size(); i++) {
            Bucket bucket = buckets.get(i);
            var tooltip = new StringJoiner(", ", TimeRange.minute(bucket.start()) + ": ", "");
            boolean measured = false;
            for (MemberSeries member : members) {
                Optional<Double> value = figure.apply(member.buckets().get(i).figures());
                measured |= value.isPresent();
                tooltip.add(
                        Text.printable(member.name())
                                + " "
                                + value.map(format::apply).orElse("unknown"));
            }
            if (!measured) {
                lane.boxes().add(chart.box(bucket, 1, Mark.NO_DATA, "idle or not measured"));
            }
            lane.targets()
                    .add(
                            new Lane.Target(
                                    chart.x(bucket.start()),
                                    chart.width(bucket),
                                    tooltip.toString(),
                                    null));
        }
        return lane;
    }

    private static List<Optional<Double>> values(
            MemberSeries member, Function<MemberFigures, Optional<Double>> figure) {
        return member.buckets().stream().map(bucket -> figure.apply(bucket.figures())).toList();
    }

    /// Draws steps, so that a single known bucket is visible.
    private static String path(List<Optional<Double>> values, double top) {
        var path = new StringBuilder();
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i).isEmpty()) {
                continue;
            }
            boolean continues = i > 0 && values.get(i - 1).isPresent();
            path.append(continues ? "V" : "M" + coordinate((double) i / values.size()) + " ");
            path.append(coordinate(1 - values.get(i).orElseThrow() / top));
            path.append('H').append(coordinate((i + 1.0) / values.size()));
        }
        return path.toString();
    }

    private static double coordinate(double fraction) {
        return Math.round(fraction * 10_000) / 100.0;
    }
}
