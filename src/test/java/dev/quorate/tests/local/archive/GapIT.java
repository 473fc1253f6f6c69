package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.archiver.TestArchiveSettings;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.tests.support.Relay;
import dev.quorate.tests.support.S3Server;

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

/// Checks that the archiver recovers from kills, store outages, compactions and rollbacks, and that
/// it records a gap for the revisions it cannot archive.
class GapIT {
    private static final String VERSION = "3.6.18";

    private static final int HEAP_MEBIBYTES = 64;

    /// More store calls than a snapshot and a few segments need.
    private static final int CALLS = 30;

    @TempDir private Path root;

    private static void awaitWrites(Load load, int count) {
        var before = load.acknowledged().size();
        await("more writes")
                .atMost(ArchiveFixture.DEADLINE)
                .until(() -> load.acknowledged().size() > before + count);
    }

    private void makeStoreUnavailable() throws IOException {
        Files.move(root.resolve("store"), root.resolve("away"));
    }

    private void makeStoreAvailable() throws IOException {
        Files.move(root.resolve("away"), root.resolve("store"));
    }

    @Test
    void resumesAfterArchiverIsKilled() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
            for (int kill = 0; kill < 2; kill++) {
                var process = ArchiverProgram.start(bench);
                try {
                    var before = newest(bench);
                    await("segments in the store")
                            .atMost(ArchiveFixture.DEADLINE)
                            .until(() -> Files.exists(root.resolve("store/bench/snapshots")));
                    load.begin();
                    await("more segments in the store")
                            .atMost(ArchiveFixture.DEADLINE)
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

            bench.expectReplayMatchesCluster(bench.lineage);
            bench.expectAllArchived(load.acknowledged());
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    /// Covers kills during the first snapshot, between data and manifest, and before and after each
    /// segment.
    @Test
    @Tag("explore")
    void resumesAfterArchiverIsKilledAtAnyStoreCall() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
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
                assertThat(bench.catalog().unusable()).as("after %d calls", calls).isEmpty();
            }
            try (var last = bench.archiver()) {
                last.awaitArchived(bench.revision());
                load.stop();
                last.awaitArchived(bench.revision());
                assertThat(last.status().gaps()).isEmpty();
            }

            assertThat(bench.window().ranges()).hasSize(1);
            assertThat(bench.window().find(bench.lineage, bench.revision())).isPresent();
            expectAllRevisionsSinceFirstSnapshot(bench, load);
        }
    }

    /// Writes before the first snapshot are only in that snapshot, not in the archive.
    private static void expectAllRevisionsSinceFirstSnapshot(ArchiveFixture bench, Load load)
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

    private static long newest(ArchiveFixture bench) throws Exception {
        return bench.log.newest(bench.lineage).map(entry -> entry.last()).orElse(0L);
    }

    @Test
    void spoolsChangesWhileStoreIsUnavailable() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
            var archiver = bench.archiver();
            archiver.awaitState(State.STREAMING);
            load.begin();
            archiver.awaitArchived(10);
            makeStoreUnavailable();
            awaitWrites(load, 100);
            await("more than three spooled segments")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> archiver.status().spooledSegments() > 3);
            assertThat(archiver.status().problem()).isPresent();
            assertThat(archiver.status().uploads().failures()).isPositive();
            // The next archiver takes over the spool of a killed one.
            archiver.interrupt();
            makeStoreAvailable();
            var next = bench.archiver();
            load.stop();
            next.awaitArchived(bench.revision());

            bench.expectReplayMatchesCluster(bench.lineage);
            bench.expectAllArchived(load.acknowledged());
            assertThat(next.status().gaps()).isEmpty();
            assertThat(next.status().spooledSegments()).isZero();
        }
    }

    /// The backlog is three times the size of the heap.
    @Test
    void catchesUpOnBacklogLargerThanHeap() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1)) {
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
                await("the backlog to be archived")
                        .atMost(ArchiveFixture.DEADLINE.multipliedBy(3))
                        .pollInterval(Duration.ofMillis(500))
                        .failFast("the archiver exited", () -> !process.isAlive())
                        .untilAsserted(() ->
                                assertThat(newest(bench))
                                        .as(Files.readString(root.resolve("archiver.log")))
                                        .isEqualTo(bench.revision()));
            } finally {
                process.destroyForcibly();
                assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
            }

            // The archiver caught up by watching, without taking another snapshot.
            assertThat(bench.backups.catalog().backups()).hasSize(1);
            assertThat(bench.window().ranges()).hasSize(1);
            assertThat(bench.window().find(bench.lineage, bench.revision())).isPresent();
        }
    }

    /// Twelve attempts with increasing backoff take several minutes.
    @Test
    @Tag("explore")
    void uploadsEverythingAfterLongS3Outage() throws Exception {
        try (var server = S3Server.shared();
                var relay = Relay.to(new Endpoint("127.0.0.1", server.endpoint().getPort()))) {
            server.createBucket("archive");
            var address =
                    new S3Address(
                            "archive",
                            "",
                            new S3Options(
                                    Optional.of(URI.create("http://" + relay.endpoint())),
                                    Optional.of("us-east-1"),
                                    true,
                                    Optional.empty()));
            var keys = new S3Keys(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);
            var store =
                    Stores.open(address, TestStoreSettings.withKeys(StoreSettings.DEFAULT, keys));
            try (var bench = ArchiveFixture.start(root, VERSION, 1, store);
                    var load = Load.prepare(bench)) {
                var archiver = bench.archiver();
                archiver.awaitState(State.STREAMING);
                load.begin();
                archiver.awaitArchived(10);
                relay.cut();
                await("twelve failed uploads")
                        .atMost(Duration.ofMinutes(10))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> archiver.status().uploads().failures() >= 12);
                assertThat(archiver.status().state()).isEqualTo(State.STREAMING);
                relay.reconnect();
                load.stop();
                archiver.awaitArchived(bench.revision());

                bench.expectReplayMatchesCluster(bench.lineage);
                bench.expectAllArchived(load.acknowledged());
                assertThat(archiver.status().gaps()).isEmpty();
                assertThat(archiver.status().connections()).isOne();
            }
        }
    }

    @Test
    void pausesWithoutLossWhenSpoolIsFull() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
            var archiver = withFullSpool(bench, load);
            makeStoreAvailable();
            load.stop();
            archiver.awaitArchived(bench.revision());

            bench.expectReplayMatchesCluster(bench.lineage);
            bench.expectAllArchived(load.acknowledged());
            assertThat(archiver.status().gaps()).isEmpty();
        }
    }

    /// Starts an archiver, makes the store unavailable, and writes until the spool is full.
    private ArchiveFixture.RunningArchiver withFullSpool(ArchiveFixture bench, Load load)
            throws Exception {
        var archiver =
                bench.archiver(
                        "spool",
                        TestArchiveSettings.withLimits(ArchiveFixture.SETTINGS, 8 << 10, 100_000));
        archiver.awaitState(State.STREAMING);
        load.begin();
        archiver.awaitArchived(10);
        makeStoreUnavailable();
        archiver.awaitState(State.SPOOL_FULL);
        awaitWrites(load, 50);
        return archiver;
    }

    @Test
    void recordsGapForCompactionWhileSpoolIsFull() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
            var archiver = withFullSpool(bench, load);
            long compacted = load.lastRevision();
            bench.cluster.etcdctl(bench.cluster.member(1), "compact", "" + compacted);
            awaitWrites(load, 20);
            long received = archiver.status().receivedRevision();
            assertThat(received).isLessThan(compacted - 1);
            makeStoreAvailable();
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
            assertThat(bench.catalog().gaps()).isEqualTo(archiver.status().gaps());
            // The spooled changes before the gap were uploaded.
            var window = bench.window();
            assertThat(window.ranges()).hasSize(2);
            assertThat(window.ranges().getFirst().last()).isEqualTo(received);
            assertThat(window.ranges().getLast().last()).isEqualTo(bench.revision());
        }
    }

    @Test
    void recordsGapWhenCompactionOvertakesArchiver() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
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
            assertThat(bench.catalog().gaps()).containsExactly(gap);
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
    void takesSnapshotWhenTooFarBehind() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
            try (var archiver = bench.archiver()) {
                archiver.awaitState(State.STREAMING);
                load.begin();
                awaitWrites(load, 20);
            }
            awaitWrites(load, 200);
            load.stop();
            var next =
                    bench.archiver(
                            "spool",
                            TestArchiveSettings.withLimits(ArchiveFixture.SETTINGS, 1 << 20, 100));
            next.awaitArchived(bench.revision());

            // Nothing was compacted, so the new snapshot contains the skipped history.
            assertThat(bench.backups.catalog().backups()).hasSize(2);
            assertThat(next.status().gaps()).isEmpty();
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.window().ranges()).hasSize(1);
        }
    }

    /// A busy cluster is always ahead of the snapshot by the time it is stored.
    @Test
    void streamsFromItsOwnSnapshotOnBusyCluster() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.start(bench, bench.endpoints())) {
            awaitWrites(load, 20);

            var archiver =
                    bench.archiver(
                            "spool",
                            TestArchiveSettings.withLimits(ArchiveFixture.SETTINGS, 1 << 20, 1));

            archiver.awaitState(State.STREAMING);
            load.stop();
            archiver.awaitArchived(bench.revision());
        }
    }

    @Test
    void startsNewLineageAfterRollback() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var load = Load.prepare(bench)) {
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
            // Write past the old revision with different content.
            for (long revision = bench.revision(); revision <= all.lastKey() + 5; revision++) {
                bench.cluster.etcdctl(member, "put", "other", "" + revision);
            }
            var next = bench.archiver();
            await("another lineage")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> !bench.context().currentLineage().equals(bench.lineage));
            next.awaitArchived(bench.revision());
            bench.cluster.etcdctl(member, "put", "after", "1");
            next.awaitArchived(bench.revision());

            var current = bench.context().currentLineage();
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
