package dev.quorate;

/// The `code` of an error in JSON output. Each stands for one or more [ErrorCode] reasons.
///
/// The names are a public contract, which `docs/reference/error-codes.md` explains. Add one only if
/// a script must react differently to it.
public enum StableCode {
    FAILED(Failure.FAILED),
    INTERNAL(Failure.FAILED),
    USAGE(Failure.BAD_INPUT),
    SPEC_INVALID(Failure.BAD_INPUT),
    CONFIG_INVALID(Failure.BAD_INPUT),
    NO_SUCH_CLUSTER(Failure.NOT_FOUND),
    NO_SUCH_BACKUP(Failure.NOT_FOUND),
    NOT_FOUND(Failure.NOT_FOUND),
    ALREADY_EXISTS(Failure.REFUSED),
    NOT_APPLICABLE(Failure.REFUSED),
    ACCESS_DENIED(Failure.REFUSED),
    QUORUM_LOST(Failure.REFUSED),
    QUORUM_AT_RISK(Failure.REFUSED),
    MEMBER_UNHEALTHY(Failure.REFUSED),
    DIVERGED(Failure.REFUSED),
    PAUSED(Failure.REFUSED),
    UNFINISHED(Failure.REFUSED),
    UNSAFE(Failure.REFUSED),
    UNCONFIRMED(Failure.UNCONFIRMED),
    NOT_RESTORABLE(Failure.TARGET_UNREACHABLE),
    BUSY(Failure.BUSY),
    CLUSTER_UNREACHABLE(Failure.CLUSTER_UNREACHABLE),
    STORE_UNAVAILABLE(Failure.STORE_UNREACHABLE),
    STORE_DENIED(Failure.STORE_UNREACHABLE),
    WRONG_KEY(Failure.WRONG_KEY),
    VERIFICATION_FAILED(Failure.MISMATCH),
    TIMED_OUT(Failure.TIMED_OUT),
    HOST_UNREACHABLE(Failure.HOST_ACCESS),
    HOST_FAILED(Failure.HOST_ACCESS),
    INTERRUPTED(Failure.INTERRUPTED);

    private final Failure failure;

    StableCode(Failure failure) {
        this.failure = failure;
    }

    /// Returns the category, which determines the exit code.
    public Failure failure() {
        return failure;
    }

    /// Returns the code of a stored reason, or [#FAILED] if only another release knows that reason.
    public static StableCode ofReason(String reason) {
        for (ErrorCode known : ErrorCode.values()) {
            if (known.name().equals(reason)) {
                return known.stable();
            }
        }
        return FAILED;
    }
}
