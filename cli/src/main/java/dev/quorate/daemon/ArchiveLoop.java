package dev.quorate.daemon;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.Archiver;
import dev.quorate.backup.archiver.ClusterArchiver;
import dev.quorate.backup.archiver.ClusterArchiver.Place;
import dev.quorate.backup.archiver.SpoolBacklog;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.FileStamp;
import dev.quorate.manager.state.file.StateDirectory;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// Keeps the archiver of one cluster running for as long as its specification asks for an archive:
/// begins it again after trouble, with pauses that grow, and after a change of the specification.
/// The members know nothing of it. While none can run, what the last one could not store is stored.
final class ArchiveLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveLoop.class);
    private static final Duration PAUSE_FIRST = Duration.ofSeconds(1);
    private static final Duration PAUSE_MAX = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(500);
    private static final Duration NOTE_EVERY = Duration.ofSeconds(1);
    private static final Duration NOTE_SAME_EVERY = Duration.ofSeconds(4);

    /// What is spooled survives; no more than that is waited for.
    private static final Duration END_PATIENCE = Duration.ofSeconds(25);

    private final StateDirectory home;
    private final FileClusterState known;
    private final ClusterReconciler.Watch watch;
    private final DaemonJobs duties;
    private final InstantSource clock;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicReference<@Nullable Archiver> running = new AtomicReference<>();
    private Duration pause = PAUSE_FIRST;
    private long writtenAt = System.nanoTime() - NOTE_SAME_EVERY.toNanos();
    private Optional<ArchiverStatus> noted = Optional.empty();
    private String lastTrouble = "";

    ArchiveLoop(
            StateDirectory home,
            FileClusterState known,
            ClusterReconciler.Watch watch,
            DaemonJobs duties,
            InstantSource clock) {
        this.home = home;
        this.known = known;
        this.watch = watch;
        this.duties = duties;
        this.clock = clock;
    }

    /// Asks it to end: what was received is sealed, and stored if the store takes it soon.
    void end() {
        ended.countDown();
    }

    /// How far its archiver is; empty while none runs.
    Optional<ArchiverStatus> status() {
        return Optional.ofNullable(running.get()).map(Archiver::status);
    }

    @Override
    public void run() {
        try {
            while (!over(Duration.ZERO)) {
                turn();
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    private void turn() throws InterruptedException {
        try (var cluster = Cluster.open(home, known, clock)) {
            var stamp = known.stamp();
            var wanted = wanted(cluster);
            if (wanted.isPresent()) {
                archive(cluster, wanted.get(), stamp);
            } else {
                storeBacklog(cluster);
                if (cluster.record().state() == ClusterRecord.State.DESTROYED) {
                    end();
                }
                while (!over(LOOK) && stamp.equals(known.stamp())) {}
            }
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                end();
                return;
            }
            failed(problem.problem(), problem);
        } catch (IOException | RuntimeException | Error problem) {
            failed(String.valueOf(problem.getMessage()), problem);
        }
    }

    private static Optional<FlushSettings> wanted(Cluster cluster) throws IOException {
        return cluster.record().state() == ClusterRecord.State.ACTIVE
                ? cluster.spec().backup().archive()
                : Optional.empty();
    }

    /// @param stamp of what the settings were read from
    private void archive(Cluster cluster, FlushSettings flush, List<FileStamp> stamp)
            throws IOException, InterruptedException {
        watch.check();
        try (var opened = ClusterStore.open(home, cluster);
                var archiving = archiver(cluster, opened, flush)) {
            var archiver = archiving.archiver();
            running.set(archiver);
            var problem = new AtomicReference<@Nullable Exception>();
            var thread =
                    Thread.ofVirtual()
                            .name("archive-" + known.name())
                            .start(() -> {
                                try {
                                    archiver.run();
                                } catch (InterruptedException told) {
                                    Thread.currentThread().interrupt();
                                } catch (IOException | RuntimeException trouble) {
                                    problem.set(trouble);
                                } catch (Error broken) {
                                    problem.set(new IllegalStateException(broken));
                                    throw broken;
                                }
                            });
            try {
                accompany(cluster, archiver, thread, stamp);
            } finally {
                archiver.stop();
                if (!thread.join(END_PATIENCE)) {
                    thread.interrupt();
                    thread.join(END_PATIENCE);
                }
                running.set(null);
                note(archiver.status());
            }
            rethrow(problem.get());
        }
    }

    private ClusterArchiver archiver(Cluster cluster, ClusterStore opened, FlushSettings flush)
            throws IOException, InterruptedException {
        try {
            return ClusterArchiver.of(
                    cluster,
                    new Place(
                            opened.store(),
                            opened.address(),
                            duties.toolVersion(),
                            ClusterReconciler.PERSON,
                            watch::check,
                            clock),
                    ArchiveSettings.DEFAULT.withFlush(flush.flushEvery(), flush.flushBytes()));
        } catch (OperatorException lost) {
            try {
                storeBacklog(cluster);
            } catch (OperatorException | IOException away) {
                lost.addSuppressed(away);
            }
            throw lost;
        }
    }

    private void storeBacklog(Cluster cluster) throws IOException, InterruptedException {
        if (SpoolState.of(known).segments() == 0) {
            return;
        }
        var stored = 0;
        try (var opened = ClusterStore.open(home, cluster)) {
            if (retired() && !claimed(cluster, opened)) {
                return;
            }
            var backlog =
                    SpoolBacklog.of(
                            cluster,
                            opened.store(),
                            opened.address(),
                            watch::check,
                            clock.instant());
            while (!over(Duration.ZERO) && backlog.next()) {
                stored++;
            }
        }
        if (stored > 0) {
            LOG.atInfo()
                    .addKeyValue("cluster", known.name())
                    .addKeyValue("segments", stored)
                    .log("stored what the last archiver could not store");
            survey(cluster);
        }
    }

    private boolean retired() {
        return home.cluster(known.name())
                .filter(named -> named.directory().equals(known.directory()))
                .isEmpty();
    }

    /// A folder that never got a snapshot of it may be that of the next cluster of its name, and
    /// changes alone lead nowhere.
    private static boolean claimed(Cluster cluster, ClusterStore opened) throws IOException {
        var own = cluster.pki().signer().verifyingKey();
        return opened.backups().namedSigner().filter(own::equals).isPresent();
    }

    private static void rethrow(@Nullable Exception problem) throws IOException {
        switch (problem) {
            case IOException trouble -> throw trouble;
            case RuntimeException trouble -> throw trouble;
            case null, default -> {}
        }
    }

    /// Until it ends, is to end, or the specification changes.
    private void accompany(Cluster cluster, Archiver archiver, Thread thread, List<FileStamp> stamp)
            throws IOException, InterruptedException {
        var gapsSurveyed = -1;
        while (thread.isAlive() && !watch.stopping() && stamp.equals(known.stamp())) {
            var status = archiver.status();
            if (status.state() == State.FOLLOWING) {
                pause = PAUSE_FIRST;
                lastTrouble = "";
                if (status.gaps().size() > gapsSurveyed) {
                    gapsSurveyed = status.gaps().size();
                    survey(cluster);
                }
            }
            if (System.nanoTime() - writtenAt >= NOTE_EVERY.toNanos()) {
                note(status);
            }
            if (over(LOOK)) {
                return;
            }
        }
    }

    private void survey(Cluster cluster) throws InterruptedException {
        try {
            duties.survey().make(cluster);
        } catch (OperatorException | IOException unanswered) {
            LOG.atDebug().log("the store of {} was not surveyed", known.name(), unanswered);
        }
    }

    private void note(ArchiverStatus status) throws IOException {
        var now = System.nanoTime();
        if (!Optional.of(status).equals(noted) || now - writtenAt >= NOTE_SAME_EVERY.toNanos()) {
            noted = Optional.of(status);
            writtenAt = now;
            ArchiverHeartbeat.write(known, status, clock.instant());
        }
    }

    private void failed(String what, Throwable problem) throws InterruptedException {
        if (!what.equals(lastTrouble)) {
            lastTrouble = what;
            LOG.atWarn()
                    .addKeyValue("cluster", known.name())
                    .setCause(problem instanceof OperatorException ? null : problem)
                    .log("nothing is archived, tried again until it works: {}", what);
            try {
                ArchiverHeartbeat.trouble(known, what, clock.instant());
            } catch (IOException unwritten) {
                LOG.debug("the trouble is not noted", unwritten);
            }
        }
        var now = pause;
        var doubled = pause.multipliedBy(2);
        pause = doubled.compareTo(PAUSE_MAX) > 0 ? PAUSE_MAX : doubled;
        var _ = over(now);
    }

    private boolean over(Duration wait) throws InterruptedException {
        return ended.await(wait.toMillis(), TimeUnit.MILLISECONDS);
    }
}
