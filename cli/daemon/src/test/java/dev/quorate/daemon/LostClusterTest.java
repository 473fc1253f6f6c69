package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests the upload of spooled changes of a cluster that is down or destroyed.
@Timeout(60)
class LostClusterTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final InstantSource CLOCK = InstantSource.system();

    @TempDir private Path root;
    private ManagerState stateRoot;
    private Cluster cluster;
    private LocalSegment waiting;

    @BeforeEach
    void archiveThreeChanges() throws Exception {
        stateRoot = ManagerState.open(root.resolve("home"));
        cluster = prepare();
        waiting = archive(LogPosition.start(LINEAGE, 1));
        assertThat(SpoolState.of(cluster.state()).segments()).isEqualTo(1);
    }

    private LocalSegment archive(LogPosition start) throws Exception {
        var spool = Files.createDirectories(spool().resolve(LINEAGE.text()));
        try (var tail = ActiveSegment.open(root.resolve("tail"), start)) {
            for (int i = 1; i <= 3; i++) {
                tail.begin(start.revision() + i);
                tail.event(false, new byte[] {1});
                tail.end(Instant.EPOCH, Instant.EPOCH);
            }
            return tail.finish(
                    spool,
                    new ActiveSegment.FooterData(
                            AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1")),
                    cluster.pki().signer());
        }
    }

    private ArchiveLoop archiveLoop(ClusterReconciler.Supervisor watch) {
        return new ArchiveLoop(
                Services.automation(
                        Ports.system(Map.of(), CLOCK),
                        stateRoot,
                        _ -> watch,
                        new Jobs(
                                stateRoot,
                                ClusterConnector.system(CLOCK),
                                Stores::open,
                                opened -> new InventoryService(Stores::open, opened),
                                Map.of(),
                                _ -> {})),
                cluster.state(),
                ChangeListener.NONE);
    }

    private Path spool() {
        return cluster.state().directory().resolve("spool");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Cluster prepare() throws IOException {
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("dev", 1, EtcdVersion.DEFAULT, root.resolve("data"));
        return new ClusterRegistry(stateRoot, ClusterConnector.system(CLOCK), new SecureRandom())
                .prepare(spec, "", Optional.empty());
    }

    private void is(State state) throws IOException {
        cluster.state().write(cluster.record().in(state));
    }

    private void expectStored() throws Exception {
        DaemonTest.await(() -> SpoolState.of(cluster.state()).segments() == 0);
        try (var opened = ClusterStore.open(Stores::open, cluster)) {
            assertThat(opened.log(cluster).catalog().segments())
                    .extracting(Entry::last)
                    .containsExactly(4L);
        }
    }

    @Test
    void uploadsSpooledChangesWhenNoMemberResponds() throws Exception {
        is(State.ACTIVE);
        var loop = archiveLoop(new ActiveDaemon());
        var thread = Thread.ofVirtual().start(loop);

        expectStored();

        loop.stop();
        thread.join();
    }

    @Test
    void archiveLoopSurvivesAnError() throws Exception {
        is(State.ACTIVE);
        var thrown = new AtomicBoolean();
        var watch =
                new ActiveDaemon() {
                    @Override
                    public void check() {
                        if (!thrown.getAndSet(true)) {
                            throw new StackOverflowError();
                        }
                    }
                };
        var loop = archiveLoop(watch);
        var thread = Thread.ofVirtual().start(loop);

        expectStored();

        loop.stop();
        thread.join();
    }

    @Test
    void uploadsSpooledChangesOfADestroyedCluster() throws Exception {
        is(State.DESTROYED);

        whileADaemonRuns(this::expectStored);
    }

    @Test
    void recordsNoGapIfEarlierChangesWentToAnotherStore() throws Exception {
        archive(waiting.end());
        Files.delete(waiting.file());
        Files.writeString(
                spool().resolve("archived.json"),
                """
                {"format": 1, "lineage": "%s", "revision": 4, "store": "file:///before"}
                """
                        .formatted(LINEAGE));
        is(State.DESTROYED);

        archiveLoop(new ActiveDaemon()).run();

        try (var opened = ClusterStore.open(Stores::open, cluster)) {
            var log = opened.log(cluster).catalog();
            assertThat(log.segments()).extracting(Entry::last).containsExactly(7L);
            assertThat(log.runsMissingStart(_ -> ChainKey.NONE)).isEmpty();
        }
    }

    @Test
    void uploadsSpooledChangesAfterTheNameWasReused() throws Exception {
        claimFolder();
        reuseName();

        whileADaemonRuns(this::expectStored);
    }

    @Test
    void leavesTheRepositoryAloneIfTheOldClusterNeverWroteToIt() throws Exception {
        reuseName();

        archiveLoop(new ActiveDaemon()).run();

        assertThat(SpoolState.of(cluster.state()).segments()).isEqualTo(1);
        assertThat(stateRoot.store().resolve("dev")).doesNotExist();
    }

    private void claimFolder() throws Exception {
        var manifest =
                new ClusterManifest(
                        "dev",
                        cluster.record().uid(),
                        LINEAGE,
                        "",
                        List.of(),
                        Map.of(),
                        Instant.EPOCH,
                        new FencingToken(Claim.FIRST, SettingsVersion.NONE));
        try (var opened = ClusterStore.open(Stores::open, cluster)) {
            opened.repository().recordOwner(manifest, cluster.pki().signer());
        }
    }

    private void reuseName() throws IOException {
        is(State.DESTROYED);
        cluster.close();
        prepare().close();
        cluster =
                ClusterConnector.system(CLOCK).open(stateRoot, stateRoot.retired("dev").getFirst());
    }

    @Test
    void reportsQuorumLossWithTheLatestRestorePoint() throws Exception {
        is(State.ACTIVE);

        whileADaemonRuns(() -> DaemonTest.await(() -> decision("QUORUM_LOST").isPresent()));

        assertThat(decision("QUORUM_LOST").orElseThrow().text())
                .endsWith("; no backup is recorded in the state directory");
    }

    private Optional<ReconcileStatus> decision(String code) throws IOException {
        return cluster.state().reconcileStatus().filter(decision -> decision.code().equals(code));
    }

    private interface Expectation {
        void isMet() throws Exception;
    }

    private void whileADaemonRuns(Expectation expected) throws Exception {
        var daemon = DaemonTest.daemon(stateRoot);
        var thread = Thread.ofVirtual().start(() -> DaemonTest.run(daemon));

        expected.isMet();

        assertThat(daemon.stop(Duration.ofSeconds(30))).isTrue();
        thread.join();
    }

    static class ActiveDaemon implements ClusterReconciler.Supervisor {
        @Override
        public void check() {}

        @Override
        public boolean stopping() {
            return false;
        }

        @Override
        public int clusters() {
            return 1;
        }
    }
}
