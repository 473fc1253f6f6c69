package dev.quorate.app.automation;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterPruner;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.backup.archiver.MergedSegmentCleaner;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Keeps the secondary store of one cluster current, and applies retention there. It takes none of
/// the cluster's locks, so a store that hangs cannot delay a backup.
public final class SecondaryCopier {
    public static final Duration INTERVAL = Duration.ofSeconds(15);
    private static final Logger LOG = LoggerFactory.getLogger(SecondaryCopier.class);

    /// Retention is due for all clusters at the same time, and each catalog takes memory.
    private static final Semaphore CATALOGS = new Semaphore(4);

    private final AutomationService automation;
    private final ManagerState directory;
    private final StoreOpener stores;
    private final Function<BackupScope, CopyService> copies;
    private final StoredClusterState state;
    private final Map<StoredObject, String> rejected = new HashMap<>();

    /// A copy that overlaps with a rotation rejects the objects of the new key.
    private Optional<VerifyingKey> rejectedBy = Optional.empty();

    private Set<LogCatalog.Entry> redundant = Set.of();
    private Deadline cleanupDue = Deadline.after(MergedSegmentCleaner.EVERY);

    SecondaryCopier(
            AutomationService automation,
            ManagerState directory,
            StoreOpener stores,
            Function<BackupScope, CopyService> copies,
            StoredClusterState state) {
        this.automation = automation;
        this.directory = directory;
        this.stores = stores;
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
                if (secondary.isPresent() && catchUp(secondary.get()) && CATALOGS.tryAcquire()) {
                    try {
                        maintain(cluster, secondary.get());
                    } finally {
                        CATALOGS.release();
                    }
                }
            }
        } catch (OperatorException | IOException e) {
            LOG.atDebug()
                    .addKeyValue("cluster", state.name())
                    .setCause(e)
                    .log("cannot maintain the secondary store");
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

    /// @return whether all holds were compared, without which retention must not run
    private boolean copy(StoreAddress to) throws IOException, InterruptedException {
        var start = automation.clock().instant();
        var status = SecondaryStatus.read(state, to);
        try (var cluster = automation.open(state);
                var scope = BackupScope.openConfigured(stores, cluster)) {
            if (!scope.signer().equals(rejectedBy)) {
                rejected.clear();
                rejectedBy = scope.signer();
            }
            var copied = copies.apply(scope).copy(to, rejected, this::gate, ProgressListener.NONE);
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
            save(status.copiedPartly(Errors.toOperatorException(failed).problem()));
            return false;
        }
    }

    /// Prunes after each run of the retention schedule, so that pausing it covers both stores.
    private void maintain(Cluster cluster, StoreAddress address)
            throws IOException, InterruptedException {
        var now = automation.clock().instant();
        var status = SecondaryStatus.read(state, address);
        var prune =
                new ScheduleRecords(state)
                        .schedule(JobType.RETENTION, cluster.spec())
                        .flatMap(schedule -> schedule.status().lastTried())
                        .filter(tried ->
                                status.prunedAt().isBefore(tried) || status.prunedAt().isAfter(now))
                        .isPresent();
        if (!prune && !cleanupDue.expired()) {
            return;
        }
        try (var store = ClusterStore.open(stores, cluster, StoreChoice.of(address))) {
            if (prune) {
                var pruner =
                        new ClusterPruner(cluster, ClusterReconciler.USER, automation.clock())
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
            } else {
                cleanupDue = Deadline.after(MergedSegmentCleaner.EVERY);
                rejected.clear();
                redundant =
                        new MergedSegmentCleaner(store.log(cluster), this::gate, state.scratch())
                                .cleanUp(redundant);
            }
        } catch (IOException | RuntimeException failed) {
            if (!prune) {
                throw failed;
            }
            save(status.pruned(now, Errors.toOperatorException(failed).problem()));
        }
    }

    private void save(SecondaryStatus status) throws IOException, InterruptedException {
        if (Thread.interrupted() || automation.watch(state).stopping()) {
            throw new InterruptedException();
        }
        gate();
        status.write(state);
    }
}
