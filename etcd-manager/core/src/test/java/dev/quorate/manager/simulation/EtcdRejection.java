package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.Refusal;

import org.jspecify.annotations.Nullable;

/// The errors with which etcd rejects a membership or leadership change
/// (`api/v3rpc/rpctypes/error.go`).
enum EtcdRejection {
    UNHEALTHY("unhealthy cluster", Refusal.UNHEALTHY),
    NOT_ENOUGH_STARTED(
            "re-configuration failed due to not enough started members", Refusal.UNHEALTHY),
    LEARNER_NOT_READY(
            "can only promote a learner member which is in sync with leader",
            Refusal.LEARNER_NOT_READY),
    /// May follow an earlier successful promotion, so Quorate treats the outcome as unknown.
    NOT_A_LEARNER("can only promote a learner member"),
    TOO_MANY_LEARNERS("too many learner members in cluster", Refusal.TOO_MANY_LEARNERS),
    PEER_URL_EXISTS("Peer URLs already exists", Refusal.PEER_URL_EXISTS),
    NOT_FOUND("member not found", Refusal.MEMBER_NOT_FOUND),
    REMOVED_BEFORE("member not found", Refusal.MEMBER_NOT_FOUND),
    ASKED_A_LEARNER("rpc not supported for learner", Refusal.OTHER),
    NOT_LEADER("not leader", Refusal.NO_LEADER),
    BAD_TRANSFEREE("bad leader transferee", Refusal.OTHER);

    private final String message;
    private final @Nullable Refusal refusal;

    EtcdRejection(String message) {
        this(message, null);
    }

    EtcdRejection(String message, @Nullable Refusal refusal) {
        this.message = message;
        this.refusal = refusal;
    }

    String message() {
        return message;
    }

    /// Checks whether a follower that forwarded a promotion returns this error. It retries after
    /// any other error until the request times out (`PromoteMember`).
    boolean returnedByFollower() {
        return this == LEARNER_NOT_READY || this == NOT_FOUND || this == NOT_A_LEARNER;
    }

    /// Returns Quorate's classification of the error.
    ChangeOutcome outcome() {
        return refusal == null
                ? new ChangeOutcome.Unknown(message)
                : new ChangeOutcome.Refused(refusal, message);
    }
}
