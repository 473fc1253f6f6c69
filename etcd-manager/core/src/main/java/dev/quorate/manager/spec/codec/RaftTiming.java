package dev.quorate.manager.spec.codec;

import dev.quorate.Problem;

import java.util.Optional;

/// The Raft heartbeat interval and election timeout.
record RaftTiming(long heartbeatMillis, long electionMillis) {
    /// etcd's defaults (server/embed/config.go).
    static final RaftTiming DEFAULT = new RaftTiming(100, 1_000);

    private static final long ELECTION_MILLIS_MAX = 50_000;
    private static final int HEARTBEATS_MIN = 5;

    /// Returns the reason why etcd would refuse to start (server/embed/config.go, `Validate`).
    Optional<Problem> problem() {
        if (heartbeatMillis == 0) {
            return Optional.of(new Problem("the heartbeat interval must be greater than 0"));
        }
        if (electionMillis > ELECTION_MILLIS_MAX) {
            return Optional.of(
                    new Problem(
                            "the election timeout (%dms) exceeds etcd's limit of %dms"
                                    .formatted(electionMillis, ELECTION_MILLIS_MAX)));
        }
        if (electionMillis / HEARTBEATS_MIN < heartbeatMillis) {
            return Optional.of(
                    new Problem(
                            "the election timeout (%dms) must be at least %d times the heartbeat interval (%dms)"
                                    .formatted(electionMillis, HEARTBEATS_MIN, heartbeatMillis)));
        }
        return Optional.empty();
    }
}
