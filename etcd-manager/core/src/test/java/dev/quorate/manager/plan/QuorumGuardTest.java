package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.refusal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decisions;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.Shape.Condition;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests that steps which would lose quorum are refused.
class QuorumGuardTest {
    @Test
    void refusesToStopNeededMemberWhoseDataWasDeleted() {
        var view =
                withoutDataOnDisk(Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.DEAD));

        var decision = new QuorumGuard("c", view).check(new StopMember("h2", "c-2"), "requested");

        assertThat(decision)
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refuse -> assertThat(refuse.code()).isEqualTo(ErrorCode.QUORUM_MARGIN));
    }

    /// Two of five serve linearizable reads, so a third member must be alive that Quorate cannot
    /// reach.
    @Test
    void refusesToStopUnresponsiveMemberThatQuorumMayDependOn() {
        var view =
                silent(
                        Shape.of(
                                Condition.HEALTHY,
                                Condition.HEALTHY,
                                Condition.HEALTHY,
                                Condition.DEAD,
                                Condition.DEAD));

        var decision = new QuorumGuard("c", view).check(new StopMember("h3", "c-3"), "requested");

        assertThat(decision)
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refuse -> assertThat(refuse.code()).isEqualTo(ErrorCode.QUORUM_MARGIN));
    }

    /// This happens during an election or while disks are slow.
    @Test
    void refusesToStopMemberWhileNoMemberServesLinearizableReads() {
        var shape = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.DEAD);
        var view = silent(silent(shape.view(), 0), 1);

        var decision = new QuorumGuard("c", view).check(new StopMember("h2", "c-2"), "requested");

        assertThat(decision)
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refuse -> assertThat(refuse.code()).isEqualTo(ErrorCode.QUORUM_MARGIN));
    }

    /// The new peer URL matches no host, so the member list does not show which voter a stop
    /// affects.
    @Test
    void refusesToStopNeededVoterWhosePeerUrlWasChanged() {
        var view = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.DEAD).view();
        var list = view.membership().orElseThrow();
        var members = new ArrayList<>(list.members());
        var moved = members.get(1);
        members.set(
                1,
                new Membership.Member(
                        moved.id(),
                        moved.name(),
                        List.of("https://10.0.0.9:2380"),
                        moved.clientUrls(),
                        false));
        var changed = new Membership(list.clusterId(), list.raftTerm(), true, members);
        var seen = new ClusterView(view.at(), Optional.of(changed), view.hosts());

        var decision = new QuorumGuard("c", seen).check(new StopMember("h2", "c-2"), "requested");

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_MARGIN);
    }

    /// The original member keeps running on its own host.
    @Test
    void allowsStoppingDuplicateOfAnotherMember() {
        var view = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.DEAD).view();
        var hosts = new ArrayList<HostView>(view.hosts());
        hosts.set(2, hosts.get(2).withProbe(hosts.getFirst().probe()));
        var seen = new ClusterView(view.at(), view.membership(), hosts);
        var stop = new StopMember("h3", "c-3");

        assertThat(Decisions.first(new QuorumGuard("c", seen).check(stop, "duplicate member")))
                .isEqualTo(stop);
    }

    @Test
    void refusesMembershipChangeWithUnconfirmedMemberList() {
        var view = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.HEALTHY).view();
        var list = view.membership().orElseThrow();
        var unconfirmed = new Membership(list.clusterId(), list.raftTerm(), false, list.members());
        var seen = new ClusterView(view.at(), Optional.of(unconfirmed), view.hosts());

        var decision =
                new QuorumGuard("c", seen).check(new RemoveMember(Shape.id(3), "c-3"), "requested");

        assertThat(refusal(decision)).isEqualTo(ErrorCode.STALE_VIEW);
    }

    private static ClusterView silent(Shape shape) {
        return silent(shape.view(), 2);
    }

    private static ClusterView silent(ClusterView view, int index) {
        var hosts = new ArrayList<HostView>(view.hosts());
        var one = hosts.get(index);
        hosts.set(
                index,
                new HostView(
                        one.spec(),
                        true,
                        one.dataOwner(),
                        one.runningSince(),
                        one.data(),
                        one.exitCause(),
                        new ProbeResult.NoResponse("no answer"),
                        one.diagnostics()));
        return new ClusterView(view.at(), view.membership(), hosts);
    }

    private static ClusterView withoutDataOnDisk(Shape shape) {
        var view = shape.view();
        var hosts = new ArrayList<HostView>(view.hosts());
        var second = hosts.get(1);
        hosts.set(
                1,
                new HostView(
                        second.spec(),
                        true,
                        second.dataOwner(),
                        second.runningSince(),
                        Data.NONE,
                        second.exitCause(),
                        second.probe(),
                        second.diagnostics()));
        return new ClusterView(view.at(), view.membership(), hosts);
    }
}
