package dev.quorate.app.automation;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterPruner;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.backup.archiver.MergedSegmentCleaner;
import dev.quorate.backup.copy.CopyMemory;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.KeptStores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Keeps the secondary store of one cluster current, and applies retention there. It takes none of
/// the cluster's locks, so a store that hangs cannot delay a backup.
///
/// Most runs copy only this process's uploads, and send no request if there are none. A run lists
/// and compares both stores every hour, after a failure, after a command has uploaded something or
/// changed the cluster, and before anything is deleted in the secondary store.
public final class SecondaryCopier {
    public static final Duration INTERVAL = Duration.ofSeconds(15);
    private static final Duration COMPARISON_INTERVAL = Duration.ofHours(1);
    private static final Logger LOG = LoggerFactory.getLogger(SecondaryCopier.class);

    /// Retention is due for all clusters at the same time, and each catalog takes memory.
    private static final Semaphore CATALOGS = new Semaphore(4);

    private final AutomationService automation;
    private final ManagerState directory;
    private final StoreOpener stores;
    private final KeptStores kept;
    private final Function<BackupScope, CopyService> copies;
    private final StoredClusterState state;
    private final Map<StoredObject, String> rejected = new HashMap<>();

    /// A copy that overlaps with a rotation rejects the objects of the new key.
    private Optional<VerifyingKey> rejectedBy = Optional.empty();

    private Optional<MergedSegmentCleaner> cleaner = Optional.empty();
    private Deadline retryDue = Deadline.EXPIRED;
    private Deadline cleanupDue;
    private CopyMemory memory = CopyMemory.none();
    private Deadline comparisonDue = Deadline.EXPIRED;

    /// Repeats a comparison that has found problems, so that they end soon after their remedy.
    private final Backoff retries = new Backoff(INTERVAL, COMPARISON_INTERVAL);

    /// The result of the last comparison. Its problems last until the next one.
    private Optional<CopyService.Copied> comparison = Optional.empty();

    private Optional<Inputs> lastInputs = Optional.empty();
    private HighWatermark lastExpected = HighWatermark.NONE;

    /// Changes when the stores may differ by more than this process's uploads.
    private record Inputs(
            StoreAddress from,
            StoreAddress to,
            List<StateStamp> state,
            Optional<VerifyingKey> signer,
            Optional<String> request) {}

    SecondaryCopier(
            AutomationService automation,
            ManagerState directory,
            StoreOpener stores,
            KeptStores kept,
            Function<BackupScope, CopyService> copies,
            StoredClusterState state) {
        this.automation = automation;
        this.directory = directory;
        this.stores = stores;
        this.kept = kept;
        this.cleanupDue = Deadline.after(MergedSegmentCleaner.EVERY, automation.clock());
        this.copies = copies;
        this.state = state;
    }

    /// Copies once. The status reports failures.
    public void run() throws InterruptedException {
        try {
            if (!automation.stateAvailable()
                    || directory.spec(state).backup().secondary().isEmpty()
                    || !Set.of(State.ACTIVE, State.RESTORING).contains(state.record().state())) {
                return;
            }
            try (var cluster = automation.open(state)) {
                var secondary = cluster.spec().backup().secondary();
                if (secondary.isPresent()) {
                    copyAndMaintain(cluster, secondary.get());
                }
            }
        } catch (OperatorException | IOException e) {
            LOG.atDebug()
                    .addKeyValue("cluster", state.name())
                    .setCause(e)
                    .log("cannot maintain the secondary store");
        }
    }

    private void copyAndMaintain(Cluster cluster, StoreAddress to)
            throws IOException, InterruptedException {
        boolean prune = pruneIsDue(cluster, to);
        if (!prune && !cleanupDue.expired()) {
            if (catchUp(to) && cleaner(to).unfinished() && retryDue.expired()) {
                retryCleanup(cluster, to);
            }
            return;
        }
        // Retention must know every hold, also one that another machine has written.
        comparisonDue = Deadline.EXPIRED;
        // The next cleanup is due with the next comparison, so that it needs none of its own.
        var nextCleanup = Deadline.after(MergedSegmentCleaner.EVERY, automation.clock());
        if (catchUp(to) && CATALOGS.tryAcquire()) {
            try {
                if (prune) {
                    prune(cluster, to);
                } else {
                    cleanupDue = nextCleanup;
                    cleanUp(cluster, to);
                }
            } finally {
                CATALOGS.release();
            }
        }
    }

    private void gate() throws IOException {
        automation.watch(state).check();
    }

    /// Repeats a long copy at once, because its lag already exceeds the interval.
    private boolean catchUp(StoreAddress to) throws IOException, InterruptedException {
        var next = Deadline.after(INTERVAL);
        return copy(to) && (!next.expired() || copy(to));
    }

