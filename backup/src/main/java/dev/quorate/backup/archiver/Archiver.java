package dev.quorate.backup.archiver;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Hole;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stopped;
import dev.quorate.backup.archiver.WatchOutcome.TooFarBehind;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.RevisionCheck;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Archives every change of a cluster, for as long as it runs: follows a watch of the whole key
/// space, seals segments of whole revisions and brings them into the store.
///
/// Nothing that it knows matters to the next one: killed anywhere, it goes on from what the store
/// and its spool have. What it can no longer get becomes a gap with a name, and a new snapshot for
/// the changes after it to start from; it never leaves anything out silently.
public final class Archiver {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);
    private static final Set<ErrorCode> LASTING_REFUSALS =
            Set.of(ErrorCode.STORE_OF_ANOTHER_CLUSTER, ErrorCode.FOREIGN_CLUSTER);

    /// While etcd reads the history for one watch, no other is opened
    /// (`server/storage/mvcc/watchable_store.go`, syncWatchers), and giving up makes it worse.
    private static final Duration WATCH_PATIENCE = Duration.ofSeconds(60);

    private static final Duration DRAIN_MAX = Duration.ofSeconds(20);

    /// A member that leaves out a revision may have a reason that passes; all of them, again and
    /// again, have not.
    static final int HOLES_MAX = 6;

    /// The data of one member may be damaged, so another has to tell the same of the cluster.
    static final int WITNESSES = 2;

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final ResumePointResolver positions;
    private final LeaseTtlFetcher leases;
    private final SegmentUploader publication;
    private final MergedSegmentCleaner tidying;
    private final CountDownLatch stop = new CountDownLatch(1);
    private int holes;

    /// Members that had another history than the archived one, since that last went on.
    private final Set<Endpoint> setBack = new HashSet<>();

    /// Members that have other data than the snapshot that the chain starts from.
    private Set<Endpoint> astray = Set.of();

    /// How many revisions the archive may be behind; 0 while that is to be found out. A busy
    /// cluster goes on while a snapshot is stored, and another would be as far behind.
    private long behindMax;

    public Archiver(ArchiverSetup setup) {
        this.setup = setup;
        this.spool = new Spool(setup.spool(), setup.storeIdentity());
        this.progress = new ArchiverProgress(spool);
        this.positions = new ResumePointResolver(setup, spool, progress);
        this.leases = new LeaseTtlFetcher(setup.changes(), setup.clock(), setup.settings());
        this.publication = new SegmentUploader(spool, setup.log(), setup.gate(), progress);
        this.tidying = new MergedSegmentCleaner(setup.log(), setup.gate(), setup.spool());
    }

    /// How far it is; from any thread, at any time.
    public ArchiverStatus status() {
        return progress.status();
    }

    /// Asks it to end: what it has received is sealed, and published if the store takes it soon.
    public void stop() {
        stop.countDown();
    }

    /// Works until it is stopped or interrupted. Trouble with members and store is waited for.
    ///
    /// @throws OperatorException when the members turn out to be of another cluster, or the store's
    ///   folder to be another's
    public void run() throws IOException, InterruptedException {
        var inspection =
                new ClusterSampler(
                        setup.changes(),
                        setup.etcd(),
                        setup.sources(),
                        new AuthChangeSnapshots(setup.bases(), positions::users),
                        positions::takeLateBase,
                        setup.settings(),
                        progress,
                        setup.clock());
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                start(threads, publication::run);
                start(threads, inspection::run);
                start(threads, inspection::runForSamples);
                start(threads, inspection::runForUsers);
                start(threads, () -> leases.run(this::followed));
                start(threads, tidying::run);
                archive();
                spool.awaitBelow(0, DRAIN_MAX);
            } finally {
                threads.shutdownNow();
            }
        } finally {
            progress.state(State.ENDED);
        }
    }

    /// Brings the next segment of the spool into the store.
    ///
    /// @return whether there is nothing to be tried again
    boolean publish() throws InterruptedException {
        return publication.next(Duration.ZERO);
    }

    /// Takes the snapshot that a chain lacks which has begun without one.
    void takeLateBase() throws IOException, InterruptedException {
        positions.takeLateBase();
    }

    /// Deletes from the store what merged segments have held since the last time.
    void tidy() throws IOException, InterruptedException {
        tidying.tidy();
    }

    @FunctionalInterface
    private interface Work {
        void run() throws InterruptedException;
    }

    private void start(ExecutorService threads, Work work) {
        threads.execute(() -> {
            try {
                work.run();
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException wrong) {
                progress.fail(wrong);
            } catch (Error wrong) {
                // As when memory outside the heap runs out: whoever waits for this thread must
                // know.
                progress.fail(new IllegalStateException(wrong));
                throw wrong;
            }
        });
    }

    private Endpoint followed() throws InterruptedException {
        while (true) {
            var endpoint = progress.endpoint();
            if (endpoint.isPresent()) {
                return endpoint.get();
            }
            SegmentUploader.pause(setup.settings().rest());
        }
    }

    private boolean stopping() {
        return stop.getCount() == 0;
    }

    /// Follows the cluster until it is stopped. What it seals is left in the spool.
    void archive() throws IOException, InterruptedException {
        var start = untilDone(positions::resume);
        while (start.isPresent()) {
            var at = start.get();
            progress.startFrom(at.position().lineage(), at.position().revision(), at.inStore());
            var ended = archive(at);
            if (ended instanceof Stopped) {
                return;
            }
            LOG.atWarn()
                    .addKeyValue("cluster", setup.backups().cluster())
                    .addKeyValue("revision", progress.receivedRevision())
                    .log("the archive cannot be continued: {}", ended);
            progress.state(State.TAKING_BASE);
            start = untilDone(() -> positions.after(ended));
        }
    }

    /// Follows one chain as far as it goes.
    private WatchOutcome archive(ChainStart start) throws IOException, InterruptedException {
        setBack.clear();
        astray = start.astray();
        behindMax = start.begins() ? 0 : setup.settings().catchUpRevisionsMax();
        var sealing = setup.chains().of(start.position().lineage());
        try (var tail = ActiveSegment.open(spool.tail(), start.position(), sealing)) {
            var follower =
                    new WatchConsumer(
                            tail,
                            spool,
                            setup.gate(),
                            setup.settings(),
                            progress,
                            leases,
                            setup.key(),
                            setup.clock(),
                            this::stopping,
                            start.earliest());
            while (true) {
                var ended = followAny(tail, follower, start.beforeLast(), sealing.key());
                follower.seal();
                if (!(ended instanceof SpoolFull)) {
                    return ended;
                }
                progress.state(State.SPOOL_FULL);
                while (!stopping()
                        && !spool.awaitBelow(
                                setup.settings().spoolBytesMax() / 2, setup.settings().rest())) {
                    progress.throwFailure();
                }
            }
        }
    }

    /// Follows one member after another, until something else than a lost member ends it.
    private WatchOutcome followAny(
            ActiveSegment tail,
            WatchConsumer follower,
            Optional<ChainHash> beforeFirst,
            ChainKey key)
            throws IOException, InterruptedException {
        while (!stopping()) {
            progress.state(State.CONNECTING);
            follower.sealWhenOld();
            var members = sources();
            for (var endpoint : members) {
                var known = tail.beforeLast().or(() -> beforeFirst);
                var ended = follow(endpoint, tail, follower, known, key);
                if (!passing(ended, endpoint, members.size())) {
                    return ended;
                }
                LOG.atDebug().addKeyValue("member", endpoint).log("not followed: {}", ended);
                follower.sealWhenOld();
                // A cluster that was set back may soon be past what is archived.
                if (!(ended instanceof RolledBack)
                        && stop.await(setup.settings().rest().toMillis(), TimeUnit.MILLISECONDS)) {
                    break;
                }
            }
            progress.throwFailure();
        }
        return new Stopped();
    }

    /// @param members that serve
    private boolean passing(WatchOutcome ended, Endpoint endpoint, int members) {
        return switch (ended) {
            case Lost(var reason) -> {
                progress.problem(reason);
                yield true;
            }
            case Hole hole -> {
                progress.problem(
                        "revision %d came where %d was due"
                                .formatted(hole.found(), hole.expected()));
                holes++;
                yield holes < HOLES_MAX;
            }
            case RolledBack(var how) -> {
                progress.problem("member %s: %s".formatted(endpoint, how));
                setBack.add(endpoint);
                yield setBack.size() < Math.min(WITNESSES, members);
            }
            case Stopped _, Compacted _, TooFarBehind _, SpoolFull _ -> false;
        };
    }

    private List<Endpoint> sources() throws IOException, InterruptedException {
        try {
            var members = setup.sources().inOrder();
            if (!members.isEmpty()) {
                return members;
            }
            progress.problem("no member serves");
        } catch (OperatorException none) {
            progress.problem(String.valueOf(none.getMessage()));
        }
        stop.await(setup.settings().rest().toMillis(), TimeUnit.MILLISECONDS);
        return List.of();
    }

    private WatchOutcome follow(
            Endpoint endpoint,
            ActiveSegment tail,
            WatchConsumer follower,
            Optional<ChainHash> beforeLast,
            ChainKey key)
            throws IOException, InterruptedException {
        var changes = setup.changes();
        var patience = setup.settings().patience();
        try {
            // It proves that the member has a leader, too.
            var now = changes.revision(endpoint, patience);
            setup.requireSameCluster(now.clusterId(), tail.position().lineage());
            long last = tail.revision();
            if (now.revision() < last) {
                return new RolledBack(
                        "the cluster is at revision %d, and %d is archived"
                                .formatted(now.revision(), last));
            }
            long behind = now.revision() - last;
            if (behindMax == 0) {
                // Twice as many: the first member that is followed may be lost at once.
                behindMax = Math.max(2 * behind, setup.settings().catchUpRevisionsMax());
            }
            if (behind > behindMax) {
                return new TooFarBehind(now.revision());
            }
            if (compactedAtNext(endpoint, last, now.revision())) {
                return new Compacted(last + 1);
            }
            if (astray.contains(endpoint)) {
                return new RolledBack("it has other data than the newest snapshot");
            }
            // A compaction at the last revision may have changed what there is of it.
            var checks = beforeLast.isPresent() && changes.readable(endpoint, last - 1, patience);
            try (var stream = changes.watch(endpoint, checks ? last : last + 1, WATCH_PATIENCE)) {
                progress.connected(endpoint);
                var received = progress.receivedRevision();
                var ended =
                        follower.follow(
                                stream,
                                checks
                                        ? beforeLast.map(before ->
                                                new RevisionCheck(before, tail.position(), key))
                                        : Optional.empty());
                if (tail.revision() > received) {
                    holes = 0;
                    setBack.clear();
                }
                return ended;
            }
        } catch (EtcdException unanswered) {
            return new Lost(String.valueOf(unanswered.getMessage()));
        }
    }

    /// A watch that begins where history was compacted is taken, and etcd before 3.4.34 and 3.5.16
    /// leaves the deletions of that revision out of it: nobody would notice.
    private boolean compactedAtNext(Endpoint endpoint, long last, long now)
            throws EtcdException, InterruptedException {
        var patience = setup.settings().patience();
        return now > last
                && !setup.changes().readable(endpoint, last, patience)
                && setup.changes().readable(endpoint, last + 1, patience);
    }

    @FunctionalInterface
    private interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    /// Tries again until it succeeds, with pauses that grow: an attempt may read a whole snapshot.
    ///
    /// @return empty when it was stopped before
    private <T> Optional<T> untilDone(Attempt<T> attempt) throws InterruptedException {
        var pause = setup.settings().rest();
        while (!stopping()) {
            progress.throwFailure();
            try {
                return Optional.of(attempt.run());
            } catch (OperatorException refused) {
                if (refused.failure() == Failure.REFUSED
                        && LASTING_REFUSALS.contains(refused.code())) {
                    throw refused;
                }
                progress.problem(String.valueOf(refused.getMessage()));
            } catch (IOException trouble) {
                progress.problem(String.valueOf(trouble.getMessage()));
            }
            stop.await(pause.toMillis(), TimeUnit.MILLISECONDS);
            pause = SegmentUploader.min(pause.multipliedBy(2), PAUSE_MAX);
        }
        return Optional.empty();
    }
}
