package dev.quorate.app.backup;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Runs a [StoreTrial] on each store that a spec adds, and decides whether a failure refuses the
/// spec. A failure of the secondary store is always a warning, because that store never blocks
/// backups.
public record StoreAdmission(StoreOpener stores, ManagerState state, ProgressListener progress) {
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    /// Tries the stores of a new or adopted cluster.
    ///
    /// @throws OperatorException if the primary store cannot be used
    public void require(ClusterSpec spec, boolean dryRun) throws IOException, InterruptedException {
        require(storesOf(spec), spec, dryRun, "Nothing was registered.");
    }

    /// Like [#require], for the stores that a change adds.
    public void requireAdded(ClusterSpec current, ClusterSpec desired, boolean dryRun)
            throws IOException, InterruptedException {
        require(added(current.backup(), desired.backup()), desired, dryRun, "Nothing was changed.");
    }

    private void require(
            List<StoreAddress> addresses, ClusterSpec desired, boolean dryRun, String unchanged)
            throws IOException, InterruptedException {
        for (StoreAddress address : addresses) {
            try (var _ = progress.task("Checking " + address)) {
                var trial = new StoreTrial(stores, address, desired.name());
                if (dryRun) {
                    var _ = trial.runReadOnly();
                    nameOmittedRequests(address);
                } else {
                    trial.run(progress);
                }
            } catch (OperatorException failed) {
                if (isPrimary(address, desired)) {
                    throw failed.withUnchanged(unchanged);
                }
                warn("copies to the secondary store will fail", failed);
            }
        }
    }

    /// Tries the stores of a cluster or a daemon that must start even if they are down, so it only
    /// warns. It writes nothing to a store that has backups of the cluster: a pod registers its
    /// cluster at every start.
    public void advise(ClusterSpec spec, boolean dryRun) throws IOException, InterruptedException {
        for (StoreAddress address : storesOf(spec)) {
            try (var _ = progress.task("Checking " + address)) {
                boolean inUse = boundedTrial(address, spec.name(), LISTING_TIMEOUT).runReadOnly();
                if (dryRun) {
                    nameOmittedRequests(address);
                } else if (!inUse) {
                    boundedTrial(address, spec.name(), REQUEST_TIMEOUT).run(progress);
                }
            } catch (OperatorException failed) {
                warn(
                        isPrimary(address, spec)
                                ? "backups may fail"
                                : "copies to the secondary store may fail",
                        failed);
            }
        }
    }

    private StoreTrial boundedTrial(StoreAddress address, String cluster, Duration timeout) {
        StoreOpener bounded =
                (at, settings) ->
                        stores.open(at, settings.withRetries(1, timeout).fromSpecOf(cluster));
        return new StoreTrial(bounded, address, cluster);
    }

    private List<StoreAddress> storesOf(ClusterSpec spec) {
        var addresses = new ArrayList<StoreAddress>();
        spec.backup().store().ifPresent(addresses::add);
        spec.backup().secondary().ifPresent(addresses::add);
        addresses.removeIf(state::isOwnStore);
        return addresses;
    }

    private List<StoreAddress> added(BackupSettings before, BackupSettings after) {
        var added = new ArrayList<StoreAddress>();
        if (!after.store().equals(before.store())) {
            after.store().ifPresent(added::add);
        }
        if (!after.secondary().equals(before.secondary())) {
            after.secondary().ifPresent(added::add);
        }
        added.removeIf(state::isOwnStore);
        return added;
    }

    private static boolean isPrimary(StoreAddress address, ClusterSpec spec) {
        return spec.backup().store().equals(Optional.of(address));
    }

    private void nameOmittedRequests(StoreAddress address) {
        progress.remark(
                "listed %s; a dry run does not try to write, read back, replace or delete objects"
                        .formatted(address));
    }

    private void warn(String consequence, OperatorException failed) {
        progress.warning(
                "%s: %s; %s"
                        .formatted(consequence, failed.problem(), failed.remedy().first().text()));
    }
}
