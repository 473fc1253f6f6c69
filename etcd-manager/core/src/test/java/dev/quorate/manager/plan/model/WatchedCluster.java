package dev.quorate.manager.plan.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;

/// An immutable fixture for tests of automatic repair: a cluster's view and its remediation state.
///
/// @param appliedIndexes the highest applied index observed for each member
public record WatchedCluster(
        Shape shape,
        ManagedSpec spec,
        ClusterView view,
        Map<MemberId, Long> appliedIndexes,
        RemediationState remediation) {
    public static final Instant NOW = Shape.NOW;

    public static WatchedCluster of(Shape.Condition... members) {
        return of(Shape.of(members));
    }

    /// Returns a cluster with three desired members whose voters are all in the journal.
    public static WatchedCluster of(Shape shape) {
        var remediation = shape.history(new Intent.Repair()).remediation();
        return new WatchedCluster(
                shape,
                shape.spec(3),
                shape.view(),
                Map.of(),
                new RemediationState(
                        Map.of(),
                        Map.of(),
                        Set.of(),
                        remediation.voters(),
                        List.of(),
                        List.of(),
                        Suspensions.NONE,
                        Optional.empty()));
    }

    public WatchedCluster withSpec(ManagedSpec other) {
        return new WatchedCluster(shape, other, view, appliedIndexes, remediation);
    }

    public WatchedCluster withView(ClusterView other) {
        return new WatchedCluster(shape, spec, other, appliedIndexes, remediation);
    }

    public WatchedCluster withRemediation(RemediationState other) {
        return new WatchedCluster(shape, spec, view, appliedIndexes, other);
    }

    public WatchedCluster withAppliedIndexes(Map<MemberId, Long> indexes) {
        return new WatchedCluster(shape, spec, view, indexes, remediation);
    }

    /// Changes a member's host.
    public WatchedCluster host(int number, UnaryOperator<HostView> change) {
        var hosts = new ArrayList<>(view.hosts());
        hosts.set(number - 1, change.apply(hosts.get(number - 1)));
        return withView(new ClusterView(view.at(), view.membership(), hosts));
    }

    /// Marks a member as exited with a known cause.
    public WatchedCluster exited(int number, ExitCause trouble) {
        return host(
                number,
                at ->
                        new HostView(
                                at.spec(),
                                true,
                                at.dataOwner(),
                                Optional.empty(),
                                at.data(),
                                Optional.of(trouble),
                                new NoResponse("nothing runs")));
    }

    /// Freezes a member's process, as SIGSTOP does.
    public WatchedCluster frozen(int number) {
        return timedOut(number, "deadline exceeded");
    }

    public WatchedCluster timedOut(int number, String problem) {
        return host(
                number,
                at ->
                        new HostView(
                                at.spec(),
                                true,
                                at.dataOwner(),
                                Optional.of(NOW.minusSeconds(900)),
                                at.data(),
                                Optional.empty(),
                                new NoResponse(problem)));
    }

    /// Makes a member and its host's disk unresponsive.
    public WatchedCluster hanging(int number) {
        return host(
                number,
                at ->
                        new HostView(
                                at.spec(),
                                false,
                                Optional.empty(),
                                Optional.empty(),
                                HostView.Data.UNREADABLE,
                                Optional.empty(),
                                new NoResponse("deadline exceeded")));
    }

    /// Makes a host unreadable without affecting its member.
    public WatchedCluster unreadable(int number, String why) {
        return host(
                number,
                at ->
                        new HostView(
                                at.spec(),
                                false,
                                Optional.empty(),
                                Optional.empty(),
                                HostView.Data.UNREADABLE,
                                Optional.of(new ExitCause(false, false, why)),
                                at.probe()));
    }

    /// Moves a member to a host that is not in the spec.
    ///
    /// @param confirmed whether the member list is confirmed
    public WatchedCluster moved(int number, boolean confirmed) {
        return listed(number, List.of("https://10.0.9.9:2379"), confirmed);
    }

    /// Changes only a member's peer URL.
    public WatchedCluster readdressed(int number) {
        return listed(number, List.of(Shape.host(number).clientUrl()), true);
    }

    private WatchedCluster listed(int number, List<String> clientUrls, boolean confirmed) {
        var list = view.membership().orElseThrow();
        var members =
                list.members().stream()
                        .map(member ->
                                member.id().equals(Shape.id(number))
                                        ? new Member(
                                                member.id(),
                                                member.name(),
                                                List.of("https://10.0.9.9:2380"),
                                                clientUrls,
                                                member.learner())
                                        : member)
                        .toList();
        var other = new Membership(list.clusterId(), list.raftTerm(), confirmed, members);
        return withView(new ClusterView(view.at(), Optional.of(other), view.hosts()));
    }

    /// Makes a foreign cluster's member respond on the host's endpoint.
    public WatchedCluster withForeignEtcd(int number) {
        return host(number, at -> at.withProbe(new ForeignCluster(0xbad, Shape.CLUSTER)));
    }

    public WatchedCluster withDiagnostics(int number, Diagnostics signs) {
        return host(
                number,
                at ->
                        new HostView(
                                at.spec(),
                                at.reachable(),
                                at.dataOwner(),
                                at.runningSince(),
                                at.data(),
                                at.exitCause(),
                                at.probe(),
                                signs));
    }

    /// Makes a host's disk read-only, as ext4 does after an error.
    public WatchedCluster readOnly(int number) {
        return withDiagnostics(
                number,
                new Diagnostics(OptionalLong.empty(), "", List.of(), OptionalLong.empty(), true));
    }

    public WatchedCluster withCondition(int member, MemberCondition.Kind kind, Duration lasting) {
        var conditions = new HashMap<>(remediation.conditions());
        conditions.put(new MemberId(member), new MemberCondition(kind, lasting));
        return withRemediation(
                new RemediationState(
                        conditions,
                        remediation.restarts(),
                        remediation.stopped(),
                        remediation.voters(),
                        remediation.replacements(),
                        remediation.additions(),
                        remediation.suspensions(),
                        remediation.appliedMembers()));
    }

    /// Sets the times at which the daemon restarted a host's member.
    public WatchedCluster restarted(String host, Instant... at) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        Map.of(host, List.of(at)),
                        remediation.stopped(),
                        remediation.voters(),
                        remediation.replacements(),
                        remediation.additions(),
                        remediation.suspensions(),
                        remediation.appliedMembers()));
    }

    /// Sets the times at which the daemon removed voters.
    public WatchedCluster replaced(Instant... at) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        remediation.restarts(),
                        remediation.stopped(),
                        remediation.voters(),
                        List.of(at),
                        remediation.additions(),
                        remediation.suspensions(),
                        remediation.appliedMembers()));
    }

    /// Sets the times at which the daemon added learners that were never promoted.
    public WatchedCluster joined(Instant... at) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        remediation.restarts(),
                        remediation.stopped(),
                        remediation.voters(),
                        remediation.replacements(),
                        List.of(at),
                        remediation.suspensions(),
                        remediation.appliedMembers()));
    }

    /// Marks members as stopped by an operator.
    public WatchedCluster stopped(String... members) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        remediation.restarts(),
                        Set.of(members),
                        remediation.voters(),
                        remediation.replacements(),
                        remediation.additions(),
                        remediation.suspensions(),
                        remediation.appliedMembers()));
    }

    /// Sets the last applied number of voters.
    public WatchedCluster applied(int members) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        remediation.restarts(),
                        remediation.stopped(),
                        remediation.voters(),
                        remediation.replacements(),
                        remediation.additions(),
                        remediation.suspensions(),
                        Optional.of(members)));
    }

    WatchedCluster paused(String reason, String user) {
        return withSuspensions(
                new Suspensions(Optional.of(new Pause(reason, user, NOW)), Map.of()));
    }

    /// Puts a member into maintenance.
    WatchedCluster maintained(int member, Instant until) {
        var order = new Maintenance("c-" + member, "ann", NOW.minusSeconds(9), until);
        return withSuspensions(new Suspensions(Optional.empty(), Map.of("h" + member, order)));
    }

    private WatchedCluster withSuspensions(Suspensions suspensions) {
        return withRemediation(
                new RemediationState(
                        remediation.conditions(),
                        remediation.restarts(),
                        remediation.stopped(),
                        remediation.voters(),
                        remediation.replacements(),
                        remediation.additions(),
                        suspensions,
                        remediation.appliedMembers()));
    }

    public Decision repair() {
        return repair(NOW);
    }

    /// Returns the decision for an operator's command.
    public Decision decide(Intent intent) {
        return new Planner().decide(spec, view, shape.history(intent), NOW);
    }

    /// @param since the last time at which the cluster was healthy
    public Decision repair(Instant since) {
        return new Planner().decide(spec, view, repairHistory(since), NOW);
    }

    public PlanPreview preview() {
        return PlanPreview.of(spec, view, repairHistory(NOW), NOW);
    }

    /// Returns all outstanding refusals and waits.
    public List<Decision> outstanding() {
        return new Planner()
                .plan(spec, view, repairHistory(NOW), NOW)
                .outstanding()
                .orElse(List.of());
    }

    private ClusterHistory repairHistory(Instant since) {
        var known = shape.history(new Intent.Repair());
        var open = new OpenOperation("", new Intent.Repair(), since, since, Map.of());
        return new ClusterHistory(
                Optional.of(open),
                known.joins(),
                appliedIndexes,
                known.namesUsed(),
                known.incarnation(),
                remediation);
    }

    /// Returns the next step.
    public PlanStep step() {
        return Decisions.first(repair());
    }

    /// Returns the refusal and asserts that its remedy contains a command.
    public Refuse refusal() {
        var decision = repair();
        assertThat(decision).isInstanceOf(Refuse.class);
        assertThat(((Refuse) decision).remedy().text()).contains("quorate ");
        return (Refuse) decision;
    }

    /// Returns the wait and asserts that it is idle.
    public Wait idle() {
        var decision = repair();
        assertThat(decision)
                .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.idle()).isTrue());
        return (Wait) decision;
    }
}
