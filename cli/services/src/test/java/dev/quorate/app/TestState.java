package dev.quorate.app;

import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.rules.StatusRules;
import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// A state directory for a test, with its own etcd cache beside it.
public record TestState(Path stateRoot) {
    public Map<String, String> variables() {
        return Map.of(
                "QUORATE_HOME", stateRoot.toString(),
                "QUORATE_CACHE", stateRoot.resolveSibling("cache").toString(),
                "QUORATE_FIRST_PORT", TestPorts.firstOf(stateRoot),
                "PATH", System.getenv("PATH"));
    }

    public Services services() {
        return services(variables(), InstantSource.system());
    }

    /// Returns the services with the real ports.
    public static Services services(Map<String, String> variables, InstantSource clock) {
        return new Services(variables, Ports.system(variables, clock));
    }

    /// Registers a single-member cluster without starting it.
    public void register(String name) throws IOException {
        register(name, InstantSource.system());
    }

    public void register(String name, InstantSource clock) throws IOException {
        var services = services(variables(), clock);
        var spec =
                new LocalClusterSpec(TestPorts.of(stateRoot), Set.of())
                        .create(name, 1, EtcdVersion.DEFAULT, stateRoot.resolve("data"));
        try (var cluster = services.clusters().registry().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
        }
    }

    /// Returns the conditions of some types that the daemon would find with this spec and view.
    public static List<Condition> conditions(
            Cluster cluster, ClusterSpec spec, ClusterView view, Condition.Type... types)
            throws IOException {
        var probe = new LiveStatus.Probe(view, List.of(), ClusterFacts.Checks.NONE);
        var backups = FactReader.backups(cluster.state(), spec, true, view::at);
        var facts =
                FactReader.inDaemon(cluster.state(), view.at(), probe, backups, Optional.empty());
        return StatusRules.conditions(facts).stream()
                .filter(each -> List.of(types).contains(each.type()))
                .toList();
    }
}
