package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.Problem;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.tests.bench.PodWrites;
import dev.quorate.tests.local.archive.ArchiveFixture.RunningArchiver;

import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Tests a watch that is open but delivers little or nothing. The archiver's clock advances while
/// it waits for the watch.
class StallIT {
    private static final String VERSION = "3.6.18";
    private static final int STEP_SECONDS = 5;

    @TempDir private Path root;

    private final AtomicLong ahead = new AtomicLong();
    private final AtomicInteger stepsLeft = new AtomicInteger();

    /// The watch delivers one revision per this many steps.
    private volatile int stepsPerRevision;

    private final class SlowWatch implements WatchStream {
        private final WatchStream watch;
        private final ArrayDeque<Change> held = new ArrayDeque<>();
        private int steps;

        SlowWatch(WatchStream watch) {
            this.watch = watch;
        }

        @Override
        public Optional<Message> next(Duration wait) throws EtcdException, InterruptedException {
            if (watch.next(Duration.ofMillis(20)).orElse(null) instanceof Message.Changed changed) {
                held.addAll(changed.changes());
            }
            if (stepsLeft.get() > 0) {
                ahead.addAndGet(STEP_SECONDS);
                steps++;
                stepsLeft.decrementAndGet();
            }
            if (held.isEmpty() || steps < stepsPerRevision) {
                return Optional.empty();
            }
            steps = 0;
            return Optional.of(new Message.Changed(List.of(held.remove()), false));
        }

        @Override
        public void close() {
            watch.close();
        }
    }

    private RunningArchiver archiver(ArchiveFixture bench) {
        var slow = new RecordingWatchClient(bench.changes, SlowWatch::new);
        var archiver =
                bench.run(
                        bench.context()
                                .withWatchClient(slow, bench::endpoints)
                                .archiver(
                                        "spool",
                                        ArchiveFixture.SETTINGS,
                                        () -> Instant.now().plusSeconds(ahead.get())));
        await("a watch")
                .atMost(ArchiveFixture.DEADLINE)
                .until(() -> archiver.status().connections() > 0);
        return archiver;
    }

    private void pass(int seconds) {
        stepsLeft.set(seconds / STEP_SECONDS);
        await(seconds + " seconds")
                .atMost(ArchiveFixture.DEADLINE)
                .until(() -> stepsLeft.get() == 0);
    }

    /// Returns the revision, once the archiver has polled it.
    private static long write(ArchiveFixture bench, RunningArchiver archiver) throws Exception {
        bench.cluster.etcdctl(bench.cluster.member(1), "put", "key", "value");
        long revision = bench.revision();
        await("a poll")
                .atMost(ArchiveFixture.DEADLINE)
                .until(() -> archiver.status().clusterRevision() == revision);
        return revision;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void warnsAndThenContinuesFromASnapshot(boolean hasSegments) throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1)) {
            var archiver = archiver(bench);
            if (hasSegments) {
                archiver.awaitArchived(write(bench, archiver));
            }
            long last = bench.revision();
            stepsPerRevision = Integer.MAX_VALUE;
            long held = write(bench, archiver);

            pass(50);
            assertThat(archiver.status().problem()).isEmpty();
            pass(20);
            assertThat(archiver.status().problem().orElseThrow().text())
                    .contains(new Problem("has not advanced past revision " + last).text());
            pass(90);
            assertThat(archiver.status().archivedRevision()).isEqualTo(last);
            assertThat(bench.backups.catalog().backups()).hasSize(1);
            pass(25);

            archiver.awaitArchived(held);
            assertThat(bench.backups.catalog().backups()).hasSize(2);
            stepsPerRevision = 0;
            long next = write(bench, archiver);
            archiver.awaitArchived(next);
            assertThat(archiver.status().problem()).isEmpty();
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.window().find(bench.lineage, held)).isPresent();
            assertThat(bench.window().find(bench.lineage, next)).isPresent();
        }
    }

    @Test
    void idleClusterAndSlowCatchUpAreNotStalled() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1)) {
            var archiver = archiver(bench);
            archiver.awaitArchived(write(bench, archiver));
            pass(300);
            assertThat(archiver.status().problem()).isEmpty();
            archiver.awaitArchived(write(bench, archiver));

            stepsPerRevision = 45 / STEP_SECONDS;
            long last = 0;
            for (var i = 0; i < 6; i++) {
                last = write(bench, archiver);
            }
            for (var i = 0; i < 6; i++) {
                assertThat(archiver.status().receivedRevision()).isLessThan(last);
                pass(45);
                assertThat(archiver.status().problem()).isEmpty();
            }

            archiver.awaitArchived(last);
            assertThat(archiver.status().connections()).isOne();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    @Test
    void firstWriteAfterAnIdlePeriodIsNotOld() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1)) {
            var archiver = archiver(bench);
            archiver.awaitArchived(write(bench, archiver));
            ahead.set(Duration.ofHours(5).toSeconds());
            var idleUntil = Instant.now().plusSeconds(ahead.get());
            await("a poll")
                    .atMost(ArchiveFixture.DEADLINE)
                    .until(() ->
                            archiver.status()
                                    .currentAsOf()
                                    .filter(idleUntil::isBefore)
                                    .isPresent());

            stepsPerRevision = Integer.MAX_VALUE;
            write(bench, archiver);
            var written = Instant.now().plusSeconds(ahead.get());
            pass(30);
            write(bench, archiver);

            assertThat(archiver.status().currentAsOf().orElseThrow()).isBetween(idleUntil, written);
        }
    }

    /// Uses the real clock and watch, and takes minutes if etcd stalls.
    @Test
    void resumesAfterOneDeleteOfManyKeys() throws Exception {
        try (var bench = ArchiveFixture.start(root, VERSION, 1);
                var writes = PodWrites.to(bench.endpoints().getFirst(), bench.cluster.tls())) {
            for (var first = 0; first < 300_000; first += PodWrites.OPERATIONS) {
                writes.commit(
                        IntStream.range(first, first + PodWrites.OPERATIONS)
                                .<Op>mapToObj(number ->
                                        Op.put(
                                                PodWrites.bytes(
                                                        "/registry/objects/object-" + number),
                                                PodWrites.bytes("value"),
                                                PutOption.DEFAULT))
                                .toList());
            }
            try (var before = bench.archiver()) {
                before.awaitState(State.STREAMING);
                before.awaitArchived(write(bench, before));
            }
            // etcd applies the delete even if the request times out.
            await("the delete")
                    .atMost(Duration.ofMinutes(3))
                    .pollInSameThread()
                    .ignoreException(IllegalStateException.class)
                    .until(() ->
                            !bench.cluster
                                    .etcdctl(
                                            bench.cluster.member(1),
                                            "del",
                                            "/registry/",
                                            "--prefix")
                                    .isEmpty());
            long deleted = bench.revision();

            var archiver = bench.archiver();

            await("the delete in the store")
                    .atMost(Duration.ofMinutes(5))
                    .until(() -> archiver.status().archivedRevision() >= deleted);
            long next = write(bench, archiver);
            archiver.awaitArchived(next);
            assertThat(archiver.status().problem()).isEmpty();
            assertThat(bench.window().find(bench.lineage, next)).isPresent();
        }
    }
}
