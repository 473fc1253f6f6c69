package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.archiver.WatchSources;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.grpc.GrpcWatchClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Checks that every acknowledged write is archived at its revision, without gaps, when members,
/// connections or the archiver fail.
class ContinuityIT {
    private static final String VERSION = "3.6.18";
    private static final int CUTS = 40;
    private static final int MEBIBYTE = 1 << 20;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    @TempDir private Path root;

    @Test
    void archivesEveryKindOfChange() throws Exception {
        everyKindOfChange(VERSION);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void archivesEveryKindOfChangeOnOtherVersions(String version) throws Exception {
        everyKindOfChange(version);
    }

    private void everyKindOfChange(String version) throws Exception {
        try (var bench = ArchiveFixture.start(root, version, 1);
                var archiver = bench.archiver();
                var keys =
                        KeyValueClient.of(
                                bench.endpoints(), bench.cluster.tls(), Duration.ofSeconds(5))) {
            archiver.awaitState(State.STREAMING);
            var member = bench.cluster.member(1);
            for (int i = 0; i < 200; i++) {
                keys.put("plain/" + i % 40, ("value " + i).getBytes(StandardCharsets.UTF_8));
            }
            keys.put("large", new byte[1 << 20]);
            keys.put("empty", new byte[0]);
            bench.cluster.etcdctlWithInput(
                    member, "\n\nput a 1\nput b 2\ndel plain/1\ndel plain/2\n\n\n", "txn");
            bench.cluster.etcdctl(member, "del", "plain/3", "--prefix");
            var granted = bench.cluster.etcdctl(member, "lease", "grant", "3600").split(" ")[1];
            var revoked = bench.cluster.etcdctl(member, "lease", "grant", "1200").split(" ")[1];
            bench.cluster.etcdctl(member, "put", "leased", "x", "--lease=" + granted);
            bench.cluster.etcdctl(member, "put", "revoked", "x", "--lease=" + revoked);
            bench.cluster.etcdctl(member, "lease", "revoke", revoked);
            bench.cluster.etcdctl(member, "put", "last", "y");
            archiver.awaitArchived(bench.revision());

            bench.expectReplayMatchesCluster(bench.lineage);
            expectLease(bench, Long.parseUnsignedLong(granted, 16), 3600);
            var window = bench.window();
            assertThat(window.missing()).isEmpty();
            assertThat(window.ranges()).hasSize(1);
            assertThat(window.ranges().getFirst().last()).isEqualTo(bench.revision());
            await("the store to be current")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> archiver.status().currentAsOf().isPresent());
        }
    }

    private static void expectLease(ArchiveFixture bench, long lease, long seconds)
            throws Exception {
        var scratch = ScratchDirectory.at(bench.root.resolve("scratch"));
        try (var cursor = bench.log.read(bench.catalog(), bench.lineage, 1, scratch)) {
            while (cursor.nextRevision()) {
                // Leases are stored after the changes.
            }
            assertThat(cursor.leases())
                    .anyMatch(grant ->
                            grant.lease() == lease && grant.seconds().orElse(0) == seconds);
        }
    }

