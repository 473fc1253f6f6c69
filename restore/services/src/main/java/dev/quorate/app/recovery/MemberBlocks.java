package dev.quorate.app.recovery;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.util.List;

/// Stops members that their platform would otherwise start again, such as the pods of a
/// StatefulSet. A block outlasts the command, and ends when the data is replaced. [SurvivorBlocker]
/// decides which members to block.
///
/// A platform that restarts members also restarts emptied ones, which can then bootstrap again with
/// the old cluster ID. So before a recovery refuses a cluster with quorum, it asks whether that
/// quorum lacks the writes of a member that can be blocked.
public interface MemberBlocks {
    /// Returns the name of each member's host, whether or not it exists now.
    List<String> names();

    /// Returns whether the responding members have bootstrapped without one of the others. Only its
    /// data can confirm that it has served before; see [ClusterView#lacksWritesOf].
    boolean mayHaveStartedEmpty(ClusterView view);

    /// Returns those of the members that run or can start.
    List<String> unblocked(List<String> members) throws InterruptedException;

    /// Returns the members that a quorum recovery has blocked.
    List<String> survivors() throws InterruptedException;

    /// Checks the rights for blocking these members, and for the replacement that follows.
    ///
    /// @throws dev.quorate.OperatorException with the missing rights
    void requireRights(List<String> members) throws InterruptedException;

    /// Blocks members for a quorum recovery, and waits until etcd has ended in all of them. The
    /// responding ones stop last, because they keep empty members from bootstrapping.
    ///
    /// @param version is kept with the blocks, because a blocked member cannot report it
    /// @throws dev.quorate.OperatorException `HOST_UNREACHABLE` if a node does not confirm the
    ///   stop, unless the operator has overridden that
    void blockSurvivors(List<String> members, ClusterView view, EtcdVersion version)
            throws IOException, InterruptedException;
}
