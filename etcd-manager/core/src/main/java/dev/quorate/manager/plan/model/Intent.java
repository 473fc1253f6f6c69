package dev.quorate.manager.plan.model;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

import dev.quorate.SafetyCheck;
import dev.quorate.certs.CaRotation;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// A request from an operator or the daemon. It carries the arguments that neither the spec nor
/// observation can provide.
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
public sealed interface Intent {
    /// @param incarnation a new random value, used as etcd's cluster token
    @JsonTypeName("Create")
    record Create(Incarnation incarnation, List<Placement> placements) implements Intent {
        public Create {
            placements = List.copyOf(placements);
        }
    }

    /// Bootstraps a cluster from restored data.
    ///
    /// @param unfenced the hosts whose old members may have served clients after the plan was made
    @JsonTypeName("Restore")
    record Restore(
            Incarnation incarnation, List<Placement> placements, Optional<List<String>> unfenced)
            implements Intent {
        public Restore(Incarnation incarnation, List<Placement> placements) {
            this(incarnation, placements, Optional.empty());
        }

        public Restore {
            placements = List.copyOf(placements);
        }
    }

    /// Brings the cluster in line with its spec: starts members, replaces lost members and scales.
    ///
    /// @param onto the host for an additional member; empty for the first suitable host
    @JsonTypeName("Reconcile")
    record Reconcile(Optional<String> onto) implements Intent {
        public Reconcile() {
            this(Optional.empty());
        }
    }

    /// Automatic repair: restarts exited members, replaces lost members and completes interrupted
    /// changes.
    @JsonTypeName("Repair")
    record Repair() implements Intent {}

    /// A reconciliation like [Reconcile] that also replaces `target`, regardless of its state.
    ///
    /// @param onto the host for the new member; empty for the old member's host or the first
    ///   suitable host
    /// @param overrides the checks of a pod's repair that the operator has overridden
    @JsonTypeName("Replace")
    record Replace(MemberId target, Optional<String> onto, Optional<List<SafetyCheck>> overrides)
            implements Intent {
        public Replace(MemberId target, Optional<String> onto) {
            this(target, onto, Optional.empty());
        }
    }

    /// Removes one member. The member count in the spec has already been lowered.
    ///
    /// @param unstoppedOverride the operator's reason for removing a member of an adopted cluster
    ///   that Quorate cannot stop
    @JsonTypeName("Remove")
    record Remove(MemberId target, Optional<String> unstoppedOverride) implements Intent {
        public Remove(MemberId target) {
            this(target, Optional.empty());
        }
    }

    /// Promotes a learner, even if it was added outside Quorate.
    @JsonTypeName("Promote")
    record Promote(MemberId learner) implements Intent {}

    /// Defragments the voters one at a time.
    ///
    /// @param thresholdPercent the unused share of its database from which a member is
    ///   defragmented; 0 for every member
    /// @param compactTo the revision to compact first; 0 for none
    /// @param disarm whether to disarm a NOSPACE alarm afterward
    @JsonTypeName("Defragment")
    record Defragment(int thresholdPercent, long compactTo, boolean disarm) implements Intent {}

    @JsonTypeName("Start")
    record Start(List<String> hosts) implements Intent {
        public Start {
            hosts = List.copyOf(hosts);
        }
    }

    /// @param outageAccepted whether the operator has accepted a loss of quorum
    @JsonTypeName("Stop")
    record Stop(List<String> hosts, boolean outageAccepted) implements Intent {
        public Stop {
            hosts = List.copyOf(hosts);
        }
    }

    /// @param outageAccepted whether the operator has accepted an outage, as with a single voter
    @JsonTypeName("Restart")
    record Restart(List<String> hosts, boolean outageAccepted) implements Intent {
        public Restart {
            hosts = List.copyOf(hosts);
        }
    }

    /// Renews certificates in this order. It needs no quorum, because the members may be down with
    /// expired certificates.
    @JsonTypeName("Renew")
    record Renew(List<Due> due) implements Intent {
        /// @param member empty for Quorate's client certificate
        public record Due(Optional<Placement> member, String reason) {
            public PlanStep step() {
                return member.isPresent()
                        ? new PlanStep.RenewCertificates(member.get().host(), member.get().member())
                        : new PlanStep.RenewOwnCertificate();
            }
        }
    }

