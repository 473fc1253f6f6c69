package dev.quorate.manager.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.Shape.Condition;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests that members from before an in-place restore are removed, and never started.
class FencingTest {
    static Stream<Intent> intents() {
        return Stream.of(
                new Intent.Reconcile(), new Intent.Repair(), new Intent.Destroy(List.of()));
    }

    @ParameterizedTest
    @MethodSource("intents")
    void stopsAllOldMembersBeforeQuarantiningAny(Intent intent) {
        var shape = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.HEALTHY);
        var view =
                new ClusterView(
                        Shape.NOW,
                        Optional.empty(),
                        List.of(old(1, false), old(2, true), Shape.vacant(3)));
        var open = new OpenOperation("op-1", intent, Shape.NOW, Shape.NOW, Map.of());

        var preview =
                PlanPreview.of(
                        shape.spec(3),
                        view,
                        new ClusterHistory(
                                Optional.of(open), List.of(), Map.of(), 0, new Incarnation("new")),
                        Shape.NOW);

        assertThat(preview.steps())
                .map(next -> next.step().summary())
                .containsExactly(
                        "stop c-2 on h2",
                        "quarantine the data of c-1 on h1",
                        "quarantine the data of c-2 on h2");
    }

    private static HostView old(int number, boolean running) {
        var owner =
                new DataOwner(
                        true,
                        "",
                        new Incarnation("old"),
                        "c-" + number,
                        Optional.empty(),
                        DataOwner.Stage.JOINED);
        return new HostView(
                Shape.host(number),
                true,
                Optional.of(owner.asSuperseded()),
                Optional.of(Shape.NOW).filter(_ -> running),
                HostView.Data.PRESENT,
                Optional.empty(),
                new NoResponse("superseded"));
    }
}
