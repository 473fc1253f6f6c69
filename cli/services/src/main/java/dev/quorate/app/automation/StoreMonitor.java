package dev.quorate.app.automation;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.KeptStores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Checks the backup store of one cluster for the daemon.
///
/// A probe is usually one request for the newest backup, which also shows the store's clock. The
/// claim and the owner are compared less often, because each write and deletion checks the claim
/// itself. Scans have their own thread, so that a long one does not look like an outage.
public final class StoreMonitor {
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(30);

    /// How often to call [#scanIfDue], which contacts the store only for a scan.
    public static final Duration SCAN_POLL_INTERVAL = Duration.ofSeconds(5);

    /// With the wait for the next probe, another manager is noticed within five minutes.
    private static final Duration COMPARISON_INTERVAL_MAX = Duration.ofMinutes(4);

    private static final Duration SCAN_INTERVAL = Duration.ofHours(1);
    private static final Logger LOG = LoggerFactory.getLogger(StoreMonitor.class);

    private final AutomationService automation;
    private final StoreOpener stores;
    private final KeptStores kept;
    private final Jobs jobs;
    private final StoredClusterState state;
    private final AtomicBoolean newestChanged = new AtomicBoolean();

    /// Another manager is most likely to appear around a start, a change or an outage.
    private final Backoff comparisons = new Backoff(PROBE_INTERVAL, COMPARISON_INTERVAL_MAX);

    private Deadline comparisonDue = Deadline.EXPIRED;
    private Deadline ageCheckDue = Deadline.EXPIRED;
    private List<StateStamp> stamp = List.of();

    StoreMonitor(
            AutomationService automation,
            StoreOpener stores,
            KeptStores kept,
            Jobs jobs,
            StoredClusterState state) {
        this.automation = automation;
        this.stores = stores;
        this.kept = kept;
        this.jobs = jobs;
        this.state = state;
    }

    /// Checks that the backup store is readable and that the repository belongs to this cluster.
    public StoreProbeResult probe() {
        try (var cluster = automation.open(state)) {
            reopenAfterChange();
            try (var store = ClusterStore.open(stores, cluster)) {
                if (!hasNewestBackup(store) || comparisonDue.expired()) {
                    compareManager(cluster, store);
                }
                // The store compares with the system's clock, and the daemon may have been given
                // another.
                var offset =
                        Duration.between(Instant.now(), automation.clock().instant())
                                .truncatedTo(ChronoUnit.SECONDS);
                return new StoreProbeResult(
                        Optional.empty(), store.store().clockAhead().map(offset::plus));
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.atDebug().log("cannot reach the backup store of {}", state.name(), e);
            compareAtNextProbe();
            return failure(Errors.toOperatorException(e));
        }
    }

    private void reopenAfterChange() throws IOException {
        List<StateStamp> current = state.stamp();
        if (!stamp.isEmpty() && !stamp.equals(current)) {
            kept.reopen(state.name());
            compareAtNextProbe();
        }
        stamp = current;
    }

    /// Returns false if the answer does not show that the repository is still there.
    private boolean hasNewestBackup(ClusterStore store) throws IOException {
        Optional<StoreInventory> last = inventory(store.address().id());
        if (last.isEmpty() || last.get().newest().isEmpty()) {
            return false;
        }
        try {
            boolean changed = last.get().newestChanged(store.store());
            if (changed && last.get().loss().isEmpty()) {
                newestChanged.set(true);
            }
            return !changed;
        } catch (OperatorException failed) {
            if (failed.code() == ErrorCode.STORE_UNREACHABLE) {
                throw failed;
            }
            // The failure may concern only this object.
            return false;
        }
    }

    private void compareManager(Cluster cluster, ClusterStore store) throws IOException {
        Optional<OperatorException> refusal =
                store.repository().settings(cluster).compareManager(List.of());
        store.repository()
                .requireOwner(cluster.record().uid(), cluster.pki().signer().verifyingKey());
        if (refusal.isPresent()) {
            // The condition must end soon after its remedy.
            compareAtNextProbe();
        } else {
            comparisonDue = Deadline.after(comparisons.next(), automation.clock());
        }
    }

    private void compareAtNextProbe() {
        comparisons.reset();
        comparisonDue = Deadline.EXPIRED;
    }

    private static StoreProbeResult failure(OperatorException error) {
        Optional<Remedy> remedy = Optional.empty();
        if (error.code() == ErrorCode.STORE_OF_ANOTHER_CLUSTER) {
            remedy = Optional.of(error.remedy());
        }
        return new StoreProbeResult(
                Optional.of(new Problem(error.problem())),
                Optional.empty(),
                remedy,
                error.code() == ErrorCode.STORE_UNREACHABLE);
    }

    /// Scans the repository if a probe has found its newest backup changed, or if no job has caused
    /// a scan for an hour.
    public void scanIfDue() throws InterruptedException {
        boolean changed = newestChanged.getAndSet(false);
        if (!changed && !ageCheckDue.expired()) {
            return;
        }
        ageCheckDue = Deadline.after(PROBE_INTERVAL, automation.clock());
        try (var cluster = automation.open(state)) {
            if (changed || lastScanIsOld(cluster)) {
                jobs.scan(cluster);
            }
        } catch (IOException | RuntimeException e) {
            LOG.atDebug().log("cannot check the backup store of {}", state.name(), e);
        }
    }

    private boolean lastScanIsOld(Cluster cluster) throws IOException {
        Optional<StoreInventory> last = inventory(cluster.backupStore().id());
        if (last.isPresent()) {
            Duration age = Duration.between(last.get().at(), automation.clock().instant());
            return age.abs().compareTo(SCAN_INTERVAL) >= 0;
        }
        return switch (cluster) {
            case ManagedCluster _ -> false;
            // A new pod must list its backups even while etcd is down.
            case AdoptedCluster _ -> true;
        };
    }

    private Optional<StoreInventory> inventory(String storeId) throws IOException {
        return StoreInventory.read(state).filter(last -> last.store().equals(storeId));
    }
}
