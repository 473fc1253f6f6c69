package dev.quorate;

import org.jspecify.annotations.Nullable;

/// Identifies the exact cause of an error or refusal, and creates the error.
///
/// The names appear as `reason` in JSON output, and may change in any release. Scripts match the
/// [StableCode]. A test compares both with `docs/reference/error-codes.md`.
public enum ErrorCode {
    ALARM(StableCode.MEMBER_UNHEALTHY),
    ALREADY_EXISTS(StableCode.ALREADY_EXISTS),
    ALREADY_RUNNING(StableCode.UNSAFE),
    AMBIGUOUS_CLUSTER(StableCode.USAGE),
    ARCHIVE_CONTRADICTS_CLUSTER(StableCode.VERIFICATION_FAILED),
    ARCHIVE_MISMATCH(StableCode.VERIFICATION_FAILED),
    AUTO_REPLACEMENT_DISABLED(StableCode.PAUSED),
    BACKUP_DAMAGED(StableCode.VERIFICATION_FAILED),
    BINARY_UNUSABLE(StableCode.HOST_FAILED),
    BUSY(StableCode.BUSY),
    CERT_EXPIRED(StableCode.ACCESS_DENIED),
    CERT_NOT_SERVED(StableCode.FAILED),
    CHECKSUM_MISMATCH(StableCode.VERIFICATION_FAILED),
    CLAIM_UNCONFIRMED(StableCode.UNSAFE),
    CLUSTER_BUSY(StableCode.BUSY),
    CLUSTER_DESTROYED(StableCode.NO_SUCH_CLUSTER),
    CLUSTER_EXISTS(StableCode.ALREADY_EXISTS),
    CLUSTER_UNREACHABLE(StableCode.CLUSTER_UNREACHABLE),
    CONFIG_INVALID(StableCode.CONFIG_INVALID),
    CONFLICT(StableCode.BUSY),
    CONTROL_PLANE_INVALID(StableCode.NOT_APPLICABLE),
    CORRUPT(StableCode.MEMBER_UNHEALTHY),
    CRASH_LOOP(StableCode.MEMBER_UNHEALTHY),
    CREDENTIALS_INVALID(StableCode.CONFIG_INVALID),
    CREDENTIALS_UNSAFE(StableCode.UNSAFE),
    DATA_IN_USE(StableCode.UNSAFE),
    DATA_LOST(StableCode.MEMBER_UNHEALTHY),
    DATA_PRESENT(StableCode.ALREADY_EXISTS),
    DELETION_AMBIGUOUS(StableCode.NOT_RESTORABLE),
    DELETION_NOT_ARCHIVED(StableCode.NOT_RESTORABLE),
    DIGEST_MISMATCH(StableCode.UNSAFE),
    DISCOVERY_FAILED(StableCode.CONFIG_INVALID),
    DRIFT(StableCode.DIVERGED),
    DRILL_FAILED(StableCode.VERIFICATION_FAILED),
    DRILL_IN_PROGRESS(StableCode.BUSY),
    DUPLICATE_MEMBER(StableCode.DIVERGED),
    ENCRYPTION_REQUIRED(StableCode.UNSAFE),
    ENDPOINTS_DIFFER(StableCode.CONFIG_INVALID),
    ESCROW_DAMAGED(StableCode.VERIFICATION_FAILED),
    ESCROW_MISSING(StableCode.NOT_FOUND),
    ESCROW_OUTDATED(StableCode.UNSAFE),
    ETCD_DENIED(StableCode.ACCESS_DENIED),
    ETCD_NOT_FOUND(StableCode.NOT_FOUND),
    ETCD_TIMEOUT(StableCode.CLUSTER_UNREACHABLE),
    FAILED(StableCode.FAILED),
    FILE_EXISTS(StableCode.USAGE),
    FILE_NOT_FOUND(StableCode.NOT_FOUND),
    FOREIGN_CLUSTER(StableCode.DIVERGED),
    HISTORY_FORKED(StableCode.DIVERGED),
    HISTORY_REPLACED(StableCode.DIVERGED),
    HOOK_FAILED(StableCode.UNSAFE),
    HOST_CHECK_FAILED(StableCode.UNSAFE),
    HOST_COMMAND_FAILED(StableCode.HOST_FAILED),
    HOST_INSPECTION_FAILED(StableCode.HOST_UNREACHABLE),
    HOST_NOT_WRITABLE(StableCode.HOST_FAILED),
    HOST_OCCUPIED(StableCode.ALREADY_EXISTS),
    HOST_UNREACHABLE(StableCode.HOST_UNREACHABLE),
    IDENTITY_NEEDED(StableCode.WRONG_KEY),
    INTERNAL(StableCode.INTERNAL),
    INTERRUPTED(StableCode.INTERRUPTED),
    IO_ERROR(StableCode.HOST_FAILED),
    JOIN_FAILED(StableCode.MEMBER_UNHEALTHY),
    KEYS_CONFLICT(StableCode.ALREADY_EXISTS),
    KEY_MISMATCH(StableCode.WRONG_KEY),
    KUBE_API_UNAVAILABLE(StableCode.FAILED),
    KUBE_TERMINATING(StableCode.UNSAFE),
    LATEST_NOT_RESTORABLE(StableCode.VERIFICATION_FAILED),
    LATEST_SUSPECT(StableCode.DIVERGED),
    LEADER_IN_DOUBT(StableCode.UNSAFE),
    LEARNER_NOT_READY(StableCode.MEMBER_UNHEALTHY),
    LISTEN_FAILED(StableCode.CONFIG_INVALID),
    LOCK_LOST(StableCode.BUSY),
    LOGIN_FAILED(StableCode.CONFIG_INVALID),
    MANAGER_REPLACED(StableCode.DIVERGED),
    MEMBER_AHEAD(StableCode.UNSAFE),
    NODE_EMPTY(StableCode.NOT_APPLICABLE),
    NOSPACE(StableCode.MEMBER_UNHEALTHY),
    NOTHING_RESCUED(StableCode.VERIFICATION_FAILED),
    NOT_APPLICABLE(StableCode.NOT_APPLICABLE),
    NOT_APPLIED(StableCode.DIVERGED),
    NOT_A_MEMBER(StableCode.DIVERGED),
    NOT_A_SNAPSHOT(StableCode.USAGE),
    NOT_ETCD(StableCode.CONFIG_INVALID),
    NOT_FOUND(StableCode.NOT_FOUND),
    NOT_SERVING(StableCode.MEMBER_UNHEALTHY),
    NOT_STARTED(StableCode.MEMBER_UNHEALTHY),
    NO_BACKUP(StableCode.NO_SUCH_BACKUP),
    NO_BACKUP_YET(StableCode.NO_SUCH_BACKUP),
    NO_CLUSTER(StableCode.NO_SUCH_CLUSTER),
    NO_FREE_HOST(StableCode.UNSAFE),
    NO_LEADER(StableCode.QUORUM_AT_RISK),
    NO_QUORUM(StableCode.QUORUM_LOST),
    NO_RECOVERY_SOURCE(StableCode.NOT_RESTORABLE),
    NO_SNAPSHOT(StableCode.FAILED),
    NO_SUCCESSOR(StableCode.QUORUM_AT_RISK),
    NO_SUCH_BACKUP(StableCode.NO_SUCH_BACKUP),
    NO_SUCH_CLUSTER(StableCode.NO_SUCH_CLUSTER),
    NO_SUCH_DELETE(StableCode.NOT_RESTORABLE),
    NO_SUCH_KEY(StableCode.NOT_FOUND),
    NO_SUCH_MEMBER(StableCode.NOT_FOUND),
    NO_SUCH_OBJECT(StableCode.NOT_FOUND),
    NO_USABLE_BACKUP(StableCode.NOT_RESTORABLE),
    OBJECT_IN_COLD_STORAGE(StableCode.STORE_UNAVAILABLE),
    OBJECT_UNREADABLE(StableCode.STORE_UNAVAILABLE),
    OUT_OF_MEMORY(StableCode.FAILED),
    PAUSED(StableCode.PAUSED),
    POSSIBLE_PARTITION(StableCode.QUORUM_AT_RISK),
    PREEMPTED(StableCode.BUSY),
    QUORUM_LOST(StableCode.QUORUM_LOST),
    QUORUM_MARGIN(StableCode.QUORUM_AT_RISK),
    QUORUM_UNCONFIRMED(StableCode.QUORUM_AT_RISK),
    RECORD_DAMAGED(StableCode.FAILED),
    RECORD_MISMATCH(StableCode.DIVERGED),
    REMOVED_OUTSIDE(StableCode.DIVERGED),
    REPLACEMENT_LIMIT(StableCode.PAUSED),
    REQUEST_REFUSED(StableCode.ACCESS_DENIED),
    RESTORE_ONLY(StableCode.NOT_APPLICABLE),
    RESTORE_TOOL_FAILED(StableCode.FAILED),
    ROLLED_BACK(StableCode.MEMBER_UNHEALTHY),
    ROLLOUT_FAILED(StableCode.MEMBER_UNHEALTHY),
    ROLLOUT_REVERTED(StableCode.MEMBER_UNHEALTHY),
    SCRATCH_SPACE(StableCode.UNSAFE),
    SEGMENTS_MISSING(StableCode.NOT_RESTORABLE),
    SEGMENT_DAMAGED(StableCode.VERIFICATION_FAILED),
    SERVICE_NOT_INSTALLED(StableCode.UNSAFE),
    SERVICE_NOT_READY(StableCode.FAILED),
    SETTINGS_UNCONFIRMED(StableCode.UNSAFE),
    SIGNATURE_INVALID(StableCode.VERIFICATION_FAILED),
    SIGNER_NOT_KNOWN(StableCode.WRONG_KEY),
    SNAPSHOT_CORRUPT(StableCode.VERIFICATION_FAILED),
    SPEC_INVALID(StableCode.SPEC_INVALID),
    SPEC_NOT_APPLICABLE(StableCode.NOT_APPLICABLE),
    SPLIT_BRAIN(StableCode.DIVERGED),
    SPOOL_DAMAGED(StableCode.VERIFICATION_FAILED),
    SSH_FAILED(StableCode.HOST_UNREACHABLE),
    SPLIT_BRAIN_UNDECIDED(StableCode.UNSAFE),
    SSH_HOST_KEY_CHANGED(StableCode.HOST_UNREACHABLE),
    SSH_HOST_KEY_UNKNOWN(StableCode.HOST_UNREACHABLE),
    SSH_LOGIN_FAILED(StableCode.HOST_UNREACHABLE),
    SSH_LOGIN_TIMEOUT(StableCode.HOST_UNREACHABLE),
    SSH_REFUSED(StableCode.HOST_UNREACHABLE),
    SSH_SUDO_FAILED(StableCode.HOST_UNREACHABLE),
    SSH_TIMEOUT(StableCode.TIMED_OUT),
    STALE_VIEW(StableCode.QUORUM_AT_RISK),
    STATEFULSET_INVALID(StableCode.NOT_APPLICABLE),
    STATE_MOVED(StableCode.NOT_APPLICABLE),
    STATE_NOT_AUTHENTIC(StableCode.VERIFICATION_FAILED),
    STATE_OUTDATED(StableCode.DIVERGED),
    STATE_TOO_NEW(StableCode.NOT_APPLICABLE),
    STATE_UNAVAILABLE(StableCode.HOST_UNREACHABLE),
    STEP_FAILED(StableCode.FAILED),
    STOPPED(StableCode.PAUSED),
    STORE_DENIED(StableCode.STORE_DENIED),
    STORE_DOCUMENT_DAMAGED(StableCode.VERIFICATION_FAILED),
    STORE_FAILED(StableCode.STORE_UNAVAILABLE),
    STORE_FULL(StableCode.STORE_UNAVAILABLE),
    STORE_LOGIN_FAILED(StableCode.STORE_DENIED),
    STORE_MISSING(StableCode.STORE_UNAVAILABLE),
    STORE_MOVED(StableCode.DIVERGED),
    STORE_NOT_MOUNTED(StableCode.STORE_UNAVAILABLE),
    STORE_OF_ANOTHER_CLUSTER(StableCode.DIVERGED),
    STORE_PROXY_FAILED(StableCode.STORE_UNAVAILABLE),
    STORE_REQUIRED(StableCode.USAGE),
    STORE_TLS_FAILED(StableCode.STORE_UNAVAILABLE),
    STORE_UNREACHABLE(StableCode.STORE_UNAVAILABLE),
    STRAY_LEARNER(StableCode.DIVERGED),
    TARGET_IN_GAP(StableCode.NOT_RESTORABLE),
    TARGET_OUTSIDE_WINDOW(StableCode.NOT_RESTORABLE),
    TIMED_OUT(StableCode.TIMED_OUT),
    TIME_AMBIGUOUS(StableCode.NOT_RESTORABLE),
    REVISION_AMBIGUOUS(StableCode.NOT_RESTORABLE),
    TLS_FAILED(StableCode.CONFIG_INVALID),
    TOOL_MISSING(StableCode.HOST_FAILED),
    TOO_MANY_KEYS(StableCode.NOT_APPLICABLE),
    TOO_MANY_VOTERS(StableCode.UNSAFE),
    UNAUTHENTICATED(StableCode.ACCESS_DENIED),
    UNCONFIRMED(StableCode.UNCONFIRMED),
    UNFINISHED(StableCode.UNFINISHED),
    UNIT_UNSUPPORTED(StableCode.NOT_APPLICABLE),
    UNKNOWN_SUCCESSOR(StableCode.DIVERGED),
    UNSAFE(StableCode.UNSAFE),
    UNSUPPORTED_VERSION(StableCode.NOT_APPLICABLE),
    UPGRADE_UNSUPPORTED(StableCode.NOT_APPLICABLE),
    UPLOAD_MISMATCH(StableCode.VERIFICATION_FAILED),
    USAGE(StableCode.USAGE),
    USERS_UNKNOWN(StableCode.NOT_RESTORABLE),
    VERIFICATION_FAILED(StableCode.VERIFICATION_FAILED),
    VOLUME_MISSING(StableCode.MEMBER_UNHEALTHY),
    VOTERS_DOWN(StableCode.QUORUM_AT_RISK),
    WINDOW_NOT_BACKED_UP(StableCode.NOT_RESTORABLE),
    WINDOW_NOT_IN_HISTORY(StableCode.NOT_RESTORABLE),
    WRONG_IDENTITY(StableCode.WRONG_KEY);

    private final StableCode stable;

    ErrorCode(StableCode stable) {
        this.stable = stable;
    }

    public StableCode stable() {
        return stable;
    }

    /// Returns the category, which determines the exit code.
    public Failure failure() {
        return stable.failure();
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
