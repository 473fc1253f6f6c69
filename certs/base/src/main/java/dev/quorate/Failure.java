package dev.quorate;

/// The categories of command failure, each with its documented exit code.
///
/// Exit codes 3 (completed with warnings) and 4 (critical health) are results rather than failures,
/// and are defined by the CLI.
public enum Failure {
    /// The operation was attempted and failed.
    FAILED(1),
    /// Usage error or invalid input; nothing was attempted.
    BAD_INPUT(2),
    /// The named cluster, member, backup or file does not exist.
    NOT_FOUND(5),
    /// A safety check refused the operation; nothing was changed.
    REFUSED(6),
    /// A required confirmation was not given.
    UNCONFIRMED(7),
    /// The restore target cannot be restored from the available backups.
    TARGET_UNREACHABLE(8),
    /// Another operation holds the cluster lock.
    BUSY(9),
    /// No member of the cluster responded.
    CLUSTER_UNREACHABLE(10),
    /// The backup store is unreachable or denies access.
    STORE_UNREACHABLE(11),
    /// A key or signature does not match.
    WRONG_KEY(12),
    /// The data that was read differs from the data that was written.
    MISMATCH(13),
    /// A deadline passed; the operation stopped at a safe step and can be resumed.
    TIMED_OUT(14),
    /// A host could not be used because of an access, permission or file system error.
    HOST_ACCESS(15),
    /// The user interrupted the command.
    INTERRUPTED(130);

    private final int exitCode;

    Failure(int exitCode) {
        this.exitCode = exitCode;
    }

    /// Returns the process exit code, as listed in `docs/reference/exit-codes.md`.
    public int exitCode() {
        return exitCode;
    }
}
