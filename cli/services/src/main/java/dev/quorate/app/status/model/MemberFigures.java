package dev.quorate.app.status.model;

import dev.quorate.Text;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/// The measurements of one member over an interval. An empty value is unknown: an idle member, for
/// example, syncs nothing.
///
/// @param syncSeconds the 99th percentile of the log's fsync
/// @param commitSeconds the 99th percentile of the database's commit
/// @param nearestPeerSeconds the shortest round trip to a peer, which is long only if the member's
///   own link is slow
/// @param farthestPeerSeconds the longest round trip to a peer
/// @param elections the leader changes that the member has seen
public record MemberFigures(
        Optional<Double> syncSeconds,
        Optional<Double> commitSeconds,
        Optional<Double> nearestPeerSeconds,
        Optional<Double> farthestPeerSeconds,
        Optional<Double> elections,
        Optional<Double> failedProposals) {
    public static final MemberFigures UNKNOWN = worstOf(List.of());

    /// Combines intervals into their highest latencies and their total counts.
    public static MemberFigures worstOf(List<MemberFigures> all) {
        return combine(all, Collections::max);
    }

    /// Combines intervals into their median latencies and their total counts.
    public static MemberFigures typicalOf(List<MemberFigures> all) {
        return combine(all, MemberFigures::median);
    }

    private static MemberFigures combine(
            List<MemberFigures> all, Function<List<Double>, Double> latency) {
        return new MemberFigures(
                known(all, MemberFigures::syncSeconds).map(latency),
                known(all, MemberFigures::commitSeconds).map(latency),
                known(all, MemberFigures::nearestPeerSeconds).map(latency),
                known(all, MemberFigures::farthestPeerSeconds).map(latency),
                known(all, MemberFigures::elections).map(MemberFigures::sum),
                known(all, MemberFigures::failedProposals).map(MemberFigures::sum));
    }

    private static Optional<List<Double>> known(
            List<MemberFigures> all, Function<MemberFigures, Optional<Double>> figure) {
        List<Double> values = all.stream().map(figure).flatMap(Optional::stream).toList();
        return values.isEmpty() ? Optional.empty() : Optional.of(values);
    }

    public static double sum(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).sum();
    }

    /// Returns the middle value, or the lower of two.
    public static double median(List<Double> values) {
        return values.stream().sorted().toList().get((values.size() - 1) / 2);
    }

    /// Formats a latency, such as `0.4ms`, `180ms` or `2.1s`.
    public static String latency(double seconds) {
        if (seconds < 0.000_95) {
            return String.format(Locale.ROOT, "%.1fms", Math.max(0.1, seconds * 1000));
        }
        return Text.duration(Duration.ofMillis(Math.round(seconds * 1000)));
    }
}
