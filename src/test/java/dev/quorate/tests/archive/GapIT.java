package dev.quorate.tests.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.fixture.Relay;
import dev.quorate.tests.fixture.S3Server;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/// An archiver that is killed, kept away from its store, overtaken or cheated: it goes on, and what
/// it cannot get has a name.
class GapIT {
    private static final String VERSION = "3.6.16";

    private static final int HEAP_MEBIBYTES = 64;

    /// A snapshot and some segments take fewer.
    private static final int CALLS = 30;

    @TempDir private Path root;

    private static void awaitWrites(Load load, int count) {
        var before = load.acknowledged().size();
        await("writes to go on")
                .atMost(ArchiveBench.DEADLINE)
                .until(() -> load.acknowledged().size() > before + count);
    }

    private void takeStoreAway() throws IOException {
        Files.move(root.resolve("store"), root.resolve("away"));
    }

    private void bringStoreBack() throws IOException {
        Files.move(root.resolve("away"), root.resolve("store"));
    }

    @Test
    void aKilledArchiverIsContinuedByTheNext() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            for (int kill = 0; kill < 2; kill++) {
                var process = ArchiverProgram.start(bench);
                try {
                    var before = newest(bench);
                    await("segments in the store")
                            .atMost(ArchiveBench.DEADLINE)
                            .until(() -> Files.exists(root.resolve("store/bench/snapshots")));
                    load.begin();
                    await("more segments in the store")
                            .atMost(ArchiveBench.DEADLINE)
                            .until(() -> newest(bench) > before + 30);
                } finally {
                    process.destroyForcibly();
                    assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
                }
            }
            try (var last = bench.archiver()) {
                load.stop();
                last.awaitArchived(bench.revision());
            }

            bench.expectReplayIsTheCluster(bench.lineage);
            bench.expectAll(load.acknowledged());
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    /// While it takes its first snapshot, between data and manifest, before and after each segment.
    @Test
    @Tag("full")
    void anArchiverThatIsKilledAtAnyCallToItsStoreIsContinuedByTheNext() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            load.begin();
            for (int calls = 0; calls < CALLS; calls++) {
                var process = ArchiverProgram.startToDieAfter(calls, bench);
                try {
                    assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
                    assertThat(process.exitValue())
                            .as(root.resolve("archiver.log").toString())
                            .isEqualTo(ArchiverProgram.KILLED);
                } finally {
                    process.destroyForcibly();
                }
                assertThat(bench.window().missing()).as("after %d calls", calls).isEmpty();
                assertThat(bench.catalogue().unusable()).as("after %d calls", calls).isEmpty();
            }
            try (var last = bench.archiver()) {
                last.awaitArchived(bench.revision());
                load.stop();
                last.awaitArchived(bench.revision());
                assertThat(last.status().gaps()).isEmpty();
            }