    /// @return false after a failure
    private boolean copy(StoreAddress to) throws IOException, InterruptedException {
        var start = automation.clock().instant();
        var status = SecondaryStatus.read(state, to);
        try (var cluster = automation.open(state);
                var scope = BackupScope.openConfigured(stores, cluster)) {
            if (!scope.signer().equals(rejectedBy)) {
                rejected.clear();
                rejectedBy = scope.signer();
            }
            CopyService.Copied copied = copyChanges(cluster, scope, to);
            if (to.directory().isPresent()) {
                Path root = to.directory().get();
                // From now on, a missing folder means an unmounted disk, even if nothing was copied
                // yet.
                DirectoryCalls.in(root)
                        .run(() -> DurableFiles.directory(root.resolve(state.name())));
            }
            Optional<Instant> currentAsOf = Optional.empty();
            if (copied.current()) {
                currentAsOf = Optional.of(start);
            }
            String problems = String.join("; ", copied.problems());
            save(
                    currentAsOf.isPresent()
                            ? status.copied(currentAsOf.get(), problems)
                            : status.copiedPartly(problems));
            return true;
        } catch (IOException | RuntimeException failed) {
            comparisonDue = Deadline.EXPIRED;
            save(status.copiedPartly(Errors.toOperatorException(failed).problem()));
            return false;
        }
    }

    /// Copies what has changed, and returns the result of the last comparison.
    private CopyService.Copied copyChanges(Cluster cluster, BackupScope scope, StoreAddress to)
            throws IOException, InterruptedException {
        var inputs =
                Optional.of(
                        new Inputs(
                                scope.address(),
                                to,
                                state.stamp(),
                                scope.signer(),
                                SecondaryStatus.lastRequest(state)));
        if (comparisonDue.expired() || !inputs.equals(lastInputs)) {
            memory = new CopyMemory(kept.uploads(state.name(), scope.address()));
            lastInputs = inputs;
        }
        // With a shared state, another daemon can upload segments too.
        HighWatermark expected = scope.highWatermark();
        if (memory.isIdle() && expected.equals(lastExpected)) {
            LatestBackup.requireFolder(cluster.state(), to);
            return comparison.orElseThrow();
        }
        lastExpected = expected;
        var begun = Stopwatch.start(automation.clock());
        CopyService.Copied copied =
                copies.apply(scope).copy(to, rejected, memory, this::gate, ProgressListener.NONE);
        if (memory.hasCompared()) {
            comparison = Optional.of(copied);
            if (copied.problems().isEmpty()) {
                retries.reset();
                comparisonDue = new Deadline(begun, COMPARISON_INTERVAL);
            } else {
                comparisonDue = new Deadline(begun, retries.next());
            }
        } else if (!comparison.orElseThrow().current()) {
            // The uploads have supplied what was missing.
            comparisonDue = Deadline.EXPIRED;
        }
        return comparison.orElseThrow();
    }

    /// Prunes after each run of the retention schedule, so that pausing it covers both stores.
    private boolean pruneIsDue(Cluster cluster, StoreAddress address) throws IOException {
        var now = automation.clock().instant();
        var status = SecondaryStatus.read(state, address);
        return new ScheduleRecords(state)
                .schedule(JobType.RETENTION, cluster.spec())
                .flatMap(schedule -> schedule.status().lastTried())
                .filter(tried ->
                        status.prunedAt().isBefore(tried) || status.prunedAt().isAfter(now))
                .isPresent();
    }

    private void prune(Cluster cluster, StoreAddress address)
            throws IOException, InterruptedException {
        var now = automation.clock().instant();
        var status = SecondaryStatus.read(state, address);
        // The memory would still have the removed backups.
        comparisonDue = Deadline.EXPIRED;
        try (var store = ClusterStore.open(stores, cluster, StoreChoice.of(address))) {
            var pruner =
                    new ClusterPruner(stores, cluster, ClusterReconciler.USER, automation.clock())
                            .of(
                                    store.repository(),
                                    address,
                                    ClusterStore.retention(store.repository(), cluster));
            // A snapshot that is older than a thinned one is never copied again.
            var done =
                    (status.problem().isEmpty() ? pruner.thinningIn(state.scratch()) : pruner)
                            .run(this::gate);
            store.repository().index().publish(cluster.pki().signer());
            save(status.pruned(now, String.join("; ", done.corrupt())));
        } catch (IOException | RuntimeException failed) {
            save(status.pruned(now, Errors.toOperatorException(failed).problem()));
        }
    }

    private void cleanUp(Cluster cluster, StoreAddress address)
            throws IOException, InterruptedException {
        rejected.clear();
        retryDue = Deadline.after(MergedSegmentCleaner.RETRY, automation.clock());
        try (var store = ClusterStore.open(stores, cluster, StoreChoice.of(address))) {
            cleaner(address).cleanUp(store.log(cluster));
        }
    }

    private void retryCleanup(Cluster cluster, StoreAddress address)
            throws IOException, InterruptedException {
        retryDue = Deadline.after(MergedSegmentCleaner.RETRY, automation.clock());
        try (var store = ClusterStore.open(stores, cluster, StoreChoice.of(address))) {
            cleaner(address).deleteDue(store.log(cluster));
        }
    }

    private MergedSegmentCleaner cleaner(StoreAddress address) throws IOException {
        if (cleaner.isEmpty() || !cleaner.get().store().equals(address.id())) {
            cleaner =
                    Optional.of(
                            new MergedSegmentCleaner(
                                    address.id(),
                                    this::gate,
                                    state.scratch(),
                                    CleanupRefusal.ofSecondary(state)));
        }
        return cleaner.get();
    }

    private void save(SecondaryStatus status) throws IOException, InterruptedException {
        if (Thread.interrupted() || automation.watch(state).stopping()) {
            throw new InterruptedException();
        }
        gate();
        status.write(state);
    }
}
