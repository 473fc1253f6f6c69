package dev.quorate.manager.control;

import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;

/// Registers a single-member cluster in a state directory without starting it.
public final class RegisteredCluster {
    private RegisteredCluster() {}

    /// Returns the active cluster, which the caller closes.
    public static ManagedCluster create(Path stateRoot, String name, InstantSource clock)
            throws IOException {
        var registry =
                new ClusterRegistry(
                        ManagerState.open(stateRoot),
                        ClusterConnector.system(clock),
                        new SecureRandom());
        ManagedSpec spec =
                new LocalClusterSpec(TestPorts.of(stateRoot), Set.of())
                        .create(name, 1, EtcdVersion.DEFAULT, stateRoot.resolve("data"));
        ManagedCluster cluster = registry.prepare(spec, "", Optional.empty());
        cluster.state().write(cluster.record().in(ClusterRecord.State.ACTIVE));
        return cluster;
    }
}
