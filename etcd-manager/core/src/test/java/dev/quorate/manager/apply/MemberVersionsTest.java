package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests which etcd version a member is started with.
class MemberVersionsTest {
    private static final EtcdVersion OLD = EtcdVersion.parse("3.6.18");
    private static final EtcdVersion NEW = EtcdVersion.parse("3.7.5");
    private static final Shape SHAPE =
            Shape.of(Shape.Condition.HEALTHY, Shape.Condition.DEAD).on("3.5.37");
    private static final MemberVersions MIXED = new MemberVersions(Map.of("c-1", NEW, "c-2", OLD));

    @Test
    void keepsEachMembersVersionAndGivesNewMemberTheHighest() {
        assertThat(MIXED.toStart("c-2", SHAPE.spec(3), withStorage("3.6.0"))).isEqualTo(OLD);
        assertThat(MIXED.toStart("c-3", SHAPE.spec(3), withStorage("3.6.0"))).isEqualTo(NEW);
    }

    @Test
    void followsRunningMembersIfJournalIsOlderThanTheUpgrade() {
        var stale = new MemberVersions(Map.of("c-1", OLD, "c-2", OLD));

        assertThat(stale.toStart("c-2", SHAPE.spec(3), withStorage("3.7.0"))).isEqualTo(NEW);
    }

    private static ClusterView withStorage(String storage) {
        var view = SHAPE.view();
        var status =
                new Answered(
                        Shape.id(1),
                        Shape.CLUSTER,
                        Optional.empty(),
                        false,
                        7,
                        1,
                        1,
                        1,
                        NEW.toString(),
                        storage,
                        1,
                        1,
                        true,
                        true,
                        List.of(),
                        List.of());
        return new ClusterView(
                view.at(),
                view.membership(),
                List.of(view.hosts().getFirst().withProbe(status), view.hosts().getLast()));
    }
}
