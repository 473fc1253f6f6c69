package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.LockManager.Holder;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Reports members and hosts that make the cluster survive fewer failures.
final class RedundancyRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(RedundancyRules::noFailureTolerance),
                    Rule.single(RedundancyRules::fewerVotersThanDesired),
                    Rule.single(RedundancyRules::twoVoters),
                    Rule.single(RedundancyRules::minorityOfHosts),
                    Rule.single(RedundancyRules::neverReached),
                    RedundancyRules::unhealthyMembers,
                    RedundancyRules::unreachableServers,
                    Rule.single(RedundancyRules::zoneMajority));

    /// The start of a process is derived from the boot time, which Linux reports in whole seconds.
    private static final Duration START_TIME_ERROR = Duration.ofSeconds(2);

    /// A member that is silent for longer may have failed again.
    private static final Duration START_TIME_MAX = Duration.ofMinutes(1);

    private RedundancyRules() {}

    static Optional<Condition> noFailureTolerance(ClusterFacts facts) {
        Quorum quorum = facts.view().quorum();
        if (Availability.of(facts) != Availability.AVAILABLE
                || quorum.faultTolerance() != 0
                || quorum.healthy() == quorum.voters()
                || facts.view().partlyObserved()) {
            return Optional.empty();
        }
        Remedy remedy =
                switch (facts.spec()) {
                    case ManagedSpec _ -> MemberRemedies.forCluster(facts);
                    // The condition of each failed member has the commands.
                    case AdoptedSpec _ -> Remedy.NONE;
                };
        return Optional.of(
                Condition.of(Reason.NO_FAILURE_TOLERANCE, "the next failure loses quorum")
                        .withRemedy(remedy));
    }

    static Optional<Condition> fewerVotersThanDesired(ClusterFacts facts) {
        int voters = facts.view().quorum().voters();
        int desired = facts.spec().desiredMembers().orElse(0);
        if (facts.view().membership().isEmpty() || voters >= desired) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MEMBERS_MISSING,
                                "the cluster has %s, the spec requires %d"
                                        .formatted(Text.count(voters, "voter"), desired))
                        .withRemedy(MemberRemedies.repair(facts)));
    }

    /// Reports a cluster that has two voters by its spec. With more members in the spec, the
    /// missing ones are already reported.
    static Optional<Condition> twoVoters(ClusterFacts facts) {
        if (facts.spec().desiredMembers().orElse(0) != 2 || facts.view().voters().size() != 2) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MEMBERS_MISSING,
                                "the cluster has 2 voters, so any failure loses quorum")
                        .withRemedy(Subcommand.CLUSTER_SCALE.on(facts.name()).with("3")));
    }

    static Optional<Condition> minorityOfHosts(ClusterFacts facts) {
        int hosts = facts.spec().accessibleHosts().size();
        int members = facts.view().members().size();
        if (facts.can(Capability.GUARD_HISTORY)
                || facts.view().membership().isEmpty()
                || 2 * members > hosts) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MEMBERS_MISSING,
                                "the cluster has %s, but the spec has %d hosts; a node that lost its data may have bootstrapped an empty cluster"
                                        .formatted(Text.count(members, "member"), hosts))
                        .withRemedy(
                                Subcommand.DR_RECOVER_QUORUM
                                        .on(facts.name())
                                        .with("--from", "MEMBER", "--dry-run")
                                        .comment("with a member that still has the data")
                                        .then(
                                                Subcommand.CLUSTER_APPLY
                                                        .on(facts.name())
                                                        .with("-f", "SPEC")
                                                        .comment(
                                                                "or, if you removed the members,"
                                                                    + " without their hosts"))));
    }

    /// Reports the members of an adopted cluster that this machine has never reached. One condition
    /// covers all, because a load balancer changes which members these are.
    static Optional<Condition> neverReached(ClusterFacts facts) {
        List<String> names =
                facts.members().stream()
                        .filter(member -> member.state() == MemberStatus.State.UNKNOWN)
                        .filter(member -> !PodRules.explains(facts, member))
                        .map(MemberStatus::label)
                        .toList();
        if (names.isEmpty() || expectsOnlyReachableVoters(facts)) {
            return Optional.empty();
        }
        String cause =
                names.size() == 1
                        ? "it has never been reachable from this machine at its own address"
                        : "they have never been reachable from this machine at their own addresses";
        return Optional.of(
                Condition.of(
                        Reason.MEMBER_UNREACHABLE,
                        "the health of %s is unknown: %s".formatted(Incident.names(names), cause)));
    }

    static List<Condition> unhealthyMembers(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        Availability availability = Availability.of(facts);
        for (MemberStatus member : facts.members()) {
            if (hasFault(facts, member, availability) && !PodRules.explains(facts, member)) {
                conditions.add(
                        Condition.of(
                                        Reason.MEMBER_UNHEALTHY,
                                        member.label(),
                                        describe(member, facts) + inPod(facts, member))
                                .withRemedy(MemberRemedies.forMember(facts, member)));
            }
        }
        return conditions;
    }

    private static String inPod(ClusterFacts facts, MemberStatus member) {
        if (member.state() != MemberStatus.State.UNREACHABLE) {
            return "";
        }
        return PodRules.podOf(facts, member)
                .map(pod -> ", and the cause is unknown (%s)".formatted(pod.pod().state()))
                .orElse("");
    }

    private static boolean expectsOnlyReachableVoters(ClusterFacts facts) {
        return switch (facts.spec()) {
            case ManagedSpec _ -> true;
            // An owner may keep learners, and members that this machine cannot reach.
            case AdoptedSpec _ -> false;
        };
    }

    private static boolean hasFault(
            ClusterFacts facts, MemberStatus member, Availability availability) {
        if (availability == Availability.UNOBSERVED && member.late()) {
            return false;
        }
        return switch (member.state()) {
            case HEALTHY -> false;
            // A member that only lacks the others has no fault of its own.
            case LEADERLESS, SLOW ->
                    availability != Availability.QUORUM_LOST
                            && !MemberStatus.quorumMayBeHidden(facts.view());
            case LEARNING, UNKNOWN -> expectsOnlyReachableVoters(facts);
            case PARTITIONED, UNRESPONSIVE, UNREACHABLE, UNSTARTED, STOPPED, DOWN, CORRUPT, LOST ->
                    true;
        };
    }

    /// Says which of SSH and etcd fail for a member.
    private static String describe(MemberStatus member, ClusterFacts facts) {
        ClusterView view = facts.view();
        var server =
                view.host(member.host())
                        .filter(host -> !host.spec().local() && host.answered().isEmpty());
        var volume =
                view.host(member.host()).map(host -> host.diagnostics().otherVolume()).orElse("");
        if (member.state() == MemberStatus.State.UNKNOWN && !volume.isEmpty()) {
            return "%s lacks its data volume: %s".formatted(member.label(), volume);
        }
        if (view.host(member.host())
                .filter(host -> host.superseded() && host.running())
                .isPresent()) {
            return member.label()
                    + " is still running with the data from before the restore, and may accept"
                    + " writes that the restore discards";
        }
        var refusal = MemberRemedies.refusal(view, member);
        if (refusal.isPresent()) {
            return "%s is running, but Quorate cannot use it: %s"
                    .formatted(member.label(), refusal.get().reason());
        }
        if (isRestarting(member, facts)) {
            return member.label() + " is starting again after its process exited";
        }
        if (member.state() == MemberStatus.State.DOWN && !view.adopted() && server.isEmpty()) {
            return member.label() + " has exited";
        }
        if (server.isEmpty()
                || (server.get().reachable() && member.state() != MemberStatus.State.UNREACHABLE)) {
            return member.describe();
        }
        if (server.get().reachable()) {
            return member.label() + " is running, but etcd is unreachable";
        }
        if (server.get().sshRemedy().isPresent()) {
            return member.label() + " is unreachable, and " + server.get().inspectionError();
        }
        if (server.get().inspectionTimedOut()) {
            return member.label()
                    + " is unreachable, and its host cannot be inspected: "
                    + server.get().inspectionError();
        }
        return member.label() + " is unreachable: neither SSH nor etcd responds";
    }

    /// Returns whether the running operation has started a member that had run before, and etcd
    /// does not respond yet. A repair is often faster than the checks that would find it down.
    private static boolean isRestarting(MemberStatus member, ClusterFacts facts) {
        Optional<Instant> started =
                facts.view()
                        .host(member.host())
                        .filter(host -> host.reachable() && hasJoined(host))
                        .flatMap(HostView::runningSince);
        Optional<Holder> operation = facts.manager().operation();
        return member.state() == MemberStatus.State.UNREACHABLE
                && started.isPresent()
                && operation.isPresent()
                && started.get().plus(START_TIME_MAX).isAfter(facts.view().at())
                && started.get().plus(START_TIME_ERROR).isAfter(operation.get().since());
    }

    private static boolean hasJoined(HostView host) {
        return host.dataOwner()
                .filter(owner -> owner.stage() == DataOwner.Stage.JOINED)
                .isPresent();
    }

    private static String failedAccess(HostView host) {
        if (host.sshRemedy().isPresent()) {
            return "cannot log in to";
        }
        return host.inspectionTimedOut() ? "cannot inspect" : "SSH is unreachable on";
    }

    /// Reports the servers that cannot be inspected, unless the condition of their member says so.
    static List<Condition> unreachableServers(ClusterFacts facts) {
        if (Availability.of(facts) == Availability.UNOBSERVED) {
            return List.of();
        }
        ClusterView view = facts.view();
        var conditions = new ArrayList<Condition>();
        var reported =
                MemberStatus.of(view, Set.of()).stream()
                        .filter(member -> !member.responded())
                        .map(MemberStatus::host)
                        .toList();
        for (var host : view.hosts()) {
            if (!host.spec().local() && !host.reachable() && !reported.contains(host.name())) {
                var message =
                        "%s host %s%s: %s"
                                .formatted(
                                        failedAccess(host),
                                        host.name(),
                                        host.answered().isPresent() ? " (etcd responds)" : "",
                                        host.inspectionError());
                conditions.add(
                        Condition.of(Reason.SSH_UNREACHABLE, host.name(), message)
                                .withRemedy(
                                        host.sshRemedy()
                                                .orElse(Subcommand.DOCTOR.on(facts.name()))));
            }
        }
        return conditions;
    }

    static Optional<Condition> zoneMajority(ClusterFacts facts) {
        ClusterView view = facts.view();
        // A repair comes first, and it chooses the zone of the new member.
        if (!view.members().stream().allMatch(MemberView::healthy)
                || view.voters().size() != facts.spec().desiredMembers().orElse(0)) {
            return Optional.empty();
        }
        Optional<HostSpec> spare =
                view.hosts().stream()
                        .filter(HostView::vacant)
                        .map(HostView::spec)
                        .filter(host -> !host.zone().isEmpty())
                        .min(Comparator.comparingInt(host -> votersIn(view, host.zone()).size()));
        Optional<String> zone =
                view.hosts().stream()
                        .map(host -> host.spec().zone())
                        .filter(name ->
                                !name.isEmpty()
                                        && votersIn(view, name).size() >= view.quorum().required())
                        .findFirst();
        if (spare.isEmpty() || zone.isEmpty()) {
            return Optional.empty();
        }
        List<MemberView> crowded = votersIn(view, zone.get());
        // The move would only pass the majority on to the other zone.
        if (votersIn(view, spare.get().zone()).size() + 1 >= crowded.size()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.ZONE_MAJORITY,
                                "zone %s has %d/%d voters, so its failure loses quorum; host %s in zone %s is free"
                                        .formatted(
                                                zone.get(),
                                                crowded.size(),
                                                view.voters().size(),
                                                spare.get().name(),
                                                spare.get().zone()))
                        .withRemedy(
                                Subcommand.MEMBER_REPLACE
                                        .on(facts.name())
                                        .with(
                                                crowded.getLast().member().label(),
                                                "--with",
                                                spare.get().name())));
    }

    private static List<MemberView> votersIn(ClusterView view, String zone) {
        return view.voters().stream()
                .filter(voter ->
                        voter.host().filter(host -> host.spec().zone().equals(zone)).isPresent())
                .toList();
    }
}
