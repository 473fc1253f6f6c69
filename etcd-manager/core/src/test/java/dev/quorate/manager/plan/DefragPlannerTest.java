package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Shape.Condition.BEHIND;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent.Defragment;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

class DefragPlannerTest {
    private static final Shape THREE = Shape.of(HEALTHY, HEALTHY, HEALTHY);
    private static final List<String> FULL = List.of("memberID:1 alarm:NOSPACE ");

    /// Previews a cluster whose members have 100 MiB each, with the given MiB unused. The first
    /// member leads.
    private static PlanPreview preview(Defragment intent, List<String> alarms, int... unused) {
        return preview(THREE.spec(3), intent, alarms, unused);
    }

    private static PlanPreview preview(
            ManagedSpec spec, Defragment intent, List<String> alarms, int... unused) {
        var view = THREE.view();
        var hosts =
                view.hosts().stream()
                        .map(host -> {
                            var was = host.answered().orElseThrow();
                            return host.withProbe(
                                    new Answered(
                                            was.member(),
                                            was.clusterId(),
                                            was.leader(),
                                            false,
                                            was.raftTerm(),
                                            was.raftIndex(),
                                            was.appliedIndex(),
                                            was.revision(),
                                            was.version(),
                                            "",
                                            100L << 20,
                                            (100L - unused[(int) was.member().value() - 1]) << 20,
                                            true,
                                            true,
                                            List.of(),
                                            alarms));
                        })
                        .toList();
        return PlanPreview.of(
                spec,
                new ClusterView(view.at(), view.membership(), hosts),
                THREE.history(intent),
                Shape.NOW);
    }

    private static List<String> steps(PlanPreview preview) {
        assertThat(preview.end()).isInstanceOf(Converged.class);
        return preview.steps().stream().map(next -> next.step().summary()).toList();
    }

    private static ErrorCode refusal(PlanPreview preview) {
        assertThat(preview.steps()).isEmpty();
        return ((Refuse) preview.end()).code();
    }

    @Test
    void compactsThenDefragmentsFollowersFirstThenDisarms() {
        assertThat(steps(preview(new Defragment(0, 800, true), FULL, 0, 0, 0)))
                .containsExactly(
                        "compact the history to revision 800",
                        "defragment c-2",
                        "defragment c-3",
                        "transfer leadership to c-2",
                        "defragment c-1",
                        "disarm the NOSPACE alarm");
    }

    @Test
    void skipsMembersBelowThreshold() {
        assertThat(steps(preview(new Defragment(30, 0, false), List.of(), 29, 0, 30)))
                .containsExactly("defragment c-3");
    }

    @Test
    void skipsTinyDatabasesWhateverTheirUnusedShare() {
        assertThat(steps(THREE.preview(new Defragment(10, 0, false), 3))).isEmpty();
    }

    @Test
    void leavesAlarmUnlessAskedToDisarm() {
        assertThat(steps(preview(new Defragment(30, 0, false), FULL, 0, 50, 0)))
                .containsExactly("defragment c-2");
    }

    @Test
    void leavesAlarmIfDatabaseIsStillAtQuota() {
        var intent = new Defragment(30, 0, true);
        var spec = THREE.spec(3);
        var small =
                new ManagedSpec(
                        spec.name(),
                        spec.version(),
                        3,
                        spec.hosts(),
                        new ClusterSpec.EtcdSettings(101L << 20, Map.of()),
                        spec.tls(),
                        List.of(),
                        spec.replacement(),
                        spec.policies());
        assertThat(refusal(preview(small, intent, FULL, 0, 0, 0))).isEqualTo(ErrorCode.NOSPACE);
        assertThat(steps(preview(spec, intent, FULL, 0, 0, 0)))
                .containsExactly("disarm the NOSPACE alarm");
    }

    @Test
    void refusesUnlessEveryVoterIsHealthy() {
        for (var third : List.of(DEAD, BEHIND)) {
            assertThat(
                            refusal(
                                    Shape.of(HEALTHY, HEALTHY, third)
                                            .preview(new Defragment(0, 800, true), 3)))
                    .isEqualTo(ErrorCode.VOTERS_DOWN);
        }
    }

    @Test
    void refusesDuringCorruptAlarm() {
        assertThat(
                        refusal(
                                preview(
                                        new Defragment(0, 800, true),
                                        List.of("memberID:2 alarm:CORRUPT "),
                                        0,
                                        0,
                                        0)))
                .isEqualTo(ErrorCode.CORRUPT);
    }

    @Test
    void refusesVersionsThatCorruptDataDuringDefragmentation() {
        assertThat(refusal(THREE.on("3.5.5").preview(new Defragment(0, 0, false), 3)))
                .isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
        assertThat(steps(THREE.on("3.5.6").preview(new Defragment(0, 0, false), 3))).isNotEmpty();
    }
}
