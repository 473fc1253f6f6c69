package dev.quorate.app;

import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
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

    public AppContext app() {
        return new AppContext(variables(), InstantSource.system(), stateRoot.getFileSystem());
    }

    /// Registers a single-member cluster without starting it.
    public void register(String name) throws IOException {
        register(name, InstantSource.system());
    }

    public void register(String name, InstantSource clock) throws IOException {
        var app = new AppContext(variables(), clock, stateRoot.getFileSystem());
        var spec =
                new LocalClusterSpec(TestPorts.of(stateRoot), Set.of())
                        .create(name, 1, EtcdVersion.DEFAULT, stateRoot.resolve("data"));
        try (var cluster = app.clusters().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
        }
    }
}
