package dev.quorate.manager.simulation;

import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The initial state and fault schedule of a run.
///
/// @param bootstrapped whether the cluster exists at the start
/// @param daemons how many daemons share the state directory
/// @param dbBytes the database size that a new member must fetch
/// @param entriesPerWriteMax the most log entries that one client write represents
/// @param transientOnly whether all faults are transient, so that no member may be replaced
/// @param faultPhase the duration of the fault phase
record Scenario(
        long seed,
        ManagedSpec spec,
        boolean bootstrapped,
        int daemons,
        long dbBytes,
        int entriesPerWriteMax,
        Duration writeEvery,
        boolean transientOnly,
        Duration faultPhase,
        List<Fault> schedule) {
    static final String NAME = "c";
    static final Incarnation INCARNATION = new Incarnation("c-0123456789abcdef");

    private static final Map<String, ManagedSpec> SPECS = new ConcurrentHashMap<>();

    Scenario {
        schedule = List.copyOf(schedule);
    }

    /// Creates a scenario with three members, short grace periods and a hand-written fault
    /// schedule.
    static Scenario scripted(
            boolean bootstrapped,
            int spares,
            Duration writeEvery,
            Duration faultPhase,
            List<Fault> schedule) {
        var replacement =
                new ReplacementSettings(true, Duration.ofSeconds(1), Duration.ofMinutes(5), 4);
        return new Scenario(
                1,
                spec("3.6.18", 3, spares, replacement),
                bootstrapped,
                1,
                20_000,
                1,
                writeEvery,
                false,
                faultPhase,
                schedule);
    }

    Scenario with(List<Fault> other) {
        return new Scenario(
                seed,
                spec,
                bootstrapped,
                daemons,
                dbBytes,
                entriesPerWriteMax,
                writeEvery,
                transientOnly,
                faultPhase,
                other);
    }

    ClusterRecord record(Instant now) {
        return new ClusterRecord(
                ClusterRecord.FORMAT,
                NAME,
                "uid-1",
                INCARNATION,
                now,
                bootstrapped ? ClusterRecord.State.ACTIVE : ClusterRecord.State.BOOTSTRAPPING,
                "");
    }

    /// @param spares the number of spare hosts
    static ManagedSpec spec(
            String version, int members, int spares, ReplacementSettings replacement) {
        var text = new StringBuilder();
        text.append("apiVersion: quorate.dev/v1\nkind: EtcdCluster\nmetadata:\n  name: ")
                .append(NAME)
                .append("\nspec:\n  version: ")
                .append(version)
                .append("\n  members: ")
                .append(members)
                .append("\n  hosts:\n");
        for (var i = 1; i <= members + spares; i++) {
            text.append(
                    "    - {name: h%d, local: true, clientPort: %d, peerPort: %d, dataDir: /var/lib/sim/h%d}\n"
                            .formatted(i, 20_000 + 2 * i, 20_001 + 2 * i, i));
        }
        return with(SPECS.computeIfAbsent(text.toString(), Scenario::read), replacement);
    }

    static ManagedSpec with(ManagedSpec read, ReplacementSettings replacement) {
        return new ManagedSpec(
                read.name(),
                read.version(),
                read.members(),
                read.hosts(),
                read.etcd(),
                read.tls(),
                List.of(),
                replacement,
                read.policies());
    }

    private static ManagedSpec read(String text) {
        try {
            var file = Files.createTempFile("simulation", ".yaml");
            try {
                Files.writeString(file, text);
                return (ManagedSpec)
                        new SpecReader(Path.of("/var/lib/sim/store")).readStored(file).orThrow();
            } finally {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
