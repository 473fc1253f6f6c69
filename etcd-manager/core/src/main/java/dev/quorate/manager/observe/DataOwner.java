package dev.quorate.manager.observe;

import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;

/// The owner of a host's data according to its member record, relative to the observed cluster.
///
/// @param ours whether this manager wrote the record for this cluster
/// @param owner a description of the owner, for messages
/// @param incarnation the create or restore that the data belongs to
/// @param member the member's name
/// @param id empty until etcd has assigned it
/// @param recorded the stage in the member record, which `stage` may override
public record DataOwner(
        boolean ours,
        String owner,
        Incarnation incarnation,
        String member,
        Optional<MemberId> id,
        Stage stage,
        Stage recorded) {
    public DataOwner(
            boolean ours,
            String owner,
            Incarnation incarnation,
            String member,
            Optional<MemberId> id,
            Stage stage) {
        this(ours, owner, incarnation, member, id, stage, stage);
    }

    /// @param owner a description of the owner, or the reason why it is unknown
    static DataOwner foreign(String owner) {
        return new DataOwner(false, owner, Incarnation.NONE, "", Optional.empty(), Stage.JOINED);
    }

    /// Returns this owner as it appears after an in-place restore.
    public DataOwner asSuperseded() {
        return new DataOwner(
                false,
                "member %s from before the restore".formatted(member),
                incarnation,
                member,
                id,
                Stage.SUPERSEDED,
                recorded);
    }

    /// Returns this owner as it appears to another incarnation of its cluster.
    DataOwner besides(Incarnation current) {
        return current.isNewerThan(incarnation)
                ? asSuperseded()
                : new DataOwner(
                        false,
                        "member %s from a later restore".formatted(member),
                        incarnation,
                        member,
                        id,
                        Stage.LATER,
                        recorded);
    }

    DataOwner as(MemberId another) {
        return new DataOwner(ours, owner, incarnation, member, Optional.of(another), Stage.STARTED);
    }

    /// @param whose a description of the data that was found instead
    DataOwner misplaced(String whose) {
        return new DataOwner(ours, whose, incarnation, member, id, Stage.MISPLACED);
    }

    /// Returns whether the host's data belongs to another member or cluster, and so says nothing
    /// about this host's member.
    public boolean isForeign() {
        return !ours || stage == Stage.MISPLACED;
    }

    /// The member's lifecycle stage, as stored in the member record.
    public enum Stage {
        PERMITTED,
        PLACED,
        STARTED,
        JOINED,
        /// The data next to the record belongs to another member. This member's data may be
        /// elsewhere.
        MISPLACED,
        /// An in-place restore has replaced this member. It no longer counts as ours.
        SUPERSEDED,
        /// The member is from an in-place restore that the manager's state does not know yet.
        LATER;

        public static Stage of(MemberRecord.State state) {
            return switch (state) {
                case PERMITTED -> PERMITTED;
                case PLACED -> PLACED;
                case STARTED -> STARTED;
                case JOINED -> JOINED;
            };
        }
    }
}
