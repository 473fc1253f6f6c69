package dev.quorate.app.status.model;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// A figure that has stayed above its threshold.
///
/// @param members the member, the two ends of a link, or none for the whole cluster
/// @param value in the unit of the threshold
/// @param seenAt when the figure was last above the threshold
public record Slowdown(
        Figure figure, List<String> members, double value, Instant since, Instant seenAt) {
    /// The period over which elections are counted.
    public static final Duration ELECTION_PERIOD = Duration.ofMinutes(15);

    /// The figures and their thresholds. The named alerts are in etcd's
    /// `contrib/mixin/alerts/alerts.libsonnet`.
    public enum Figure {
        /// Seconds. This is etcd's default heartbeat interval, which a leader with a slower disk
        /// misses (etcd's tuning guide, "Time parameters" and "Disk"). Many working clusters exceed
        /// the 10ms of etcd's FAQ, and clients suffer long before the 500ms of
        /// `etcdHighFsyncDurations`.
        SYNC(0.1),
        /// Seconds, from `etcdHighCommitDurations`.
        COMMIT(0.25),
        /// Seconds, from `etcdMemberCommunicationSlow`.
        ROUND_TRIP(0.15),
        /// In 15 minutes. `etcdHighNumberOfLeaderChanges` fires at 4.
        ELECTIONS(3),
        /// In one minute. `etcdHighNumberOfFailedProposals` fires above 5 per second.
        FAILED_PROPOSALS(300);

        private final double threshold;

        Figure(double threshold) {
            this.threshold = threshold;
        }

        /// Returns the highest acceptable value.
        public double threshold() {
            return threshold;
        }
    }
}