            assertThat(bench.window().ranges()).hasSize(1);
            assertThat(bench.window().find(bench.lineage, bench.revision())).isPresent();
            expectEveryRevisionFromItsFirstSnapshotOn(bench, load);
        }
    }

    /// What was written before there was any snapshot is in that, and not in the log.
    private static void expectEveryRevisionFromItsFirstSnapshotOn(ArchiveBench bench, Load load)
            throws Exception {
        var first =
                bench.backups.catalog().backups().stream()
                        .mapToLong(backup -> backup.manifest().revision())
                        .min()
                        .orElseThrow();
        var archived = bench.archived(bench.lineage, first);
        assertThat(archived.lastKey()).isEqualTo(bench.revision());
        assertThat(load.acknowledged().tailMap(first, false))
                .isNotEmpty()
                .allSatisfy((revision, text) ->
                        assertThat(archived.get(revision))
                                .singleElement()
                                .extracting(event -> event.keyValue().getValue().toStringUtf8())
                                .isEqualTo(text));
    }

    private static long newest(ArchiveBench bench) throws Exception {
        return bench.log.newest(bench.lineage).map(entry -> entry.last()).orElse(0L);
    }

    @Test
    void whatCannotBeStoredWaitsOnThisMachine() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            var archiver = bench.archiver();
            archiver.awaitState(State.STREAMING);
            load.begin();
            archiver.awaitArchived(10);
            takeStoreAway();
            awaitWrites(load, 100);
            await("a spool")
                    .atMost(ArchiveBench.DEADLINE)
                    .until(() -> archiver.status().spooledSegments() > 3);
            assertThat(archiver.status().problem()).isPresent();
            assertThat(archiver.status().uploads().failures()).isPositive();
            // Even one that is killed meanwhile leaves its spool to the next.
            archiver.interrupt();
            bringStoreBack();
            var next = bench.archiver();
            load.stop();
            next.awaitArchived(bench.revision());

            bench.expectReplayIsTheCluster(bench.lineage);
            bench.expectAll(load.acknowledged());
            assertThat(next.status().gaps()).isEmpty();
            assertThat(next.status().spooledSegments()).isZero();
        }
    }

    /// Three times as much as its heap waits for it.
    @Test
    @Tag("full")
    void muchIsCaughtUpWithInLittleMemory() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1)) {
            try (var first = bench.archiver()) {
                first.awaitState(State.STREAMING);
            }
            var random = new Random(1);
            var value = new byte[1 << 20];
            try (var keys =
                    KeyValueClient.of(
                            bench.endpoints(), bench.cluster.tls(), Duration.ofSeconds(30))) {
                for (int i = 0; i < 3 * HEAP_MEBIBYTES; i++) {
                    random.nextBytes(value);
                    keys.put("large/" + i % 8, value);
                }
            }
            var process =
                    ArchiverProgram.startAsDaemon(
                            bench, List.of("-Xmx%dm".formatted(HEAP_MEBIBYTES)));
            try {
                await("all of it")
                        .atMost(ArchiveBench.DEADLINE.multipliedBy(3))
                        .pollInterval(Duration.ofMillis(500))
                        .failFast("the archiver has ended", () -> !process.isAlive())
                        .until(() -> newest(bench) == bench.revision());
            } finally {
                process.destroyForcibly();
                assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
            }

            // From the log, and not because another snapshot was taken.
            assertThat(bench.backups.catalog().backups()).hasSize(1);
            assertThat(bench.window().ranges()).hasSize(1);
            assertThat(bench.window().find(bench.lineage, bench.revision())).isPresent();
        }
    }

    /// A dozen attempts, ever longer apart, take minutes.
    @Test
    @Tag("full")
    void aServerOfObjectsThatIsAwayForMinutesGetsAllOfItLater() throws Exception {
        try (var server = S3Server.shared();
                var relay = Relay.to(new Endpoint("127.0.0.1", server.endpoint().getPort()))) {
            server.createBucket("archive");
            var address =
                    new StoreAddress.S3(
                            "archive",
                            "",
                            new StoreAddress.Options(
                                    Optional.of(URI.create("http://" + relay.endpoint())),
                                    Optional.of("us-east-1"),
                                    true,
                                    Optional.empty()));
            var keys = new S3Keys(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);
            var store = Stores.open(address, StoreSettings.DEFAULT.withKeys(keys));
            try (var bench = ArchiveBench.start(root, VERSION, 1, store);
                    var load = Load.later(bench)) {
                var archiver = bench.archiver();
                archiver.awaitState(State.STREAMING);
                load.begin();
                archiver.awaitArchived(10);
                relay.cut();
                await("a dozen attempts in vain")
                        .atMost(Duration.ofMinutes(10))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> archiver.status().uploads().failures() >= 12);
                assertThat(archiver.status().state()).isEqualTo(State.STREAMING);
                relay.reconnect();
                load.stop();
                archiver.awaitArchived(bench.revision());

                bench.expectReplayIsTheCluster(bench.lineage);
                bench.expectAll(load.acknowledged());
                assertThat(archiver.status().gaps()).isEmpty();
                assertThat(archiver.status().connections()).isOne();
            }
        }
    }

    @Test
    void aFullSpoolPausesAndLosesNothing() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            var archiver = withFullSpool(bench, load);
            bringStoreBack();
            load.stop();
            archiver.awaitArchived(bench.revision());

            bench.expectReplayIsTheCluster(bench.lineage);
            bench.expectAll(load.acknowledged());
            assertThat(archiver.status().gaps()).isEmpty();
        }
    }

    /// Its store is away, and more is written than it may keep for that.
    private ArchiveBench.Running withFullSpool(ArchiveBench bench, Load load) throws Exception {
        var archiver = bench.archiver("spool", ArchiveBench.SETTINGS.withLimits(8 << 10, 100_000));
        archiver.awaitState(State.STREAMING);
        load.begin();
        archiver.awaitArchived(10);
        takeStoreAway();
        archiver.awaitState(State.SPOOL_FULL);
        awaitWrites(load, 50);
        return archiver;
    }

    @Test
    void whatIsCompactedWhileTheSpoolIsFullLeavesAGapWithAName() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            var archiver = withFullSpool(bench, load);
            long compacted = load.lastRevision();
            bench.cluster.etcdctl(bench.cluster.member(1), "compact", "" + compacted);
            awaitWrites(load, 20);
            long received = archiver.status().receivedRevision();
            assertThat(received).isLessThan(compacted - 1);
            bringStoreBack();
            archiver.awaitArchived(compacted);
            awaitWrites(load, 20);
            load.stop();
            archiver.awaitArchived(bench.revision());

            assertThat(archiver.status().gaps())
                    .singleElement()
                    .satisfies(gap -> {
                        assertThat(gap.first()).isEqualTo(received + 1);
                        assertThat(gap.last()).isEqualTo(compacted - 1);
                        assertThat(gap.reason()).contains("compacted at revision " + compacted);
                    });
            assertThat(bench.catalogue().gaps()).isEqualTo(archiver.status().gaps());
            // What waited on this machine is in the store, up to the gap.
            var window = bench.window();
            assertThat(window.ranges()).hasSize(2);
            assertThat(window.ranges().getFirst().last()).isEqualTo(received);
            assertThat(window.ranges().getLast().last()).isEqualTo(bench.revision());
        }
    }

    @Test
    void aCompactionThatOvertakesTheArchiverLeavesAGapWithAName() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            long archived;
            try (var archiver = bench.archiver()) {
                archiver.awaitState(State.STREAMING);
                load.begin();
                awaitWrites(load, 50);
                archiver.awaitArchived(load.lastRevision());
            }
            archived = newest(bench);
            awaitWrites(load, 100);
            long compacted = load.lastRevision();
            bench.cluster.etcdctl(bench.cluster.member(1), "compact", "" + compacted);
            awaitWrites(load, 20);
            var next = bench.archiver();
            next.awaitState(State.STREAMING);
            awaitWrites(load, 20);
            load.stop();
            next.awaitArchived(bench.revision());

            var gap = next.status().gaps().getFirst();
            assertThat(gap.first()).isEqualTo(archived + 1);
            assertThat(gap.last()).isEqualTo(compacted - 1);
            assertThat(gap.reason()).contains("compacted at revision " + compacted);
            assertThat(bench.catalogue().gaps()).containsExactly(gap);
            var window = bench.window();
            assertThat(window.ranges()).hasSize(2);
            assertThat(window.missing()).hasSize(1);
            var hole = window.missing().getFirst();
            assertThat(hole.first()).isEqualTo(archived + 1);
            assertThat(hole.last()).isEqualTo(compacted - 1);
            assertThat(hole.reasons()).containsExactly(gap.reason());
            assertThat(window.find(bench.lineage, compacted)).isPresent();
            assertThat(window.find(bench.lineage, bench.revision())).isPresent();
        }
    }

    @Test
    void anArchiverTooFarBehindTakesASnapshotInstead() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            try (var archiver = bench.archiver()) {
                archiver.awaitState(State.STREAMING);
                load.begin();
                awaitWrites(load, 20);
            }
            awaitWrites(load, 200);
            load.stop();
            var next = bench.archiver("spool", ArchiveBench.SETTINGS.withLimits(1 << 20, 100));
            next.awaitArchived(bench.revision());

            // Nothing was compacted: the new snapshot has the history that was not followed.
            assertThat(bench.backups.catalog().backups()).hasSize(2);
            assertThat(next.status().gaps()).isEmpty();
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.window().ranges()).hasSize(1);
        }
    }

    /// However fast a snapshot is stored, a busy cluster has gone on by then.
    @Test
    void anArchiverFollowsTheSnapshotThatItTookHoweverBusyTheClusterIs() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.on(bench, bench.endpoints())) {
            awaitWrites(load, 20);

            var archiver = bench.archiver("spool", ArchiveBench.SETTINGS.withLimits(1 << 20, 1));

            archiver.awaitState(State.STREAMING);
            load.stop();
            archiver.awaitArchived(bench.revision());
        }
    }

    @Test
    void aHistoryThatWasRolledBackClosesItsLineage() throws Exception {
        try (var bench = ArchiveBench.start(root, VERSION, 1);
                var load = Load.later(bench)) {
            var member = bench.cluster.member(1);
            var copy = root.resolve("copy");
            var archiver = bench.archiver();
            archiver.awaitState(State.STREAMING);
            bench.cluster.etcdctl(member, "put", "before", "1");
            member.stop();
            copy(member.dataDirectory(), copy);
            member.start();
            bench.cluster.awaitReady();
            load.begin();
            awaitWrites(load, 100);
            load.stop();
            archiver.awaitArchived(bench.revision());
            var all = bench.archived(bench.lineage, 1);
            archiver.close();
            member.kill();
            DurableFiles.deleteTree(member.dataDirectory());
            copy(copy, member.dataDirectory());
            member.start();
            bench.cluster.awaitReady();
            // As many revisions as before, and more, with other content.
            for (long revision = bench.revision(); revision <= all.lastKey() + 5; revision++) {
                bench.cluster.etcdctl(member, "put", "other", "" + revision);
            }
            var next = bench.archiver();
            await("another lineage")
                    .atMost(ArchiveBench.DEADLINE)
                    .until(() -> !bench.side().current().equals(bench.lineage));
            next.awaitArchived(bench.revision());
            bench.cluster.etcdctl(member, "put", "after", "1");
            next.awaitArchived(bench.revision());

            var current = bench.side().current();
            assertThat(next.status().lineage()).contains(current);
            assertThat(next.status().forks()).isOne();
            assertThat(bench.archived(bench.lineage, 1)).isEqualTo(all);
            assertThat(bench.window().find(current, bench.revision())).isPresent();
            assertThat(bench.window().find(bench.lineage, bench.revision())).isEmpty();
            var card =
                    bench.backups
                            .lineages(bench.key.verifyingKey())
                            .manifest(current)
                            .orElseThrow();
            assertThat(card.origin().orElseThrow().lineage()).isEqualTo(bench.lineage);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
