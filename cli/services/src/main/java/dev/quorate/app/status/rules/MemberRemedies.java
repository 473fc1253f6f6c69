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
                        .findFirst();
        if (access.isEmpty() && facts.view().answers().isEmpty()) {
            access = firstRefusal(facts.view()).map(found -> found.remedy(facts.spec()));
        }
        if (access.isEmpty() && members.isEmpty()) {
            access =
                    facts.view().hosts().stream()
                            .flatMap(host -> host.sshRemedy().stream())
                            .findFirst();
        }
        if (access.isPresent()) {
            return access.get();
        }
        if (!late.isEmpty()
                && members.stream().allMatch(MemberStatus::mayBeHealthy)
                && facts.spec() instanceof ManagedSpec managed) {
            return inspectCommand(managed.name(), facts.view(), late.getFirst());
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
            return inspectCommand(facts.name(), facts.view(), member);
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
            case ManagedSpec _ ->
                    facts.diagnosis()
                            .remedy()
                            .orElseGet(() ->
                                    repairCommand(facts.name(), facts.view(), facts.members()));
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

    private static Remedy inspectCommand(String cluster, ClusterView view, MemberStatus member) {
        var server =
                view.host(member.host()).filter(host -> !host.spec().local() && !host.reachable());
        if (server.isEmpty()) {
            return Subcommand.MEMBER_LOGS
                    .on(cluster)
                    .with(member.label())
                    .comment("if the log has stopped, etcd is frozen or its disk hangs");
        }
        var check = Subcommand.DOCTOR.on(cluster).comment("checks SSH and the network");
        // If no server is reachable, the cause is probably on this machine.
        if (server.get().answered().isPresent()
                || view.hosts().stream().noneMatch(HostView::reachable)) {
            return check;
        }
        if (view.quorum().held()) {
            return check.then(
                    Subcommand.MEMBER_REPLACE
                            .on(cluster)
                            .with(member.label())
                            .comment("if its host is lost"));
        }
        // A host that answers is not lost.
        if (view.hosts().stream()
                .anyMatch(host -> host.sshRemedy().isPresent() && host.answered().isEmpty())) {
            return check;
        }
        return check.then(
                Subcommand.DR_RECOVER_QUORUM
                        .on(cluster)
                        .comment("only if the hosts are lost; power them off first"));
    }

    private static Remedy repairCommand(
            String cluster, ClusterView view, List<MemberStatus> members) {
        var quorum = view.quorum();
        // `cluster apply` can do nothing about a server that it cannot reach.
        if (view.hosts().stream().noneMatch(host -> host.spec().local() || host.reachable())) {
            return Subcommand.DOCTOR.on(cluster);
        }
        Optional<MemberStatus> silent =
                members.stream()
                        .filter(member -> member.state() == MemberStatus.State.UNREACHABLE)
                        .findFirst();
        boolean nothingToStart =
                members.stream().allMatch(member -> member.responded() || member.late());
        if (!quorum.held() && nothingToStart && silent.isPresent()) {
            return inspectCommand(cluster, view, silent.get());
        }
        return members.stream()
                .filter(member -> quorum.held() && member.needsReplacement())
                .findFirst()
                .map(member -> Subcommand.MEMBER_REPLACE.on(cluster).with(member.label()))
                .orElse(
                        Subcommand.CLUSTER_APPLY
                                .on(cluster)
                                .comment(quorum.held() ? "" : "starts the members that are down"));
    }
}
