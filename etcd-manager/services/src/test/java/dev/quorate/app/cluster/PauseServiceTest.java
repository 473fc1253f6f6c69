package dev.quorate.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class PauseServiceTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

    @Test
    void maintenanceFollowsItsMemberWhenHostsAreRenamed() {
        var swapped =
                new ClusterView(
                        NOW,
                        Optional.empty(),
                        List.of(hostWith("h1", "c-2"), hostWith("h2", "c-1")));
        var first = new Maintenance("c-1", "ann", NOW, NOW.plusSeconds(60));
        var second = new Maintenance("c-2", "bob", NOW, NOW.plusSeconds(60));

        assertThat(byCurrentHost(swapped, Map.of("h1", first))).isEqualTo(Map.of("h2", first));
        assertThat(byCurrentHost(swapped, Map.of("h1", first, "h2", second)))
                .isEqualTo(Map.of("h1", second, "h2", first));
        assertThat(byCurrentHost(swapped, Map.of("h2", first))).isEqualTo(Map.of("h2", first));
    }

    private static Map<String, Maintenance> byCurrentHost(
            ClusterView view, Map<String, Maintenance> stored) {
        return PauseService.byCurrentHost(stored, view);
    }

    private static HostView hostWith(String host, String member) {
        var dataOwner =
                new DataOwner(
                        true,
                        "us",
                        new Incarnation("run-1"),
                        member,
                        Optional.empty(),
                        Stage.JOINED);
        return new HostView(
                new HostSpec(host, "10.0.0.1", "", true, 2379, 2380, Path.of("/data")),
                true,
                Optional.of(dataOwner),
                Optional.empty(),
                Data.PRESENT,
                Optional.empty(),
                new NoResponse("no response"));
    }
}
