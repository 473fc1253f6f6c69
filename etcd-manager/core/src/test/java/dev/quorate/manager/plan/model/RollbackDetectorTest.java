package dev.quorate.manager.plan.model;

import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Tests that a member whose data was rolled back never votes again.
class RollbackDetectorTest {
    private static final MemberId SECOND = new MemberId(2);

    /// Returns diagnostics for a log that ends at the given index.
    static Diagnostics logEnd(long index) {
        return new Diagnostics(OptionalLong.of(index), "", List.of());
    }

    @Test
    void replacesRolledBackMemberInsteadOfStartingIt() {
        var cluster = WatchedCluster.of(HEALTHY, DEAD, HEALTHY).withDiagnostics(2, logEnd(40));
        var rolledBack = cluster.withAppliedIndexes(Map.of(SECOND, 41L));

        assertThat(
                        rolledBack
                                .withCondition(2, Kind.DATA_LOST, Duration.ofSeconds(9))
                                .idle()
                                .reason())
                .contains("rolled back", "ends at index 40", "had applied index 41");
        assertThat(rolledBack.withCondition(2, Kind.DATA_LOST, Duration.ofSeconds(10)).step())
                .isEqualTo(new RemoveMember(SECOND, "c-2"));
        assertThat(cluster.withAppliedIndexes(Map.of(SECOND, 40L)).step())
                .isInstanceOf(StartMember.class);
    }

    @Test
    void doesNotStartRolledBackMemberToRegainQuorum() {
        var cluster =
                WatchedCluster.of(DEAD, DEAD, DEAD)
                        .withDiagnostics(1, logEnd(40))
                        .withDiagnostics(2, logEnd(90))
                        .withAppliedIndexes(Map.of(new MemberId(1), 80L, SECOND, 90L));

        assertThat(cluster.step())
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h2"));
    }

    @Test
    void stopsRunningRolledBackMemberIfQuorumAllows() {
        var cluster =
                WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY)
                        .withCondition(2, Kind.ROLLED_BACK, Duration.ZERO);

        assertThat(cluster.step()).isEqualTo(new StopMember("h2", "c-2"));
    }

    @Test
    void takesNoActionWhenQuorumDependsOnRolledBackMember() {
        var refusal =
                WatchedCluster.of(HEALTHY, HEALTHY, WIPED)
                        .withCondition(2, Kind.ROLLED_BACK, Duration.ZERO)
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.ROLLED_BACK);
        assertThat(refusal.problem()).contains("c-2", "must not run", "1/3 healthy");
    }

    @Test
    void replacesRolledBackMemberOnceStopped() {
        var cluster =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .withCondition(2, Kind.ROLLED_BACK, Duration.ofSeconds(10));

        assertThat(cluster.step()).isInstanceOf(RemoveMember.class);
    }
}
