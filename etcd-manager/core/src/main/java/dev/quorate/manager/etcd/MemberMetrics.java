package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The samples on a member's `/metrics` page that explain its speed. etcd 3.4 to 3.7 use the same
/// names.
///
/// @param samples by name and labels, as etcd prints them
public record MemberMetrics(Map<String, Double> samples) {
    private static final String SYNC = "etcd_disk_wal_fsync_duration_seconds_bucket";
    private static final String COMMIT = "etcd_disk_backend_commit_duration_seconds_bucket";
    private static final String ROUND_TRIP_SUM = "etcd_network_peer_round_trip_time_seconds_sum";
    private static final String ROUND_TRIP_COUNT =
            "etcd_network_peer_round_trip_time_seconds_count";
    private static final String LEADER_CHANGES = "etcd_server_leader_changes_seen_total";
    private static final String FAILED_PROPOSALS = "etcd_server_proposals_failed_total";
    private static final String QUOTA = "etcd_server_quota_backend_bytes";
    private static final String ID = "etcd_server_id";
    private static final String STARTED = "process_start_time_seconds";

    private static final String NUMBER = "\\d{1,20}(?:\\.\\d+)?(?:e[+-]\\d\\d)?";
    private static final Pattern BOUND = Pattern.compile("(\\w+)\\{le=\"(" + NUMBER + ")\"}");
    private static final Pattern SAMPLE =
            Pattern.compile(
                    "((?:%s)(?:\\{[^}]*})?) (%s)"
                            .formatted(
                                    String.join(
                                            "|",
                                            SYNC,
                                            COMMIT,
                                            ROUND_TRIP_SUM,
                                            ROUND_TRIP_COUNT,
                                            LEADER_CHANGES,
                                            FAILED_PROPOSALS,
                                            QUOTA,
                                            ID,
                                            STARTED),
                                    NUMBER));

    public MemberMetrics {
        samples = Map.copyOf(samples);
    }

    /// Reads the Prometheus text format, and skips all other metrics.
    public static MemberMetrics parse(String page) {
        var samples = new HashMap<String, Double>();
        page.lines()
                .map(SAMPLE::matcher)
                .filter(Matcher::matches)
                .forEach(line -> samples.put(line.group(1), Double.valueOf(line.group(2))));
        return new MemberMetrics(samples);
    }

    /// Returns whether this member has served the page. A load balancer may have chosen another.
    public boolean isFrom(MemberId member) {
        return samples.containsKey(labeled(ID, "server_id", member));
    }

    public Optional<Long> quotaBytes() {
        return Optional.ofNullable(samples.get(QUOTA))
                .map(Double::longValue)
                .filter(bytes -> bytes > 0);
    }

    /// Returns what was counted after an earlier page, or empty if a restart has reset the
    /// counters.
    public Optional<Increase> since(MemberMetrics earlier) {
        var differences = new HashMap<String, Double>();
        samples.forEach((name, value) -> {
            Double before = earlier.samples.get(name);
            if (before != null) {
                differences.put(name, value - before);
            }
        });
        if (differences.getOrDefault(STARTED, 0.0) != 0
                || differences.values().stream().anyMatch(each -> each < 0)) {
            return Optional.empty();
        }
        return Optional.of(new Increase(differences));
    }

    private static String labeled(String name, String label, MemberId member) {
        return "%s{%s=\"%x\"}".formatted(name, label, member.value());
    }

    /// The difference between two pages of one process. A value is empty if etcd lacks the metric
    /// or has measured nothing.
    public record Increase(Map<String, Double> differences) {
        public Optional<Double> syncSeconds() {
            return p99(SYNC);
        }

        public Optional<Double> commitSeconds() {
            return p99(COMMIT);
        }

        public Optional<Double> leaderChanges() {
            return Optional.ofNullable(differences.get(LEADER_CHANGES));
        }

        public Optional<Double> failedProposals() {
            return Optional.ofNullable(differences.get(FAILED_PROPOSALS));
        }

        /// Returns the mean. A percentile would only add the error of the buckets, because etcd
        /// records a smoothed value every 30 seconds
        /// (`server/etcdserver/api/rafthttp/probing_status.go`).
        public Optional<Double> roundTripSeconds(MemberId peer) {
            double sum = differences.getOrDefault(labeled(ROUND_TRIP_SUM, "To", peer), 0.0);
            double count = differences.getOrDefault(labeled(ROUND_TRIP_COUNT, "To", peer), 0.0);
            return sum > 0 && count > 0 ? Optional.of(sum / count) : Optional.empty();
        }

        /// Interpolates within a bucket, as `histogram_quantile` does in Prometheus.
        private Optional<Double> p99(String histogram) {
            double rank = 0.99 * differences.getOrDefault(histogram + "{le=\"+Inf\"}", 0.0);
            NavigableMap<Double, Double> buckets = buckets(histogram);
            if (rank == 0 || buckets.isEmpty()) {
                return Optional.empty();
            }
            double lowerBound = 0;
            double below = 0;
            for (Map.Entry<Double, Double> bucket : buckets.entrySet()) {
                if (bucket.getValue() >= rank) {
                    double share = (rank - below) / (bucket.getValue() - below);
                    return Optional.of(lowerBound + share * (bucket.getKey() - lowerBound));
                }
                lowerBound = bucket.getKey();
                below = bucket.getValue();
            }
            return Optional.of(lowerBound);
        }

        /// Returns the cumulative count for each finite upper bound.
        private NavigableMap<Double, Double> buckets(String histogram) {
            var buckets = new TreeMap<Double, Double>();
            differences.forEach((name, count) -> {
                Matcher bound = BOUND.matcher(name);
                if (bound.matches() && bound.group(1).equals(histogram)) {
                    buckets.put(Double.valueOf(bound.group(2)), count);
                }
            });
            return buckets;
        }
    }
}
