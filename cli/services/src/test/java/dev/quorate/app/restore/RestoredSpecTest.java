package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.TestState;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.drill.DrillServiceTest;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests which settings a restored cluster inherits from its source.
class RestoredSpecTest {
    private static final String RECIPIENT =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
    private static final String MANAGED =
            """
              members: 1
              hosts: [{name: h1, address: 192.0.2.1}]
              etcd: {quota: 2GiB, flags: {snapshot-count: 5000, auto-compaction-retention: 1h}}
              tls: {leafValidity: 30d, extraNames: [etcd.example.com]}
              hooks: {endpointsChanged: [/bin/true]}
              replacement: {automatic: false}
            """;

    @TempDir Path directory;
    private Services services;
    private Path store;

    @BeforeEach
    void createStore() throws Exception {
        services = new TestState(directory.resolve("home")).services();
        store = Files.createDirectory(directory.resolve("store"));
    }

    private ClusterSpec source(String members) {
        var text =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                %s
                  backup:
                    store: file://%s
                    encryption: {recipients: [%3$s]}
                    escrow: {recipients: [%3$s]}
                    retention: {keep: 20, window: 60d}
                  objectives: {rpo: 30s}
                  drills: {cron: "0 3 * * *"}
                  maintenance: {defrag: {cron: "30 3 * * *", threshold: 40%%}}
                """
                        .formatted(members, store, RECIPIENT);
        return new SpecReader(directory).read("prod.yaml", text, SpecOrigin.USER).orThrow();
    }

    private ManagedSpec local(String name, ClusterSpec source, boolean keepHistory)
            throws Exception {
        var cluster = new RestoreRequest.NewCluster(name, 1, Optional.empty(), Optional.empty());
        return new RestoredSpec(
                        services.clusters(),
                        services.specs(),
                        services.ports().installer(),
                        services.localHosts(),
                        cluster,
                        plan(keepHistory),
                        ProgressListener.NONE)
                .inheriting(source);
    }

    @Test
    void inheritsEverythingButHostsHookAndExtraNames() throws Exception {
        var source = source(MANAGED);

        assertThat(SpecDiff.between(source, local("again", source, false)))
                .extracting(SpecDiff.Change::field)
                .containsExactlyInAnyOrder(
                        "hosts[h1]", "hosts[local-1]", "tls.extraNames", "hooks.endpointsChanged");
    }

    @Test
    void keptHistoryIsNotCompacted() throws Exception {
        assertThat(local("again", source(MANAGED), true).etcd().flags())
                .containsOnlyKeys("snapshot-count");
    }

    @Test
    void inheritsProtectionOfExternalCluster() throws Exception {
        var source = source("  external: {endpoints: ['http://192.0.2.1:2379']}");

        var spec = local("again", source, false);

        assertThat(spec.mode()).isEqualTo("managed");
        assertThat(spec.backup()).isEqualTo(source.backup());
        assertThat(spec.objectives()).isEqualTo(source.objectives());
        assertThat(spec.drills()).isEqualTo(source.drills());
        assertThat(spec.etcd().flags()).containsKey("auto-compaction-mode");
    }

    @Test
    void refusesNameWhoseBackupsWouldBeRejected() throws Exception {
        recordOwner(SigningKey.create());

        ManagedSpec spec = local("prod", source(MANAGED), false);
        var backups =
                new RestoredBackups(
                        services.clusters(), Stores::open, plan(false), ProgressListener.NONE);

        assertThatThrownBy(() -> backups.withUsableStore(spec))
                .hasMessageContaining("could not take backups: file://" + store + "/prod has the");
    }

    /// Anyone who can write to the store can sign a `cluster.json` with another key.
    @Test
    void readsSpecFromStoreOnlyIfTheTrustedKeySignedIt() throws Exception {
        var key = SigningKey.create();
        recordOwner(key);

        try (var scope =
                services.repositories()
                        .openForReading(
                                "prod", StoreChoice.of(new StoreAddress.Directory(store)))) {
            assertThat(scope.spec()).isEmpty();
            assertThat(scope.trusting(List.of(key.verifyingKey().fingerprint())).spec())
                    .contains(source(MANAGED));
        }
    }

    private void recordOwner(SigningKey key) throws Exception {
        try (var opened = Stores.open(new StoreAddress.Directory(store))) {
            BackupRepository.open(opened, "prod")
                    .recordOwner(
                            new ClusterManifest(
                                    "prod",
                                    "uid-1",
                                    DrillServiceTest.BASE.lineage(),
                                    SpecWriter.yaml(source(MANAGED)),
                                    List.of(),
                                    Map.of(),
                                    Instant.EPOCH,
                                    new FencingToken(Claim.FIRST, SettingsVersion.NONE)),
                            key);
        }
    }

    private static RestorePlan plan(boolean keepHistory) {
        var base =
                new Backup(
                        DrillServiceTest.BASE,
                        new SignatureStatus.Unsigned(),
                        false,
                        List.of(),
                        false,
                        true,
                        false);
        var choice =
                new RestorePoint(
                        new RestoreTarget.Latest(),
                        new RestoreChain(base, 100, List.of()),
                        Optional.empty(),
                        new RestorePoint.DataLoss(100, Optional.of(0L), false, List.of()),
                        RestoredUsers.UNCHANGED,
                        List.of(),
                        List.of());
        return new RestorePlan(
                choice,
                new RebuildOptions(RevisionBump.disabled(), keepHistory, EtcdVersion.DEFAULT));
    }
}
