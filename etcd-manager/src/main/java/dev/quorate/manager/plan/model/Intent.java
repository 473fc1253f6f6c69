package dev.quorate.manager.plan.model;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// What a person, or the daemon, asked for: the argument of an operation that neither the
/// specification nor observation can show.
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
public sealed interface Intent {
    /// @param incarnation fresh and random: the cluster's token in etcd
    @JsonTypeName("Create")
    record Create(String incarnation, List<Placement> placements) implements Intent {
        public Create {
            placements = List.copyOf(placements);
        }
    }

    /// Placements whose data a restore has rebuilt.
    @JsonTypeName("Restore")
    record Restore(String incarnation, List<Placement> placements) implements Intent {
        public Restore {
            placements = List.copyOf(placements);
        }
    }

    /// Make the cluster what its specification says: start, replace what is lost, scale.
    ///
    /// @param onto the host of a member that is one more; empty for the first that fits
    @JsonTypeName("Reconcile")
    record Reconcile(Optional<String> onto) implements Intent {
        public Reconcile() {
            this(Optional.empty());
        }
    }

    /// Do what is safe to do unasked: start what ended, replace what is lost, finish what was
    /// begun.
    @JsonTypeName("Repair")
    record Repair() implements Intent {}

    /// Like [Reconcile], and `victim` has to go and be replaced whatever its state.
    ///
    /// @param onto the host of the new member; empty for the victim's own or the first that fits
    @JsonTypeName("Replace")
    record Replace(MemberId victim, Optional<String> onto) implements Intent {}

    /// Remove this very member; the specification's count is lowered already.
    @JsonTypeName("Remove")
    record Remove(MemberId victim) implements Intent {}

    /// Give this learner its vote, whoever added it.
    @JsonTypeName("Promote")
    record Promote(MemberId learner) implements Intent {}

    @JsonTypeName("Start")
    record Start(List<String> hosts) implements Intent {
        public Start {
            hosts = List.copyOf(hosts);
        }
    }

    /// @param accepted whether a loss of the quorum by it is accepted by name
    @JsonTypeName("Stop")
    record Stop(List<String> hosts, boolean accepted) implements Intent {
        public Stop {
            hosts = List.copyOf(hosts);
        }
    }

    /// @param accepted whether an outage of a sole voter is accepted
    @JsonTypeName("Restart")
    record Restart(List<String> hosts, boolean accepted) implements Intent {
        public Restart {
            hosts = List.copyOf(hosts);
        }
    }

    /// @param from the leader when it was asked for
    /// @param to empty for any healthy follower
    @JsonTypeName("MoveLeader")
    record MoveLeader(MemberId from, Optional<MemberId> to) implements Intent {}

    /// Stop all members and set their data aside.
    @JsonTypeName("Destroy")
    record Destroy() implements Intent {}

    /// The first members of the cluster that it founds; none where there is a cluster already.
    default List<Placement> founders() {
        return switch (this) {
            case Create(var _, var placements) -> placements;
            case Restore(var _, var placements) -> placements;
            case Reconcile _,
                    Repair _,
                    Replace _,
                    Remove _,
                    Promote _,
                    Start _,
                    Stop _,
                    Restart _,
                    MoveLeader _,
                    Destroy _ ->
                    List.of();
        };
    }

    /// Whether it brings the cluster to the number of voters that the specification names.
    default boolean sizes() {
        return switch (this) {
            case Create _, Restore _, Reconcile _, Replace _, Remove _ -> true;
            case Repair _, Promote _, Start _, Stop _, Restart _, MoveLeader _, Destroy _ -> false;
        };
    }

    /// Which member goes where.
    record Placement(String host, String member) {}
}
