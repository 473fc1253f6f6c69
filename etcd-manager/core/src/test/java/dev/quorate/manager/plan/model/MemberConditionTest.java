package dev.quorate.manager.plan.model;

import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// Tests how member conditions and their durations are tracked.
class MemberConditionTest {
    private static final MemberId SECOND = new MemberId(2);

    private static Duration seconds(long seconds) {
        return Duration.ofSeconds(seconds);
    }

    @Test
    void countsOnlyObservedTime() {
        var wiped = Shape.of(HEALTHY, WIPED, HEALTHY).view();
        var withoutList = new ClusterView(Shape.NOW, Optional.empty(), wiped.hosts());
        var healthy = Shape.of(HEALTHY, HEALTHY, HEALTHY).view();

        var once = MemberCondition.update(Map.of(), wiped, Map.of(), Duration.ofHours(1));
        var suspended = MemberCondition.update(once, wiped, Map.of(), Duration.ofHours(1));
        var unseen = MemberCondition.update(suspended, withoutList, Map.of(), seconds(2));
        var back = MemberCondition.update(unseen, healthy, Map.of(), seconds(1));

        assertThat(once)
                .containsOnly(Map.entry(SECOND, new MemberCondition(Kind.DATA_LOST, seconds(0))));
        assertThat(suspended.get(SECOND))
                .isEqualTo(new MemberCondition(Kind.DATA_LOST, MemberCondition.GAP_MAX));
        assertThat(unseen).isEqualTo(suspended);
        assertThat(back).isEmpty();
    }

    @Test
    void restartsDurationWhenConditionChanges() {
        var wiped = Shape.of(HEALTHY, WIPED, HEALTHY).view();
        var unseen = Shape.of(HEALTHY, UNKNOWN, HEALTHY).view();
        var lasting = Map.of(SECOND, new MemberCondition(Kind.DATA_LOST, seconds(500)));

        assertThat(MemberCondition.update(lasting, wiped, Map.of(), seconds(1)).get(SECOND))
                .isEqualTo(new MemberCondition(Kind.DATA_LOST, seconds(501)));
        assertThat(MemberCondition.update(lasting, unseen, Map.of(), seconds(1)).get(SECOND))
                .isEqualTo(new MemberCondition(Kind.HOST_INSPECTION_FAILED, seconds(0)));
    }

    @Test
    void keepsRolledBackConditionAfterMemberCatchesUp() {
        var cluster = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY);
        var back = cluster.withDiagnostics(2, RollbackDetectorTest.logEnd(40)).view();

        var first = MemberCondition.update(Map.of(), back, Map.of(SECOND, 41L), seconds(1));
        var caughtUp =
                MemberCondition.update(first, cluster.view(), Map.of(SECOND, 41L), seconds(1));

        assertThat(first)
                .containsOnly(Map.entry(SECOND, new MemberCondition(Kind.ROLLED_BACK, seconds(0))));
        assertThat(caughtUp).containsKey(SECOND);
        assertThat(MemberCondition.update(Map.of(), back, Map.of(SECOND, 40L), seconds(1)))
                .isEmpty();
    }
}