    @Test
    void continuesThroughLeaderChangesAndMemberRestarts() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 3);
                var archiver = bench.archiver();
                var load = Load.prepare(bench)) {
            archiver.awaitState(State.STREAMING);
            load.begin();
            for (int round = 0; round < 3; round++) {
                var leader = bench.leader();
                leader.kill();
                awaitWrites(load);
                leader.start();
                bench.cluster.awaitReady();
            }
            var followed = bench.cluster.member(1);
            followed.stop();
            awaitWrites(load);
            followed.start();
            bench.cluster.awaitReady();
            load.stop();
            archiver.awaitArchived(bench.revision());

            bench.expectAllArchived(load.acknowledged());
            bench.expectReplayMatchesCluster(bench.lineage);
            assertThat(archiver.status().gaps()).isEmpty();
            assertThat(archiver.status().connections()).isGreaterThan(1);
        }
    }

    /// Replaces an unwatched member and then the watched member while the store is unavailable.
    @Test
    void continuesWhenMembersAreReplaced() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 3);
                var load = Load.prepare(bench)) {
            var recorder = new RecordingWatchClient(bench.changes);
            var archiver =
                    bench.archiver(
                            bench.context().withWatchClient(recorder, bench::endpoints),
                            "spool",
                            ArchiveFixture.SETTINGS);
            archiver.awaitState(State.STREAMING);
            load.begin();
            awaitWrites(load);
            var store = root.resolve("store");
            var away = Files.move(store, root.resolve("away"));
            replace(bench, bench.cluster.member(3));
            var followed = recorder.watchedMember();
            replace(
                    bench,
                    bench.cluster.members().stream()
                            .filter(member -> member.endpoint().equals(followed))
                            .findFirst()
                            .orElseThrow());
            awaitWrites(load);
            await("more than one spooled segment")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> archiver.status().spooledSegments() > 1);
            Files.move(away, store);
            load.stop();
            archiver.awaitArchived(bench.revision());

            assertThat(recorder.watchedMember()).isNotEqualTo(followed);
            bench.expectAllArchived(load.acknowledged());
            bench.expectReplayMatchesCluster(bench.lineage);
            assertThat(archiver.status().gaps()).isEmpty();
            assertThat(bench.window().missing()).isEmpty();
        }
    }

    /// Replaces a member with one that has a new ID and an empty data directory.
    private static void replace(ArchiveFixture bench, EtcdProcess old) throws Exception {
        var endpoint =
                bench.cluster.members().stream()
                        .filter(member -> !member.equals(old))
                        .findFirst()
                        .orElseThrow()
                        .endpoint();
        var id =
                bench.etcd.members(endpoint, true, CALL_TIMEOUT).members().stream()
                        .filter(member -> member.name().equals(old.name()))
                        .findFirst()
                        .orElseThrow()
                        .id();
        change(bench, endpoint, new MembershipChange.Remove(id));
        bench.cluster.forget(old);
        var next = bench.cluster.prepare(old.name() + "-next");
        var added = change(bench, endpoint, new MembershipChange.AddLearner(next.peerUrl()));
        bench.cluster.join(next);
        change(bench, endpoint, new MembershipChange.Promote(added));
        bench.cluster.awaitReady();
    }

    /// Retries, because etcd rejects a change until the members have been connected for a few
    /// seconds, and a promotion until the learner has caught up.
    private static MemberId change(
            ArchiveFixture bench, Endpoint endpoint, MembershipChange change) {
        var outcome =
                await(change.toString())
                        .atMost(ArchiveFixture.DEADLINE)
                        .until(
                                () -> bench.etcd.change(endpoint, change, CALL_TIMEOUT),
                                ChangeOutcome.Done.class::isInstance);
        return ((ChangeOutcome.Done) outcome).member();
    }

    private static void awaitWrites(Load load) {
        var before = load.lastRevision();
        await("more writes")
                .atMost(ArchiveFixture.DEADLINE)
                .until(() -> load.lastRevision() > before + 20);
    }

    @Test
    void toleratesTwoArchiversWritingTheSameRange() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var one = bench.archiver()) {
            one.awaitState(State.STREAMING);
            var load = Load.start(bench, bench.endpoints());
            awaitWrites(load);
            var settings = ArchiveFixture.SETTINGS.withFlush(Duration.ofMillis(350), 3 << 10);
            var other = bench.archiver("spool-2", settings);
            other.awaitArchived(load.lastRevision());
            one.awaitArchived(load.lastRevision());
            one.interrupt();
            other.awaitArchived(load.lastRevision());
            var third = bench.archiver("spool-3", ArchiveFixture.SETTINGS);
            other.close();
            load.close();
            third.awaitArchived(bench.revision());

            bench.expectAllArchived(load.acknowledged());
            bench.expectReplayMatchesCluster(bench.lineage);
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.window().ranges()).hasSize(1);
            assertThat(bench.catalog().unusable()).isEmpty();
        }
    }

    /// An oversized backlog arrives in fragments of 2 MiB, and a revision can span two of them.
    @Test
    void reassemblesRevisionSplitAcrossFragments() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var client = new GrpcWatchClient(bench.cluster.tls(), MEBIBYTE)) {
            try (var archiver = bench.archiver()) {
                archiver.awaitState(State.STREAMING);
            }
            for (int i = 0; i < 10; i++) {
                putLarge(bench, "large/" + i, MEBIBYTE);
            }
            putManyInOneRevision(bench);
            var recorder = new RecordingWatchClient(client);
            var archiver =
                    bench.archiver(
                            bench.context().withWatchClient(recorder, bench::endpoints),
                            "spool",
                            ArchiveFixture.SETTINGS);
            archiver.awaitArchived(bench.revision());

            assertThat(recorder.splitRevisions()).isPositive();
            assertThat(archiver.status().connections())
                    .as("without fragments, then with them")
                    .isEqualTo(2);
            putLarge(bench, "small", 100);
            archiver.awaitArchived(bench.revision());
            await("a watch without fragments")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> archiver.status().connections() == 3);
            bench.expectReplayMatchesCluster(bench.lineage);
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    /// etcd sends the whole backlog as one fragment, which exceeds the limit of other responses.
    @Test
    void catchesUpOnABacklogThatARaisedRequestLimitLeavesUndivided() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1, "--max-request-bytes=104857600")) {
            leaveBacklog(bench, 70);

            bench.archiver().awaitArchived(bench.revision());

            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    @Test
    void continuesFromASnapshotIfAFragmentIsTooLarge() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1, "--max-request-bytes=104857600");
                var client = new GrpcWatchClient(bench.cluster.tls(), MEBIBYTE, 4 * MEBIBYTE)) {
            leaveBacklog(bench, 6);
            var statuses = new CopyOnWriteArrayList<ArchiverStatus>();
            var running = new CompletableFuture<ArchiveFixture.RunningArchiver>();
            WatchSources members =
                    () -> {
                        statuses.add(running.join().status());
                        return bench.endpoints();
                    };
            var archiver =
                    bench.archiver(
                            bench.context().withWatchClient(client, members),
                            "spool",
                            ArchiveFixture.SETTINGS);
            running.complete(archiver);

            archiver.awaitArchived(bench.revision());
            putLarge(bench, "after", 100);
            archiver.awaitArchived(bench.revision());

            assertThat(statuses)
                    .anyMatch(
                            status -> status.problem().toString().contains("--max-request-bytes"));
            assertThat(bench.backups.catalog().backups()).hasSize(2);
            assertThat(bench.window().missing()).as("the snapshot has the history").isEmpty();
        }
    }

    private static void leaveBacklog(ArchiveFixture bench, int mebibytes) throws Exception {
        try (var archiver = bench.archiver()) {
            archiver.awaitState(State.STREAMING);
        }
        for (int i = 0; i < mebibytes; i++) {
            putLarge(bench, "large/" + i, MEBIBYTE);
        }
    }

    private static void putLarge(ArchiveFixture bench, String key, int bytes) throws Exception {
        try (var keys =
                KeyValueClient.of(bench.endpoints(), bench.cluster.tls(), Duration.ofSeconds(30))) {
            keys.put(key, key.repeat(bytes / key.length()).getBytes(StandardCharsets.UTF_8));
        }
    }

    /// Puts 1.25 MiB in 64 keys.
    private static void putManyInOneRevision(ArchiveFixture bench) throws Exception {
        var puts =
                IntStream.range(0, 64)
                        .mapToObj(
                                number -> "put many/%d %s\n".formatted(number, "v".repeat(20_480)))
                        .collect(Collectors.joining());
        bench.cluster.etcdctlWithInput(bench.cluster.member(1), "\n" + puts + "\n\n", "txn");
    }

    /// Cuts the connection after an increasing number of bytes: during the handshake, between the
    /// watch confirmation and the first message, inside a message, and finally between two
    /// fragments.
    @Test
    void resumesAfterConnectionIsCutAtAnyPoint() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var relay = CuttingRelay.to(bench.cluster.member(1).endpoint());
                var client = new GrpcWatchClient(bench.cluster.tls(), MEBIBYTE);
                var load = Load.prepare(bench)) {
            var recorder = new RecordingWatchClient(client);
            var archiver =
                    bench.archiver(
                            bench.context()
                                    .withWatchClient(recorder, () -> List.of(relay.endpoint())),
                            "spool",
                            ArchiveFixture.SETTINGS);
            archiver.awaitState(State.STREAMING);
            load.begin();
            relay.cutAtIncreasingOffsets(700, 60_000);
            await("all cuts")
                    .atMost(ArchiveFixture.DEADLINE.multipliedBy(2))
                    .until(() -> relay.cuts() >= CUTS);
            relay.stopCutting();
            load.stop();
            archiver.awaitArchived(bench.revision());
            // A backlog of 3 MiB: the first fragment has 2 MiB and the second has the rest.
            relay.cutAfter(0);
            putLarge(bench, "large", MEBIBYTE);
            putLarge(bench, "smaller", MEBIBYTE / 4 * 3);
            putManyInOneRevision(bench);
            relay.cutAfter(MEBIBYTE / 2 * 5);
            await("a cut between two fragments")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> recorder.cutsBetweenFragments() > 0);
            relay.stopCutting();
            archiver.awaitArchived(bench.revision());

            bench.expectAllArchived(load.acknowledged());
            bench.expectReplayMatchesCluster(bench.lineage);
            assertThat(archiver.status().gaps()).isEmpty();
        }
    }

    @Test
    void uploadsPendingChangesWhenStopped() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1)) {
            var never = ArchiveFixture.SETTINGS.withFlush(Duration.ofHours(1), 1 << 30);
            var archiver = bench.archiver("spool", never);
            archiver.awaitState(State.STREAMING);
            try (var load = Load.start(bench, bench.endpoints())) {
                awaitWrites(load);
                load.stop();
                await("all revisions to be received")
                        .until(() -> archiver.status().receivedRevision() == bench.revision());
                archiver.close();

                bench.expectAllArchived(load.acknowledged());
            }
            assertThat(archiver.status().spooledSegments()).isZero();
            assertThat(archiver.status().state()).isEqualTo(State.STOPPED);
            assertThat(bench.catalog().segments()).hasSize(1);
        }
    }

    @Test
    void refusesToArchiveAnotherCluster() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var other =
                        EtcdProcesses.start(
                                EtcdTestBinaries.of(VERSION),
                                Files.createDirectory(root.resolve("other")),
                                1);
                var through = new GrpcWatchClient(other.tls())) {
            try (var first = bench.archiver()) {
                first.awaitState(State.STREAMING);
            }
            var archiver =
                    bench.archiver(
                            bench.context()
                                    .withWatchClient(
                                            through, () -> List.of(other.member(1).endpoint())),
                            "spool",
                            ArchiveFixture.SETTINGS);

            await("the archiver to stop")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() -> archiver.status().state() == State.STOPPED);
            assertThat(archiver.failure()).hasMessageContaining("the members report cluster ID");
        }
    }
}
