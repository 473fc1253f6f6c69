package dev.quorate.app.maintenance;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Problem;
import dev.quorate.Text;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The measurements of a load test, and its verdict.
///
/// @param targetRate the requests per second that were sent
/// @param achievedRate the requests per second that succeeded
/// @param longestWriteGap the longest time without an acknowledged write
/// @param lostWrites the acknowledged writes that a later request did not see
/// @param stoppedLeader the member that was stopped during the test
/// @param firstError the error of the first failed request
public record LoadTestResult(
        String cluster,
        @JsonProperty("seconds") Duration took,
        int targetRate,
        long achievedRate,
        List<Latency> operations,
        @JsonProperty("longestWriteGapSeconds") Duration longestWriteGap,
        long lostWrites,
        Optional<String> stoppedLeader,
        Optional<Problem> firstError) {
    /// The threshold of etcd's own alert for slow requests (`contrib/mixin`, etcdGRPCRequestsSlow).
    private static final int P99_MILLIS_MAX = 150;

    /// With etcd's default timing, an election starts after at most 2s.
    private static final Duration GAP_MAX = Duration.ofSeconds(3);

    /// The counts and latencies of one kind of request.
    public record Latency(
            String operation,
            long succeeded,
            long failed,
            double p50Millis,
            double p90Millis,
            double p99Millis,
            double maxMillis) {}

    @JsonProperty
    public boolean passed() {
        return problems().isEmpty();
    }

    /// Returns why the test failed. Slow and failed requests are expected during a failover.
    @JsonProperty
    public List<String> problems() {
        var problems = new ArrayList<String>();
        if (lostWrites > 0) {
            problems.add(
                    Text.count(lostWrites, "acknowledged write was", "acknowledged writes were")
                            + " lost");
        }
        if (longestWriteGap.compareTo(GAP_MAX) > 0) {
            problems.add(
                    "no write succeeded for %s (limit %s)"
                            .formatted(Text.seconds(longestWriteGap), Text.duration(GAP_MAX)));
        }
        for (var each : stoppedLeader.isPresent() ? List.<Latency>of() : operations) {
            if (each.failed() > 0) {
                problems.add(
                        Text.count(each.failed(), each.operation() + " operation") + " failed");
            }
            if (each.p99Millis() > P99_MILLIS_MAX) {
                problems.add(
                        "the p99 latency of %s is %dms (limit %dms)"
                                .formatted(
                                        each.operation(),
                                        Math.round(each.p99Millis()),
                                        P99_MILLIS_MAX));
            }
        }
        return problems;
    }
}
