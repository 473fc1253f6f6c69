package dev.quorate.manager.host;

/// The reason that a member's etcd process exited, according to its log.
///
/// @param evidence the log line that shows the cause, truncated; empty for [Cause#NONE]
public record MemberFailure(Cause cause, String evidence) {
    /// No failure is known.
    public static final MemberFailure NONE = new MemberFailure(Cause.NONE, "");

    /// The causes that need different handling.
    public enum Cause {
        /// The member was permanently removed from the cluster. Its data cannot be used again.
        REMOVED,
        /// The disk is full. A replacement member would fail too.
        DISK_FULL,
        /// The leader has found that the log lacks entries that the member has acknowledged. The
        /// files of such a member can be intact, so only etcd's message shows this.
        ROLLED_BACK,
        /// Another process is listening on the member's port.
        PORT_TAKEN,
        /// The user that runs etcd cannot read or write a file or directory.
        PERMISSION,
        /// Certificates or keys are missing or do not match.
        TLS_FILES,
        /// A flag is unknown to this version or has an invalid value. A restart would fail again.
        CONFIG,
        /// The member and its peers disagree about the cluster or its membership.
        CLUSTER_MISMATCH,
        /// No peer responded while the member was joining. A restart may help.
        PEERS_UNREACHABLE,
        /// The start guard refused the start.
        REFUSED,
        /// etcd logged an error that Quorate does not recognize. Only the files show whether the
        /// data is corrupt.
        UNKNOWN,
        /// etcd logged no error: it was stopped or killed, or the machine went down.
        NONE
    }
}
