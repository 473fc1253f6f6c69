package dev.quorate.manager.replace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.Shape.Condition;

import org.junit.jupiter.api.Test;

import java.util.List;

class InPlaceHostsTest {
    @Test
    void memberWhoseHostIsNotInTheSpecNeedsTheOverride() {
        var shape = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.HEALTHY);
        var all = shape.view();
        var view = new ClusterView(Shape.NOW, all.membership(), all.hosts().subList(0, 2));
        var hosts = new InPlaceHosts(shape.spec(3), view);

        assertThatThrownBy(() -> hosts.requireFenceable(false))
                .hasMessageContaining("the host of c-3 (not in the spec)");
        hosts.requireFenceable(true);
        assertThat(
                        String.join(
                                "\n",
                                hosts.notes(hosts.placements(List.of(), List.of()), List.of())))
                .contains("cannot be stopped now: c-3", "until you stop them", "gets 2 of its 3");
    }

    @Test
    void refusesIfNoHostIsUsable() {
        var shape = Shape.of(Condition.UNKNOWN, Condition.UNKNOWN, Condition.UNKNOWN);
        var hosts = new InPlaceHosts(shape.spec(3), shape.view());

        assertThatThrownBy(() -> hosts.placements(List.of(), List.of()))
                .hasMessageContaining("no host of the cluster is reachable and usable");
    }
}
