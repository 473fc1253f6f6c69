package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

class ClusterRegistryTest {
    @TempDir Path directory;

    private ManagerState stateDirectory;
    private ManagedSpec spec;

    @BeforeEach
    void setUp() throws IOException {
        stateDirectory = ManagerState.open(directory);
        spec =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 1, EtcdVersion.DEFAULT, directory.resolve("data"));
    }

    @Test
    void newClusterUsesDefaultBackupStore() throws Exception {
        assertThat(prepare().backup().store()).isEmpty();
    }

    @Test
    void newClusterAvoidsBackupsOfEarlierClusterWithSameName() throws Exception {
        prepare();
        Files.createDirectories(stateDirectory.store().resolve("c"));
        destroy();

        assertThat(prepare().backup().store())
                .contains(new StoreAddress.Directory(directory.resolve("store-2")));
    }

    @Test
    void specWithoutStoreKeepsAssignedStore() throws Exception {
        prepare();
        Files.createDirectories(stateDirectory.store().resolve("c"));
        destroy();
        var given = prepare();

        assertThat(clusters().keepingAssignedStore(spec, given)).isEqualTo(given);
        assertThat(clusters().keepingAssignedStore(spec, spec)).isEqualTo(spec);
    }

    /// Existing clients must trust the restored cluster.
    @Test
    void reusesCasOfDestroyedClusterWithSameName() throws Exception {
        prepare();
        var own = stateDirectory.cluster("c").orElseThrow().pki();
        var authority = ClusterPki.open(own).peerCaCertificate();
        destroy();

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        clusters().prepare(spec, "", Optional.of(directory.resolve("nowhere"))));
        assertThat(stateDirectory.cluster("c")).as("nothing was changed").isPresent();
        try (var next = clusters().prepare(spec, "", Optional.of(own))) {
            assertThat(next.pki().peerCaCertificate()).isEqualTo(authority);
        }
    }

    /// A restore that ran out of space is retried, this time with `--ca-dir`.
    @Test
    void refusesCasThatDifferFromRegisteredOnes() throws Exception {
        prepare();
        var others = directory.resolve("others");
        var validity = new ClusterPki.Validity(spec.tls().caValidity(), spec.tls().leafValidity());
        ClusterPki.create(others, "old", validity, Instant.now());
        var wanted = spec.withFlags(Map.of());

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> clusters().prepare(wanted, "", Optional.of(others)))
                .satisfies(refused ->
                        assertThat(refused.remedy().text())
                                .endsWith("quorate cluster destroy -c c"));
        try (var cluster = clusters().open("c")) {
            assertThat(cluster.spec()).isEqualTo(spec);
        }

        var own = stateDirectory.cluster("c").orElseThrow().pki();
        try (var cluster = clusters().prepare(wanted, "", Optional.of(own))) {
            assertThat(cluster.spec()).isEqualTo(wanted);
        }
    }

    /// Ports are chosen before the confirmation prompt, which may take a long time.
    @Test
    void refusesNewHostWhosePortsWereTakenMeanwhile() throws Exception {
        prepare();
        var chosen = choosingTheSame();
        var wanted = chosen.withMoreLocalHosts(spec, 1, directory.resolve("data"));
        var other = chosen.create("other", 1, EtcdVersion.DEFAULT, directory.resolve("other"));

        try (var cluster = clusters().open("c")) {
            clusters().prepare(other, "", Optional.empty()).close();
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() -> clusters().change(cluster, wanted, SettingsConfirmation.NONE))
                    .withMessageContaining(
                            "host local-2: one of its ports is used by cluster other");
            assertThat(cluster.spec()).isEqualTo(spec);

            clusters().change(cluster, spec.withFlags(Map.of()), SettingsConfirmation.NONE);
            assertThat(cluster.spec()).isEqualTo(spec.withFlags(Map.of()));
        }
    }

    @Test
    void unreadableSpecOfAnotherClusterDoesNotBlockAddingHost() throws Exception {
        prepare();
        var chosen = choosingTheSame();
        var wanted = chosen.withMoreLocalHosts(spec, 1, directory.resolve("data"));
        var other = chosen.create("other", 1, EtcdVersion.DEFAULT, directory.resolve("other"));
        clusters().prepare(other, "", Optional.empty()).close();
        var file = stateDirectory.cluster("other").orElseThrow().specFile();
        Files.writeString(file, "half of a line");

        try (var cluster = clusters().open("c")) {
            clusters().change(cluster, wanted, SettingsConfirmation.NONE);

            assertThat(cluster.spec().hosts()).hasSize(2);
        }
        assertThatExceptionOfType(OperatorException.class)
                .as("choosing free ports requires all specs")
                .isThrownBy(() -> clusters().specs())
                .withMessageContaining("the ports of cluster other")
                .satisfies(unknown ->
                        assertThat(unknown.remedy().text()).contains("fix " + file, "-f FILE"));
        assertThat(clusters().readableSpecs())
                .as("drills are short-lived")
                .extracting(ClusterSpec::name)
                .containsExactly("c");
    }

    @Test
    void drillReservesItsPorts() throws Exception {
        prepare();
        var drill = choosingTheSame().create("c", 1, EtcdVersion.DEFAULT, directory.resolve("d"));
        var place =
                ManagerState.open(
                        DurableFiles.directory(stateDirectory.drills().resolve("c/drill")));
        new ClusterRegistry(place, ClusterConnector.system(InstantSource.system()), new Random(1))
                .prepare(drill, "", Optional.empty())
                .close();

        assertThat(clusters().specs())
                .extracting(ClusterSpec::hosts)
                .containsExactly(spec.hosts(), drill.hosts());
        assertThat(clusters().readableSpecs())
                .extracting(ClusterSpec::hosts)
                .containsExactly(spec.hosts(), drill.hosts());
    }

    private LocalClusterSpec choosingTheSame() {
        return new LocalClusterSpec(
                (_, _) -> List.of(new PortPair(20_001, 20_002)),
                LocalClusterSpec.portsOf(List.of(spec)));
    }

    private ClusterRegistry clusters() {
        return new ClusterRegistry(
                stateDirectory, ClusterConnector.system(InstantSource.system()), new Random(1));
    }

    private ManagedSpec prepare() throws IOException {
        try (var cluster = clusters().prepare(spec, "", Optional.empty())) {
            return cluster.spec();
        }
    }

    private void destroy() throws IOException {
        var cluster = stateDirectory.cluster("c").orElseThrow();
        cluster.write(cluster.record().in(State.DESTROYED));
    }
}
