package dev.quorate.daemon.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Collects the series of one scrape. A metric without a series is omitted.
///
/// Each help text is repeated in the metrics reference.
final class Series {
    private final Map<String, MetricSnapshot.Builder<?>> metrics;
    private final Labels labels;

    Series() {
        this(new HashMap<>(), Labels.EMPTY);
    }

    private Series(Map<String, MetricSnapshot.Builder<?>> metrics, Labels labels) {
        this.metrics = metrics;
        this.labels = labels;
    }

    /// Returns a view that adds a label to each series.
    Series with(String label, String value) {
        return new Series(metrics, labels.add(label, value));
    }

    /// @param value a number, a boolean, an instant or a duration, or an optional one. An empty
    ///   value adds no series.
    void gauge(String name, String help, Object value) {
        number(value)
                .ifPresent(number ->
                        metric(name, help, GaugeSnapshot::builder)
                                .dataPoint(new GaugeDataPointSnapshot(number, labels, null)));
    }

    void counter(String name, String help, long count) {
        var point = CounterDataPointSnapshot.builder().value((double) count).labels(labels);
        metric(name.replaceFirst("_total$", ""), help, CounterSnapshot::builder)
                .dataPoint(point.build());
    }

    void summary(String name, String help, long count, Duration sum) {
        var point = SummaryDataPointSnapshot.builder().count(count).sum(sum.toMillis() / 1e3);
        metric(name, help, SummarySnapshot::builder).dataPoint(point.labels(labels).build());
    }

    void info(String name, String help) {
        metric(name.replaceFirst("_info$", ""), help, InfoSnapshot::builder)
                .dataPoint(new InfoDataPointSnapshot(labels));
    }

    MetricSnapshots snapshots() {
        return new MetricSnapshots(
                metrics.values().stream().<MetricSnapshot>map(metric -> metric.build()).toList());
    }

    @SuppressWarnings("unchecked") // a name has only one type
    private <B extends MetricSnapshot.Builder<B>> B metric(
            String name, String help, Supplier<B> type) {
        return (B) metrics.computeIfAbsent(name, _ -> type.get().name(name).help(help));
    }

    private static Optional<Double> number(Object value) {
        return switch (value) {
            case Optional<?> optional -> optional.flatMap(Series::number);
            case Number number -> Optional.of(number.doubleValue());
            case Boolean flag -> Optional.of(flag ? 1.0 : 0.0);
            case Instant time -> Optional.of(time.toEpochMilli() / 1e3);
            case Duration duration -> Optional.of(duration.toMillis() / 1e3);
            default -> throw new IllegalArgumentException("not a metric value: " + value);
        };
    }
}