    /// Runs one command of a CA rotation.
    ///
    /// @param first the phase that the command begins with
    /// @param outage whether a CA is outside its validity, so that the members cannot connect to
    ///   each other
    /// @param escrowOverride the operator's reason for changing hosts before the escrow has each
    ///   phase
    /// @param caDirectory the absolute path of the new CAs, unless Quorate creates them
    @JsonTypeName("RotateCa")
    record RotateCa(
            CaRotation.Phase first,
            boolean outage,
            Optional<String> escrowOverride,
            Optional<String> caDirectory)
            implements Intent {
        public RotateCa(CaRotation.Phase first, boolean outage) {
            this(first, outage, Optional.empty(), Optional.empty());
        }
    }

    /// Restarts the members one at a time with other settings.
    ///
    /// @param from the settings to roll a member back to
    /// @param upgrade true to change the version, false to change the flags
    /// @param outageAccepted whether the operator has accepted an outage, as with a single voter
    @JsonTypeName("Rollout")
    record Rollout(MemberSettings from, MemberSettings to, boolean upgrade, boolean outageAccepted)
            implements Intent {}

    /// @param from the leader at the time of the request
    /// @param to empty for any healthy follower
    @JsonTypeName("MoveLeader")
    record MoveLeader(MemberId from, Optional<MemberId> to) implements Intent {}

    /// Stops all members and quarantines their data.
    ///
    /// @param skipped the hosts that may stay unreachable
    @JsonTypeName("Destroy")
    record Destroy(List<String> skipped) implements Intent {
        public Destroy {
            skipped = List.copyOf(skipped);
        }
    }

    /// Returns the initial members of a new cluster, or an empty list if the cluster already
    /// exists.
    default List<Placement> initialMembers() {
        return switch (this) {
            case Create(var _, var placements) -> placements;
            case Restore(var _, var placements, var _) -> placements;
            case Reconcile _,
                    Repair _,
                    Replace _,
                    Remove _,
                    Promote _,
                    Start _,
                    Stop _,
                    Restart _,
                    Rollout _,
                    RotateCa _,
                    Renew _,
                    MoveLeader _,
                    Defragment _,
                    Destroy _ ->
                    List.of();
        };
    }

    /// Returns the host that the request names for a new member.
    default Optional<String> joiningHost() {
        if (this instanceof Replace replace) {
            return replace.onto();
        }
        return this instanceof Reconcile reconcile ? reconcile.onto() : Optional.empty();
    }

    /// Returns whether this is the repair of a pod, for which the operator has overridden a check.
    default boolean waives(SafetyCheck check) {
        if (this instanceof Remove remove) {
            return check == SafetyCheck.UNREACHABLE_HOSTS && remove.unstoppedOverride().isPresent();
        }
        return this instanceof Replace replace
                && replace.overrides().orElse(List.of()).contains(check);
    }

    /// Returns false for the requests that change neither a host nor the member list.
    default boolean concernsHosts() {
        return !(this instanceof Defragment || this instanceof MoveLeader);
    }

    /// Returns whether this intent brings the number of voters to the count in the spec.
    default boolean setsVoterCount() {
        return switch (this) {
            case Create _, Restore _, Reconcile _, Replace _, Remove _ -> true;
            case Repair _,
                    Promote _,
                    Start _,
                    Stop _,
                    Restart _,
                    Rollout _,
                    RotateCa _,
                    Renew _,
                    MoveLeader _,
                    Defragment _,
                    Destroy _ ->
                    false;
        };
    }

    /// Assigns a member to a host.
    record Placement(String host, String member) {
        /// Places the initial members on the first hosts in the spec, spreading them over zones.
        public static List<Placement> initial(ManagedSpec spec) {
            var chosen = new ArrayList<HostSpec>();
            while (chosen.size() < spec.members()) {
                chosen.add(
                        spec.hosts().stream()
                                .filter(host -> !chosen.contains(host))
                                .min(
                                        Comparator.comparingLong(host ->
                                                chosen.stream()
                                                        .filter(other ->
                                                                !host.zone().isEmpty()
                                                                        && other.zone()
                                                                                .equals(
                                                                                        host
                                                                                                .zone()))
                                                        .count()))
                                .orElseThrow());
            }
            var hosts = spec.hosts().stream().filter(chosen::contains).toList();
            return IntStream.range(0, hosts.size())
                    .mapToObj(i -> new Placement(hosts.get(i).name(), spec.name() + "-" + (i + 1)))
                    .toList();
        }
    }
}
