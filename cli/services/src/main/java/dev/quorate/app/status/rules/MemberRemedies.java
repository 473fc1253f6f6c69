package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.OutageAdvice;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.List;
import java.util.Optional;

/// Chooses the commands for an outage or an unhealthy member.
final class MemberRemedies {
    private MemberRemedies() {}

    /// Returns the remedy for a cluster with unhealthy members. A member that refuses access is not
    /// lost, so access is fixed before any repair or recovery. A member that does not answer in
    /// time may be healthy, so it is no reason for a change either.
    static Remedy forCluster(ClusterFacts facts) {
        List<MemberStatus> members = facts.members();
        List<MemberStatus> late = members.stream().filter(MemberStatus::late).toList();
        Optional<Remedy> access =
                late.stream()
                        .flatMap(
                                member -> accessRemedy(facts.spec(), facts.view(), member).stream())
                        .reduce(Remedy::then);
        if (access.isEmpty() && facts.view().answers().isEmpty()) {
            access = firstRefusal(facts.view()).map(found -> found.remedy(facts.spec()));
        }
        if (access.isEmpty() && members.isEmpty()) {
            access =
                    facts.view().hosts().stream()
                            .flatMap(host -> host.sshRemedy().stream())
                            .reduce(Remedy::then);
        }
        if (access.isPresent()) {
            return access.get();
        }
        if (!late.isEmpty()
                && members.stream().allMatch(MemberStatus::mayBeHealthy)
                && facts.spec() instanceof ManagedSpec managed) {
            var advice = new OutageAdvice(managed, facts.view());
            MemberStatus first = late.getFirst();
            return facts.view().quorum().held()
                    ? advice.forSilentMember(first.label(), facts.view().host(first.host()))
                    : advice.withoutQuorum();
        }
        return repair(facts);
    }

    static Remedy forMember(ClusterFacts facts, MemberStatus member) {
        Optional<Remedy> access = accessRemedy(facts.spec(), facts.view(), member);
        if (access.isPresent()) {
            return access.get();
        }
        return switch (facts.spec()) {
            case ManagedSpec _ -> forManagedMember(facts, member);
            case AdoptedSpec adopted when adopted.isStatefulSet() ->
                    new PodRemedies(facts).forMember(member);
            case AdoptedSpec adopted ->
                    new AdoptedRemedies(facts, adopted.access())
                            .repair(member)
                            .orElseGet(() -> forCluster(facts));
        };
    }

    private static Remedy forManagedMember(ClusterFacts facts, MemberStatus member) {
        if (member.late()) {
            return facts.advice().forSilentMember(member.label(), facts.view().host(member.host()));
        }
        if (member.state() == MemberStatus.State.DOWN && facts.view().quorum().held()) {
            return Subcommand.MEMBER_LOGS
                    .on(facts.name())
                    .with(member.label())
                    .comment("shows why it exited")
                    .then(forCluster(facts));
        }
        return forCluster(facts);
    }

    static Remedy repair(ClusterFacts facts) {
        return switch (facts.spec()) {
            case ManagedSpec _ -> facts.diagnosis().remedy().orElseGet(() -> repairCommand(facts));
            case AdoptedSpec _ -> repairAdopted(facts);
        };
    }

    private static Remedy repairAdopted(ClusterFacts facts) {
        Remedy runbook = Subcommand.DR_RUNBOOK.on(facts.name());
        if (facts.spec().isStatefulSet()
                && facts.view().answers().stream().noneMatch(Answered::linearizable)) {
            return new PodRemedies(facts).forOutage();
        }
        if (facts.can(Capability.RECOVER_QUORUM)
                && facts.view().answers().stream().noneMatch(Answered::linearizable)) {
            Remedy start =
                    facts.diagnosis()
                            .remedy()
                            .orElse(Remedy.NONE)
                            .without(step -> !step.runs(Subcommand.MEMBER_START));
            return start.then(
                            Remedy.check(
                                    "start any node that is only off, and check the status again"))
                    .then(
                            Subcommand.DR_RECOVER_QUORUM
                                    .on(facts.name())
                                    .comment("only if the quorum does not return"));
        }
        return runbook;
    }

    static Optional<NoResponse> firstRefusal(ClusterView view) {
        return view.probes().values().stream()
                .flatMap(probe -> probe.refusal().stream())
                .findFirst();
    }

    static Optional<ProbeResult.NoResponse> refusal(ClusterView view, MemberStatus member) {
        if (member.responded()) {
            return Optional.empty();
        }
        return member.clientUrl().map(view.probes()::get).flatMap(ProbeResult::refusal);
    }

    /// Returns the steps that restore access, if a member's etcd or host answers but cannot be
    /// used.
    private static Optional<Remedy> accessRemedy(
            ClusterSpec spec, ClusterView view, MemberStatus member) {
        if (member.responded()) {
            return Optional.empty();
        }
        return view.host(member.host())
                .flatMap(HostView::sshRemedy)
                .or(() -> refusal(view, member).map(found -> found.remedy(spec)));
    }

    private static Remedy repairCommand(ClusterFacts facts) {
        boolean hasQuorum = facts.view().quorum().held();
        if (!hasQuorum
                && facts.members().stream()
                        .allMatch(member ->
                                member.responded() || member.late() || member.needsReplacement())) {
            return facts.advice().withoutQuorum();
        }
        // `cluster apply` can do nothing about a server that it cannot reach.
        if (facts.view().hosts().stream()
                .noneMatch(host -> host.spec().local() || host.reachable())) {
            return Subcommand.DOCTOR.on(facts.name());
        }
        return facts.members().stream()
                .filter(member -> hasQuorum && member.needsReplacement())
                .findFirst()
                .map(member -> Subcommand.MEMBER_REPLACE.on(facts.name()).with(member.label()))
                .orElse(
                        Subcommand.CLUSTER_APPLY
                                .on(facts.name())
                                .comment(hasQuorum ? "" : "starts the members that are down"));
    }
}
