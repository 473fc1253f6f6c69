package dev.quorate.daemon.metrics;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// The definition of one metric.
///
/// @param name the full name, including any suffix
/// @param help the help text, which the reference page repeats
/// @param labels the label names, in the order of each point's label values
/// @param <T> the sample from which the points are computed
record MetricFamily<T>(
        String name,
        Type type,
        List<String> labels,
        String help,
        Function<T, Stream<Point>> points) {
    /// The Prometheus metric types in use.
    enum Type {
        GAUGE,
        COUNTER,
        HISTOGRAM,
        SUMMARY
    }

    /// One series of a metric.
    sealed interface Point {
        List<String> labels();
    }

    record Single(List<String> labels, double value) implements Point {}

    /// The count and sum of a summary.
    record Sum(List<String> labels, long count, double sum) implements Point {}

    record Buckets(List<String> labels, DurationHistogram.Counts counts) implements Point {}

    MetricFamily {
        labels = List.copyOf(labels);
    }

    static Point point(double value, String... labels) {
        return new Single(List.of(labels), value);
    }

    static Point point(boolean value, String... labels) {
        return point(value ? 1 : 0, labels);
    }
}
