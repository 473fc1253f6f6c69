package dev.quorate.manager.simulation;

import java.util.List;

/// What a member has on its disk.
///
/// @param index the last Raft entry that `keys` includes
/// @param members the IDs in its member list
/// @param minorVersion the cluster version, such as 6 for 3.6
public record MemberImage(
        long clusterId,
        long memberId,
        long term,
        long index,
        List<Long> members,
        int minorVersion,
        Keyspace keys) {}
