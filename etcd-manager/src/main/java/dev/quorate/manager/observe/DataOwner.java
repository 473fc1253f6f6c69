package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;

/// Whose data a host says it holds, judged against the cluster that is observed.
///
/// @param ours whether the record was written for this very cluster by this manager
/// @param owner who it belongs to when it is not ours: for messages
/// @param incarnation which create or restore the data belongs to
/// @param member the member's name
/// @param id known once etcd has given it out
public record DataOwner(
        boolean ours,
        String owner,
        String incarnation,
        String member,
        Optional<MemberId> id,
        Stage stage) {
    /// @param owner who it belongs to, or why nobody can tell
    static DataOwner foreign(String owner) {
        return new DataOwner(false, owner, "", "", Optional.empty(), Stage.JOINED);
    }

    DataOwner as(MemberId another) {
        return new DataOwner(ours, owner, incarnation, member, Optional.of(another), Stage.STARTED);
    }

    /// @param whose what is there instead of its own data
    DataOwner misplaced(String whose) {
        return new DataOwner(ours, whose, incarnation, member, id, Stage.MISPLACED);
    }

    /// Whether what is there says nothing about the member whose place it is.
    public boolean ofOthers() {
        return !ours || stage == Stage.MISPLACED;
    }

    /// How far the member has come; see the identity record of the host.
    public enum Stage {
        PERMITTED,
        PLACED,
        STARTED,
        JOINED,
        /// Beside its record lies the data of another member, and its own may lie elsewhere.
        MISPLACED
    }
}
