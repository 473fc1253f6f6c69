package dev.quorate.manager.spec;

/// Something that Quorate may do with a cluster. [ClusterSpec#capabilities] derives the set from
/// the kind of cluster. Other code asks for the capability that it needs, and never for the kind.
public enum Capability {
    /// Promote a learner and remove a member, through etcd's API.
    CHANGE_MEMBER_LIST,
    /// Start, stop, add and replace single members, by command or automatically.
    CHANGE_MEMBERS,
    /// Choose the hosts, the size, the etcd binaries and the flags, and destroy the cluster.
    PROVISION,
    /// Issue and renew certificates. The state has the CAs.
    ISSUE_CERTIFICATES,
    /// Replace the data of all members: an in-place restore and its undo.
    REPLACE_DATA,
    /// Read the data of surviving members, and rebuild the cluster from it.
    RECOVER_QUORUM,
    /// Keep members from starting on emptied or rolled-back data. Without this, the history can
    /// change at any time, and backups must check that it has not.
    GUARD_HISTORY
}
