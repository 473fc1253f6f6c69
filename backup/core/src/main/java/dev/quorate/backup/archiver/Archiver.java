package dev.quorate.backup.archiver;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.Skipped;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stalled;
import dev.quorate.backup.archiver.WatchOutcome.Stopped;
import dev.quorate.backup.archiver.WatchOutcome.TooFarBehind;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainHashCheck;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/// Continuously archives all changes of a cluster. It watches the whole key space, writes segments
/// of complete revisions and uploads them.
///
/// It can be killed at any point and resumes from the store and the spool. Revisions that it can no
/// longer fetch are never skipped silently: it records a gap and takes a new base snapshot.
public final class Archiver {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);
    private static final Set<ErrorCode> FATAL_ERRORS =
            Set.of(ErrorCode.STORE_OF_ANOTHER_CLUSTER, ErrorCode.FOREIGN_CLUSTER);

    /// etcd opens no other watch while it reads the history for one
    /// (`server/storage/mvcc/watchable_store.go`, syncWatchers), so retrying early makes the delay
    /// worse.
    private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration DRAIN_MAX = Duration.ofSeconds(20);

    /// Waiting for a running backup is a problem only if it takes this long.
    static final Duration LOCK_WAIT_MAX = Duration.ofMinutes(30);

    /// The number of times that watches may skip a revision before the loss is treated as
    /// permanent.
    static final int SKIPS_MAX = 6;

    /// The number of members that must confirm a rollback, because a single member may be corrupt.
    static final int ROLLBACK_CONFIRMATIONS = 2;

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final ResumePointResolver resolver;
    private final LeaseTtlFetcher leases;
    private final SegmentUploader uploader;
    private final MergedSegmentCleaner cleaner;
    private final AuthChangeSnapshots users;
    private final ClusterSampler sampler;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final ChangeListener listener;
    private int skips;

    /// The members whose history has differed from the archive since it last advanced.
    private final Set<Endpoint> rolledBack = new HashSet<>();

    /// The stored states that have already ended a chain.
    private final Set<RecordedState> contested = ConcurrentHashMap.newKeySet();

    /// The member whose changes a snapshot has contradicted. It is watched only if no other is
    /// healthy.
    private Optional<Endpoint> distrusted = Optional.empty();

    /// The audit of the chain, while its watch is open.
    private volatile Optional<ChainAudit> audit = Optional.empty();

    /// The maximum lag in revisions, or 0 until it is determined. A busy cluster advances while a
    /// snapshot is uploaded, so another snapshot would not reduce the initial lag.
    private long behindMax;

    /// Whether the current chain has been connected before.
    private boolean reconnecting;

    public Archiver(ArchiverSetup setup, ChangeListener listener) {
        this.listener = listener;
        this.setup = setup;
        this.spool = new Spool(setup.state(), setup.storeId());
        this.progress = new ArchiverProgress(spool);
        this.resolver = new ResumePointResolver(setup, spool, progress);
        this.leases = new LeaseTtlFetcher(setup.watchClient(), setup.clock(), setup.settings());
        this.uploader = new SegmentUploader(spool, setup.log(), setup.gate(), progress);
        this.cleaner =
                new MergedSegmentCleaner(
                        setup.storeId(),
                        setup.gate(),
                        SpoolState.directory(setup.state()),
                        CleanupRefusal.ofPrimary(setup.state()));
        this.users =
                new AuthChangeSnapshots(
                        resolver::takeSnapshot, resolver::users, this::recordAuth, setup.clock());
        this.sampler = newSampler();
    }

    /// Returns the current status. Thread-safe.
    public ArchiverStatus status() {
        return progress.status();
    }

    /// Requests a stop. Received changes are finalized, and uploaded if the store accepts them in
    /// time.
    public void stop() {
        stop.countDown();
    }

    /// Runs until stopped or interrupted, retrying after member and store errors.
    ///
    /// @throws OperatorException if the members or the repository belong to another cluster
    public void run() throws IOException, InterruptedException {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                start(threads, uploader::run);
                start(threads, sampler::run);
                start(threads, sampler::runForStalls);
                start(threads, sampler::runForSamples);
                start(threads, sampler::runForUsers);
                start(threads, this::fetchLeases);
                start(threads, this::runCleanups);
                start(threads, this::runAudits);
                archive();
                spool.awaitBelow(0, DRAIN_MAX);
            } finally {
                threads.shutdownNow();
            }
        } finally {
            progress.state(State.STOPPED);
        }
    }

    /// Uploads the next spooled segment, if any.
    ///
    /// @return false if the upload must be retried
    boolean publish() throws InterruptedException {
        return uploader.next(Duration.ZERO);
    }

    /// Takes the pending base snapshot, if a chain started without one.
    void takePendingSnapshot() throws IOException, InterruptedException {
        resolver.takePendingSnapshot();
    }

    /// Deletes the segments that were already redundant at the previous call.
    void cleanUp() throws IOException, InterruptedException {
        cleaner.cleanUp(setup.log());
    }

    /// Compares the running chain with this manager's snapshots and with the store.
    void audit() throws EtcdException, IOException, InterruptedException {
        var running = audit.orElseThrow();
        running.compareOwnSnapshots();
        var _ = running.readStore();
    }

    private void runCleanups() throws InterruptedException {
        // Add jitter: the daemon starts all clusters at once, and each catalog needs memory.
        long jitter = ThreadLocalRandom.current().nextLong(MergedSegmentCleaner.EVERY.toSeconds());
        Deadline.pause(Duration.ofSeconds(jitter));
        while (true) {
            cleanUpIfUseful();
            Deadline next = Deadline.after(MergedSegmentCleaner.EVERY);
            while (!next.expired()) {
                Deadline.pause(MergedSegmentCleaner.RETRY);
                tryCleanup(() -> cleaner.deleteDue(setup.log()));
            }
        }
    }

    /// Runs one of the hourly cleanups.
    void cleanUpIfUseful() throws InterruptedException {
        long uploads = progress.status().uploads().segments();
        tryCleanup(() -> cleaner.cleanUpIfUseful(setup.log(), uploads));
    }

    private interface Cleanup {
        void run() throws IOException, InterruptedException;
    }

    private static void tryCleanup(Cleanup cleanup) throws InterruptedException {
        try {
            cleanup.run();
        } catch (OperatorException | IOException failed) {
            // Status reports a refusal and an outage of the store.
            LOG.atDebug().setCause(failed).log("cannot delete the parts of merged segments");
        }
    }

    private void runAudits() throws InterruptedException {
        while (true) {
            setup.clock().pause(setup.settings().pollEvery());
            var running = audit;
            try {
                if (running.isPresent()) {
                    running.get().poll();
                }
            } catch (EtcdException
                    | IOException
                    | UncheckedIOException
                    | OperatorException failed) {
                LOG.atDebug().setCause(failed).log("cannot compare the archive with the store");
            }
        }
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
                // For example, direct memory is exhausted. The main loop must learn that this
                // thread died.
                progress.fail(new IllegalStateException(wrong));
            }
        });
    }

    private Endpoint followed() throws InterruptedException {
        while (true) {
            var endpoint = progress.endpoint();
            if (endpoint.isPresent()) {
                return endpoint.get();
            }
            setup.clock().pause(setup.settings().retryDelay());
        }
    }

    private boolean stopping() {
        return stop.getCount() == 0;
    }

    /// Watches the cluster and writes segments to the spool until stopped.
    void archive() throws IOException, InterruptedException {
        var start = retry(resolver::resume);
        while (start.isPresent()) {
            var at = start.get();
            progress.startFrom(at.position().lineage(), at.position().revision(), at.inStore());
            var end = archive(at);
            var ended = end.outcome();
            if (ended instanceof Stopped) {
                return;
            }
            LOG.atWarn()
                    .addKeyValue("cluster", setup.repository().cluster())
                    .addKeyValue("revision", progress.receivedRevision())
                    .log("cannot continue the archive, starting a new chain: {}", ended);
            progress.state(State.SNAPSHOTTING);
            start = retry(() -> resolver.after(ended, end.findings()));
        }
    }

    /// The parts that live as long as one chain.
    private record Chain(
            ChainStart start,
            ChainKey key,
            ActiveSegment active,
            WatchConsumer consumer,
            MemberCheck check,
            ChainAudit audit) {}

    private record ChainEnd(WatchOutcome outcome, ArchiverFindings findings) {}

    /// Archives one chain until it cannot be continued.
    private ChainEnd archive(ChainStart start) throws IOException, InterruptedException {
        rolledBack.clear();
        reconnecting = false;
        behindMax = start.begins() ? 0 : setup.settings().catchUpRevisionsMax();
        var lineage = start.position().lineage();
        var encryption = setup.chains().of(lineage);
        try (var active = ActiveSegment.open(spool.activeFile(), start.position(), encryption);
                var digests = new ChainDigests()) {
            var check = new MemberCheck(setup, start, active, digests, encryption.enabled());
            var chainAudit = new ChainAudit(setup, progress, digests, lineage, contested);
            var consumer =
                    new WatchConsumer(
                            setup,
                            active,
                            digests,
                            spool,
                            progress,
                            leases,
                            () -> interruption(chainAudit, check),
                            earliestChange(start),
                            listener);
            var chain = new Chain(start, encryption.key(), active, consumer, check, chainAudit);
            return finish(chain, followWhileSpoolHasRoom(chain));
        }
    }

    /// Returns a lower bound for the times of a chain's changes. The store knows only the time of
    /// the last change, so without the previous run's last poll, a short restart would put the
    /// whole quiet period before it in doubt.
    private Instant earliestChange(ChainStart start) throws IOException {
        LogPosition position = start.position();
        return ArchiverHeartbeat.read(setup.state())
                .filter(last -> last.lineageId().isEmpty() || last.isOf(position.lineage()))
                .filter(last -> last.archivedRevision() <= position.revision())
                .flatMap(ArchiverHeartbeat::currentAsOf)
                .filter(polled ->
                        polled.isAfter(start.earliest())
                                && !polled.isAfter(setup.clock().instant()))
                .orElse(start.earliest());
    }

    private Optional<WatchOutcome> interruption(ChainAudit chainAudit, MemberCheck check) {
        if (stopping()) {
            return Optional.of(new Stopped());
        }
        if (progress.superseded()) {
            return Optional.of(new WatchOutcome.Superseded());
        }
        var rollback = progress.rollback();
        if (rollback.isPresent()) {
            return Optional.of(new RolledBack(rollback.get().text()));
        }
        if (check.digestsDue()) {
            return Optional.of(new WatchOutcome.Reopen());
        }
        return chainAudit.outcome();
    }

    private WatchOutcome followWhileSpoolHasRoom(Chain chain)
            throws IOException, InterruptedException {
        while (true) {
            WatchOutcome ended;
            try {
                ended = followAny(chain);
            } catch (OperatorException replaced) {
                // If another cluster has taken over the endpoints, the received changes cannot be
                // fetched again.
                chain.consumer().flush();
                throw replaced;
            }
            chain.consumer().flush();
            if (!(ended instanceof SpoolFull full)) {
                return ended;
            }
            progress.spoolFull(full.cause());
            awaitRoom(full);
        }
    }

    private void awaitRoom(SpoolFull full) throws InterruptedException {
        var interval = setup.settings().retryDelay();
        while (!stopping()) {
            if (spool.awaitBelow(setup.settings().spoolBytesMax() / 2, interval)) {
                if (spool.canResume(full.discardedBytes())) {
                    return;
                }
                setup.clock().await(stop, interval);
            }
            progress.throwFailure();
        }
    }

    /// Collects what the next snapshot needs to know, before the chain's digests are gone.
    private ChainEnd finish(Chain chain, WatchOutcome ended) throws InterruptedException {
        var position = chain.check().position();
        var followed = reconnecting ? Optional.of(position) : Optional.<RecordedState>empty();
        var findings = ArchiverFindings.NONE;
        if (ended instanceof RolledBack(_, var differing)) {
            findings =
                    new ArchiverFindings(
                            followed, differing.isEmpty() ? List.of(position) : differing);
        } else if (ended instanceof WatchOutcome.Contested(_, var differing)) {
            contested.addAll(differing);
            findings = new ArchiverFindings(followed, differing);
        } else if (ended instanceof WatchOutcome.Mismatched) {
            distrusted = progress.endpoint();
        } else {
            compareLastSnapshots(chain.audit());
        }
        return new ChainEnd(ended, findings);
    }

    private void compareLastSnapshots(ChainAudit chainAudit) throws InterruptedException {
        try {
            chainAudit.compareOwnSnapshots();
            if (chainAudit.outcome().orElse(null) instanceof WatchOutcome.Mismatched mismatch) {
                resolver.recordMismatch(mismatch);
            }
        } catch (IOException | OperatorException failed) {
            LOG.atDebug()
                    .setCause(failed)
                    .log("cannot record the comparison of the last snapshots");
        }
    }

    /// Watches one member after another, until the outcome is one that another member cannot fix.
    private WatchOutcome followAny(Chain chain) throws IOException, InterruptedException {
        var consumer = chain.consumer();
        var refusals = Backoff.standard();
        while (!stopping()) {
            progress.state(State.CONNECTING);
            consumer.flushIfDue();
            var members = sources();
            boolean allRefuse = !members.isEmpty();
            for (var endpoint : members) {
                var ended = follow(endpoint, chain);
                while (ended instanceof WatchOutcome.Reopen) {
                    ended = follow(endpoint, chain);
                }
                if (!shouldRetry(ended, endpoint, members.size())) {
                    return ended;
                }
                allRefuse &= ended instanceof Lost lost && lost.permanent();
                LOG.atDebug()
                        .addKeyValue("member", endpoint)
                        .log("watch ended, trying the next member: {}", ended);
                consumer.flushIfDue();
                // Check the next member immediately: a rolled-back cluster may soon pass the
                // archived revision.
                if (!(ended instanceof RolledBack)
                        && setup.clock().await(stop, setup.settings().retryDelay())) {
                    break;
                }
            }
            progress.throwFailure();
            if (allRefuse) {
                consumer.flush();
                setup.clock().await(stop, refusals.next());
            } else {
                refusals.reset();
            }
        }
        return new Stopped();
    }

    /// Records the problem and returns whether another member should be tried.
    ///
    /// @param members the number of healthy members
    private boolean shouldRetry(WatchOutcome ended, Endpoint endpoint, int members) {
        return switch (ended) {
            case Lost(var reason, _) -> {
                progress.problem(reason);
                yield true;
            }
            case Skipped hole -> {
                progress.problem(
                        "the watch returned revision %d, expected %d"
                                .formatted(hole.found(), hole.expected()));
                skips++;
                yield skips < SKIPS_MAX;
            }
            case RolledBack rollback -> {
                progress.problem("member %s: %s".formatted(endpoint, rollback.how()));
                rolledBack.add(endpoint);
                yield rolledBack.size() < Math.min(ROLLBACK_CONFIRMATIONS, members);
            }
            case WatchOutcome.Reopen _ -> true;
            case Stopped _,
                    Compacted _,
                    TooFarBehind _,
                    Stalled _,
                    WatchOutcome.Superseded _,
                    WatchOutcome.Contested _,
                    WatchOutcome.Mismatched _,
                    SpoolFull _ ->
                    false;
        };
    }

    private List<Endpoint> sources() throws IOException, InterruptedException {
        try {
            var members = setup.sources().inOrder();
            if (!members.isEmpty()) {
                sampler.know(members);
                return members.stream()
                        .sorted(
                                Comparator.comparing(
                                        member -> distrusted.equals(Optional.of(member))))
                        .toList();
            }
            progress.problem("no member is healthy");
        } catch (OperatorException none) {
            progress.problem(String.valueOf(none.getMessage()));
        }
        setup.clock().await(stop, setup.settings().retryDelay());
        return List.of();
    }

    private WatchOutcome follow(Endpoint endpoint, Chain chain)
            throws IOException, InterruptedException {
        var active = chain.active();
        var changes = setup.watchClient();
        var timeout = setup.settings().timeout();
        try {
            // This linearizable read also confirms that the member has a leader.
            var now = changes.revision(endpoint, timeout);
            setup.requireSameCluster(now.clusterId(), active.position().lineage());
            long last = active.revision();
            if (now.revision() < last) {
                return new RolledBack(
                        "the cluster is at revision %d, but the archive is already at %d"
                                .formatted(now.revision(), last));
            }
            long behind = now.revision() - last;
            if (behind == 0) {
                resolver.caughtUp();
            }
            if (behindMax == 0) {
                // Allow twice the initial lag, because the first watch may fail immediately.
                behindMax = Math.max(2 * behind, setup.settings().catchUpRevisionsMax());
            }
            if (behind > behindMax) {
                return new TooFarBehind(now.revision());
            }
            if (compactedAtNext(endpoint, last, now.revision())) {
                return new Compacted(last + 1);
            }
            return watch(endpoint, chain);
        } catch (EtcdException unanswered) {
            return Lost.of(unanswered);
        }
    }

    /// Watches a member whose history continues the chain. The first connection compares all data.
    /// Later ones compare only the events of the last revision, if those are available.
    private WatchOutcome watch(Endpoint endpoint, Chain chain)
            throws EtcdException, IOException, InterruptedException {
        var active = chain.active();
        long last = active.revision();
        var lastEvents = lastEvents(endpoint, chain);
        // The watch comes first, so that a compaction during the comparison leaves no gap.
        try (var stream =
                setup.watchClient()
                        .watch(endpoint, lastEvents.isPresent() ? last : last + 1, WATCH_TIMEOUT)) {
            if (chain.check().digestsDue()
                    || (lastEvents.isEmpty() && setup.sources().mayBeRolledBack())) {
                chain.consumer().cut();
                var differing = chain.check().differences(endpoint);
                if (!differing.isEmpty()) {
                    return new RolledBack(
                            "its data at revision %d differs from the backups"
                                    .formatted(differing.getFirst().revision()),
                            differing);
                }
            }
            sampler.markWatchStart(endpoint);
            progress.connected(endpoint);
            setup.ledger().watching(active.position().lineage(), endpoint, setup.writer());
            reconnecting = true;
            audit = Optional.of(chain.audit());
            var ended =
                    lastEvents.isPresent()
                            ? chain.consumer().follow(stream, lastEvents.get())
                            : chain.consumer().follow(stream);
            if (active.revision() > last) {
                skips = 0;
                rolledBack.clear();
            }
            return ended;
        } finally {
            audit = Optional.empty();
        }
    }

    /// Returns a check of the last revision's events against the member's, or empty if they cannot
    /// be read again. A compaction at the last revision may have removed some of its events.
    private Optional<ChainHashCheck> lastEvents(Endpoint endpoint, Chain chain)
            throws EtcdException, InterruptedException {
        var position = chain.active().position();
        var beforeLast = chain.active().beforeLast().or(chain.start()::beforeLast);
        if (beforeLast.isEmpty()
                || !setup.watchClient()
                        .readable(endpoint, position.revision() - 1, setup.settings().timeout())) {
            return Optional.empty();
        }
        return Optional.of(new ChainHashCheck(beforeLast.get(), position, chain.key()));
    }

    /// Detects a compaction at exactly the next revision. etcd accepts a watch from that revision,
    /// but before 3.4.34 and 3.5.16 it silently omits the revision's deletions.
    private boolean compactedAtNext(Endpoint endpoint, long last, long now)
            throws EtcdException, InterruptedException {
        var timeout = setup.settings().timeout();
        return now > last
                && !setup.watchClient().readable(endpoint, last, timeout)
                && setup.watchClient().readable(endpoint, last + 1, timeout);
    }

    @FunctionalInterface
    private interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    /// Retries until the attempt succeeds. The backoff is exponential, because an attempt may
    /// download a whole snapshot.
    ///
    /// @return empty if the archiver was stopped first
    private <T> Optional<T> retry(Attempt<T> attempt) throws InterruptedException {
        var backoff = new Backoff(setup.settings().retryDelay(), PAUSE_MAX);
        var overdue = setup.clock().instant().plus(LOCK_WAIT_MAX);
        State activity = progress.status().state();
        while (!stopping()) {
            progress.throwFailure();
            try {
                return Optional.of(attempt.run());
            } catch (OperatorException refused) {
                if (refused.failure() == Failure.REFUSED && FATAL_ERRORS.contains(refused.code())) {
                    throw refused;
                }
                if (refused.code() == ErrorCode.SCRATCH_SPACE) {
                    progress.spoolFull(Spool.cause(refused));
                } else {
                    progress.state(activity);
                }
                if (refused.code() != ErrorCode.CLUSTER_BUSY
                        || setup.clock().instant().isAfter(overdue)) {
                    progress.problem(String.valueOf(refused.getMessage()));
                }
            } catch (IOException trouble) {
                progress.state(activity);
                progress.problem(String.valueOf(trouble.getMessage()));
            }
            setup.clock().await(stop, backoff.next());
        }
        return Optional.empty();
    }

    private ClusterSampler newSampler() {
        return new ClusterSampler(
                setup.watchClient(),
                setup.etcd(),
                setup.sources(),
                users,
                resolver::takePendingSnapshot,
                setup.settings(),
                progress,
                setup.clock());
    }

    private void recordAuth(AuthChangeSnapshots.Change seen)
            throws IOException, InterruptedException {
        LineageId lineage = progress.lineage().orElseThrow();
        WatchClient.StoreRevision now;
        try {
            now = setup.watchClient().revision(followed(), setup.settings().timeout());
        } catch (EtcdException unanswered) {
            throw new IOException(unanswered);
        }
        setup.requireSameCluster(now.clusterId(), lineage);
        var change =
                new AuthChange(
                        lineage,
                        setup.writer().id(),
                        seen.auth(),
                        now.revision(),
                        setup.clock().instant(),
                        seen.before());
        setup.gate().pass();
        setup.log().record(change, setup.key());
    }

    /// Asks for the TTLs of leases until interrupted.
    void fetchLeases() throws InterruptedException {
        leases.run(this::followed);
    }

    /// Polls the users and roles once, and takes a snapshot if they have changed.
    void pollUsers() throws EtcdException, IOException, InterruptedException {
        newSampler().pollAuth(progress.endpoint().orElseThrow());
    }

    /// Polls the revision and audits the chain once, as two threads of [#run] do regularly.
    void poll() throws EtcdException, IOException, InterruptedException {
        var endpoint = progress.endpoint();
        if (endpoint.isPresent()) {
            newSampler().pollRevision(endpoint.get());
        }
        var running = audit;
        if (running.isPresent()) {
            running.get().poll();
        }
    }
}
