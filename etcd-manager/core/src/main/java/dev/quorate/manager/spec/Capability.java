package dev.quorate.manager.spec;

/// Something that Quorate may do with every managed cluster, and with an adopted one if its
/// installation allows it; see [AdoptedSpec#capabilities]. Work that needs a managed cluster takes
/// a [ManagedSpec] instead.
public enum Capability {
    /// Promote a learner and remove a member, through etcd's API.
    CHANGE_MEMBER_LIST,
    /// Start, stop, add and replace single members by command.
    CHANGE_MEMBERS,
    /// Let the daemon repair members. It never repairs pods, whose start scripts also change
    /// members.
    REPAIR_AUTOMATICALLY,
    /// Replace the data of all members: an in-place restore and its undo.
    REPLACE_DATA,
    /// Read the data of surviving members, and rebuild the cluster from it.
    RECOVER_QUORUM,
    /// Keep members from starting on emptied or rolled-back data. Without this, the history can
    /// change at any time, and backups must check that it has not.
    GUARD_HISTORY
}
