package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

class ProbeTimeoutTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final List<Placement> THREE =
            List.of(
                    new Placement("h1", "c-1"),
                    new Placement("h2", "c-2"),
                    new Placement("h3", "c-3"));

    private static ClusterView running(int members) {
        return new ClusterView(
                NOW,
                Optional.empty(),
                IntStream.rangeClosed(1, 4).mapToObj(i -> host(i, i <= members)).toList());
    }

    private static HostView host(int i, boolean runs) {
        return new HostView(
                new HostSpec("h" + i, "10.0.0." + i, "", true, 2379, 2380, Path.of("/data/" + i)),
                true,
                Optional.empty(),
                runs ? Optional.of(NOW) : Optional.empty(),
                Data.NONE,
                Optional.empty(),
                new NoResponse("no quorum yet"));
    }

    @Test
    void usesShortTimeoutWhileInitialMembersStart() {
        var probeTimeout = new ProbeTimeout(new Intent.Create(new Incarnation("run-1"), THREE));

        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.BOOTSTRAP);
        probeTimeout.observe(running(2));
        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.BOOTSTRAP);
        probeTimeout.observe(running(3));
        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.NORMAL);
    }

    @Test
    void returnsToShortTimeoutWhenInitialMemberExits() {
        var probeTimeout = new ProbeTimeout(new Intent.Restore(new Incarnation("run-1"), THREE));

        probeTimeout.observe(running(3));
        probeTimeout.observe(running(2));

        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.BOOTSTRAP);
    }

    @Test
    void usesNormalTimeoutForExistingCluster() {
        var probeTimeout = new ProbeTimeout(new Intent.Repair());

        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.NORMAL);
        probeTimeout.observe(running(1));
        assertThat(probeTimeout.deadline()).isEqualTo(ProbeTimeout.NORMAL);
    }
}
