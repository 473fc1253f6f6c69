package dev.quorate.manager.plan.model;

import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.LEARNER;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.spec.HostSpec;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Tests that automatic repair respects pauses, maintenance windows and stopped members.
class SuspensionsTest {
    private static final Instant NOW = WatchedCluster.NOW;
    private static final Duration LONG = Duration.ofSeconds(99);

    @Test
    void doesNothingWhilePaused() {
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY).paused("night shift", "ann").refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.PAUSED);
        assertThat(refusal.problem()).contains("ann", "night shift");
    }

    @Test
    void skipsMemberUntilMaintenanceEnds() {
        for (var condition : List.of(DEAD, WIPED)) {
            var cluster =
                    WatchedCluster.of(HEALTHY, condition, HEALTHY)
                            .withCondition(2, Kind.DATA_LOST, LONG);

            cluster.maintained(2, NOW.plusSeconds(9)).idle();
            cluster.maintained(2, NOW).step();
        }
    }

    @Test
    void doesNotReplaceMembersWhileLearnerIsInMaintenance() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, WIPED, LEARNER);
        var cluster =
                WatchedCluster.of(shape)
                        .withSpec(shape.spec(5))
                        .withCondition(5, Kind.DATA_LOST, LONG)
                        .maintained(6, NOW.plusSeconds(9));

        assertThat(cluster.idle().reason()).contains("c-6 is in maintenance");
    }

    @Test
    void doesNotRestartMemberStoppedByOperator() {
        for (var shape : List.of(Shape.of(HEALTHY, DEAD, HEALTHY), Shape.of(DEAD, DEAD, DEAD))) {
            var cluster = WatchedCluster.of(shape).stopped("c-1", "c-2", "c-3");

            assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.STOPPED);
        }
    }

    /// Two host names were swapped in the spec.
    @Test
    void suspensionFollowsMemberWhenHostIsRenamed() {
        for (var condition : List.of(DEAD, UNKNOWN)) {
            var cluster =
                    WatchedCluster.of(HEALTHY, condition, HEALTHY)
                            .host(1, at -> called("h2", at))
                            .host(2, at -> called("h1", at));

            assertThat(cluster.stopped("c-2").refusal().code()).isEqualTo(ErrorCode.STOPPED);
            assertThat(cluster.maintained(2, NOW.plusSeconds(9)).idle().reason())
                    .contains("c-2 is in maintenance");
        }
    }

    private static HostView called(String name, HostView at) {
        var host = at.spec();
        return new HostView(
                new HostSpec(
                        name,
                        host.address(),
                        host.zone(),
                        host.local(),
                        host.clientPort(),
                        host.peerPort(),
                        host.localDataDir()),
                at.reachable(),
                at.dataOwner(),
                at.runningSince(),
                at.data(),
                at.exitCause(),
                at.probe());
    }

    @Test
    void suggestsReplacementWhenStoppedMemberHasLostItsData() {
        for (var condition : List.of(WIPED, UNKNOWN)) {
            var refusal = WatchedCluster.of(HEALTHY, condition, HEALTHY).stopped("c-2").refusal();

            assertThat(refusal.code()).isEqualTo(ErrorCode.STOPPED);
            assertThat(refusal.remedy().text()).contains("quorate member replace c-2 -c ");
        }
    }

    @Test
    void suggestsStartWhenStoppedMembersCostQuorum() {
        var refusal = WatchedCluster.of(HEALTHY, DEAD, WIPED).stopped("c-2").refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.STOPPED);
        assertThat(refusal.remedy().text()).startsWith("quorate member start c-2 -c ");
    }
}
