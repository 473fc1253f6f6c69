package dev.quorate;

import org.jspecify.annotations.Nullable;

/// Identifies the cause of an error or refusal for scripts, and creates the error.
///
/// The names appear as `code` in JSON output and in the event log. They are a public contract: a
/// test compares them with `docs/reference/error-codes.md`. Add one only if a script would need to
/// tell it from the others.
public enum ErrorCode {
    ALARM(Failure.REFUSED),
    ALREADY_EXISTS(Failure.REFUSED),
    ALREADY_RUNNING(Failure.REFUSED),
    AMBIGUOUS_CLUSTER(Failure.BAD_INPUT),
    ARCHIVE_CONTRADICTS_CLUSTER(Failure.MISMATCH),
    ARCHIVE_MISMATCH(Failure.MISMATCH),
    AUTO_REPLACEMENT_DISABLED(Failure.REFUSED),
    BACKUP_DAMAGED(Failure.MISMATCH),
    BINARY_UNUSABLE(Failure.HOST_ACCESS),
    BUSY(Failure.BUSY),
    CERT_EXPIRED(Failure.REFUSED),
    CERT_NOT_SERVED(Failure.FAILED),
    CHECKSUM_MISMATCH(Failure.MISMATCH),
    CLUSTER_BUSY(Failure.BUSY),
    CLUSTER_DESTROYED(Failure.NOT_FOUND),
    CLUSTER_EXISTS(Failure.REFUSED),
    CLUSTER_UNREACHABLE(Failure.CLUSTER_UNREACHABLE),
    CONFIG_INVALID(Failure.BAD_INPUT),
    CONFLICT(Failure.BUSY),
    CONTROL_PLANE_INVALID(Failure.REFUSED),
    CORRUPT(Failure.REFUSED),
    CRASH_LOOP(Failure.REFUSED),
    CREDENTIALS_INVALID(Failure.BAD_INPUT),
    CREDENTIALS_UNSAFE(Failure.REFUSED),
    DATA_IN_USE(Failure.REFUSED),
    DATA_LOST(Failure.REFUSED),
    DATA_PRESENT(Failure.REFUSED),
    DIGEST_MISMATCH(Failure.REFUSED),
    DISCOVERY_FAILED(Failure.BAD_INPUT),
    DRIFT(Failure.REFUSED),
    DRILL_FAILED(Failure.MISMATCH),
    DRILL_IN_PROGRESS(Failure.BUSY),
    DUPLICATE_MEMBER(Failure.REFUSED),
    ENDPOINTS_DIFFER(Failure.BAD_INPUT),
    ESCROW_DAMAGED(Failure.MISMATCH),
    ESCROW_MISSING(Failure.NOT_FOUND),
    ETCD_DENIED(Failure.REFUSED),
    ETCD_NOT_FOUND(Failure.NOT_FOUND),
    ETCD_TIMEOUT(Failure.CLUSTER_UNREACHABLE),
    FAILED(Failure.FAILED),
    FILE_EXISTS(Failure.BAD_INPUT),
    FILE_NOT_FOUND(Failure.NOT_FOUND),
    FOREIGN_CLUSTER(Failure.REFUSED),
    HISTORY_FORKED(Failure.REFUSED),
    HOOK_FAILED(Failure.REFUSED),
    HOST_CHECK_FAILED(Failure.REFUSED),
    HOST_COMMAND_FAILED(Failure.HOST_ACCESS),
    HOST_INSPECTION_FAILED(Failure.HOST_ACCESS),
    HOST_NOT_WRITABLE(Failure.HOST_ACCESS),
    HOST_OCCUPIED(Failure.REFUSED),
    HOST_UNREACHABLE(Failure.HOST_ACCESS),
    IDENTITY_NEEDED(Failure.WRONG_KEY),
    INTERNAL(Failure.FAILED),
    INTERRUPTED(Failure.INTERRUPTED),
    IO_ERROR(Failure.HOST_ACCESS),
    JOIN_FAILED(Failure.REFUSED),
    KEYS_CONFLICT(Failure.REFUSED),
    KEY_MISMATCH(Failure.WRONG_KEY),
    KUBE_API_UNAVAILABLE(Failure.FAILED),
    KUBE_TERMINATING(Failure.REFUSED),
    LATEST_NOT_RESTORABLE(Failure.MISMATCH),
    LEARNER_NOT_READY(Failure.REFUSED),
    LISTEN_FAILED(Failure.BAD_INPUT),
    LOCK_LOST(Failure.BUSY),
    LOGIN_FAILED(Failure.BAD_INPUT),
    MEMBER_AHEAD(Failure.REFUSED),
    NODE_EMPTY(Failure.REFUSED),
    NOSPACE(Failure.REFUSED),
    NOTHING_RESCUED(Failure.MISMATCH),
    NOT_APPLICABLE(Failure.REFUSED),
    NOT_APPLIED(Failure.REFUSED),
    NOT_A_MEMBER(Failure.REFUSED),
    NOT_A_SNAPSHOT(Failure.BAD_INPUT),
    NOT_ETCD(Failure.BAD_INPUT),
    NOT_FOUND(Failure.NOT_FOUND),
    NOT_SERVING(Failure.REFUSED),
    NOT_STARTED(Failure.REFUSED),
    NO_BACKUP(Failure.NOT_FOUND),
    NO_BACKUP_YET(Failure.NOT_FOUND),
    NO_CLUSTER(Failure.NOT_FOUND),
    NO_FREE_HOST(Failure.REFUSED),
    NO_LEADER(Failure.REFUSED),
    NO_QUORUM(Failure.REFUSED),
    NO_RECOVERY_SOURCE(Failure.TARGET_UNREACHABLE),
    NO_SNAPSHOT(Failure.FAILED),
    NO_SUCCESSOR(Failure.REFUSED),
    NO_SUCH_BACKUP(Failure.NOT_FOUND),
    NO_SUCH_CLUSTER(Failure.NOT_FOUND),
    NO_SUCH_DELETE(Failure.TARGET_UNREACHABLE),
    NO_SUCH_MEMBER(Failure.NOT_FOUND),
    NO_SUCH_OBJECT(Failure.NOT_FOUND),
    NO_USABLE_BACKUP(Failure.TARGET_UNREACHABLE),
    OBJECT_IN_COLD_STORAGE(Failure.STORE_UNREACHABLE),
    OBJECT_UNREADABLE(Failure.STORE_UNREACHABLE),
    PAUSED(Failure.REFUSED),
    POSSIBLE_PARTITION(Failure.REFUSED),
    PREEMPTED(Failure.BUSY),
    QUORUM_LOST(Failure.REFUSED),
    QUORUM_MARGIN(Failure.REFUSED),
    QUORUM_UNCONFIRMED(Failure.REFUSED),
    RECORD_DAMAGED(Failure.FAILED),
    RECORD_MISMATCH(Failure.REFUSED),
    REMOVED_OUTSIDE(Failure.REFUSED),
    REPLACEMENT_LIMIT(Failure.REFUSED),
    REQUEST_REFUSED(Failure.REFUSED),
    RESTORE_TOOL_FAILED(Failure.FAILED),
    ROLLED_BACK(Failure.REFUSED),
    ROLLOUT_FAILED(Failure.REFUSED),
    ROLLOUT_REVERTED(Failure.REFUSED),
    SCRATCH_SPACE(Failure.REFUSED),
    SEGMENTS_MISSING(Failure.TARGET_UNREACHABLE),
    SEGMENT_DAMAGED(Failure.MISMATCH),
    SERVICE_NOT_INSTALLED(Failure.REFUSED),
    SERVICE_NOT_READY(Failure.FAILED),
    SIGNATURE_INVALID(Failure.MISMATCH),
    SIGNER_NOT_KNOWN(Failure.WRONG_KEY),
    SIGNER_REPLACED(Failure.REFUSED),
    SNAPSHOT_CORRUPT(Failure.MISMATCH),
    SPEC_INVALID(Failure.BAD_INPUT),
    SPEC_NOT_APPLICABLE(Failure.REFUSED),
    SPLIT_BRAIN(Failure.REFUSED),
    SPOOL_DAMAGED(Failure.MISMATCH),
    SSH_FAILED(Failure.HOST_ACCESS),
    SSH_HOST_KEY_CHANGED(Failure.HOST_ACCESS),
    SSH_HOST_KEY_UNKNOWN(Failure.HOST_ACCESS),
    SSH_LOGIN_FAILED(Failure.HOST_ACCESS),
    SSH_LOGIN_TIMEOUT(Failure.HOST_ACCESS),
    SSH_SUDO_FAILED(Failure.HOST_ACCESS),
    SSH_TIMEOUT(Failure.TIMED_OUT),
    STALE_VIEW(Failure.REFUSED),
    STATEFULSET_INVALID(Failure.REFUSED),
    STATE_MOVED(Failure.REFUSED),
    STATE_NOT_AUTHENTIC(Failure.MISMATCH),
    STATE_TOO_NEW(Failure.REFUSED),
    STATE_UNAVAILABLE(Failure.HOST_ACCESS),
    STEP_FAILED(Failure.FAILED),
    STOPPED(Failure.REFUSED),
    STORE_DENIED(Failure.STORE_UNREACHABLE),
    STORE_DOCUMENT_DAMAGED(Failure.MISMATCH),
    STORE_FAILED(Failure.STORE_UNREACHABLE),
    STORE_FULL(Failure.STORE_UNREACHABLE),
    STORE_LOGIN_FAILED(Failure.STORE_UNREACHABLE),
    STORE_MISSING(Failure.STORE_UNREACHABLE),
    STORE_NOT_MOUNTED(Failure.STORE_UNREACHABLE),
    STORE_OF_ANOTHER_CLUSTER(Failure.REFUSED),
    STORE_PROXY_FAILED(Failure.STORE_UNREACHABLE),
    STORE_TLS_FAILED(Failure.STORE_UNREACHABLE),
    STORE_UNREACHABLE(Failure.STORE_UNREACHABLE),
    STRAY_LEARNER(Failure.REFUSED),
    TARGET_IN_GAP(Failure.TARGET_UNREACHABLE),
    TARGET_OUTSIDE_WINDOW(Failure.TARGET_UNREACHABLE),
    TIMED_OUT(Failure.TIMED_OUT),
    TIME_AMBIGUOUS(Failure.TARGET_UNREACHABLE),
    TLS_FAILED(Failure.BAD_INPUT),
    TOOL_MISSING(Failure.HOST_ACCESS),
    TOO_MANY_VOTERS(Failure.REFUSED),
    UNAUTHENTICATED(Failure.REFUSED),
    UNCONFIRMED(Failure.UNCONFIRMED),
    UNFINISHED(Failure.REFUSED),
    UNIT_UNSUPPORTED(Failure.REFUSED),
    UNSAFE(Failure.REFUSED),
    UNSUPPORTED_VERSION(Failure.REFUSED),
    UPGRADE_UNSUPPORTED(Failure.REFUSED),
    UPLOAD_MISMATCH(Failure.MISMATCH),
    USAGE(Failure.BAD_INPUT),
    VERIFICATION_FAILED(Failure.MISMATCH),
    VOLUME_MISSING(Failure.REFUSED),
    VOTERS_DOWN(Failure.REFUSED),
    WRONG_IDENTITY(Failure.WRONG_KEY);

    private final Failure failure;

    ErrorCode(Failure failure) {
        this.failure = failure;
    }

    /// Returns the category, which determines the exit code.
    public Failure failure() {
        return failure;
    }

    /// Returns an error that says "Nothing was changed.", unless the runner of an operation knows
    /// better: see [OperatorException#after].
    ///
    /// @param problem the result and its cause, in lowercase and without a final period
    /// @param remedy the next commands or actions, one per line
    public OperatorException error(String problem, Remedy remedy) {
        return new OperatorException(this, problem, null, remedy, null);
    }

    public OperatorException error(String problem, Remedy remedy, @Nullable Throwable cause) {
        return new OperatorException(this, problem, null, remedy, cause);
    }

    /// @param unchanged full sentences that say what was and was not changed
    public OperatorException error(String problem, String unchanged, Remedy remedy) {
        return new OperatorException(this, problem, unchanged, remedy, null);
    }

    public OperatorException error(
            String problem, String unchanged, Remedy remedy, @Nullable Throwable cause) {
        return new OperatorException(this, problem, unchanged, remedy, cause);
    }
}
