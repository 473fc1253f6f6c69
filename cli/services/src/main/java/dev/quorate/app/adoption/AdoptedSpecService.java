package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.AdoptionPlanner.Trust;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.StoreAdmission;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/// Changes the spec of an adopted cluster, which includes turning on its automatic repair. It
/// changes no member.
public final class AdoptedSpecService {
    private final Clusters clusters;
    private final SpecLoader loader;
    private final ExistingBackups existing;
    private final ClaimService claims;
    private final StoreOpener stores;
    private final EtcdChecks etcdChecks;
    private final InstantSource clock;

    public AdoptedSpecService(
            Clusters clusters,
            SpecLoader loader,
            ExistingBackups existing,
            ClaimService claims,
            StoreOpener stores,
            EtcdChecks etcdChecks,
            InstantSource clock) {
        this.clusters = clusters;
        this.loader = loader;
        this.existing = existing;
        this.claims = claims;
        this.stores = stores;
        this.etcdChecks = etcdChecks;
        this.clock = clock;
    }

    /// Reads and checks a changed spec of an adopted cluster.
    ///
    /// @param file null for the stored spec
    public AdoptedSpec planChange(
            AdoptedCluster cluster, @Nullable Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        claims.requireCurrent(cluster, progress);
        if (file == null) {
            if (new SettingsGate(cluster.state()).unconfirmed(cluster.spec()).isEmpty()) {
                throw cluster.notManaged();
            }
            return cluster.spec();
        }
        AdoptedSpec current = cluster.spec();
        AdoptedSpec desired = loader.readChange(file, cluster, progress);
        new SettingsGate(cluster.state()).requirePermitted(desired);
        try {
            loader.requireLogins(desired, file, current, progress);
            RepairOptIn.requirePossible(desired);
            if (RepairOptIn.isRequested(current, desired)) {
                new RepairOptIn(cluster).check(desired);
            }
            // Hosts can be added while etcd is down, which is when a restore needs them.
            if (!desired.access().withoutHosts().equals(current.access().withoutHosts())) {
                etcdChecks.connection(desired.access()).warnings().forEach(progress::warning);
            }
            if (!desired.backup().store().equals(current.backup().store())) {
                existing.check(desired, Trust.NONE, progress);
            }
        } catch (OperatorException problem) {
            throw problem.withUnchanged("Nothing was changed.");
        }
        return desired;
    }

    /// Refuses a change that leaves new backups without a store, or without a choice of encryption.
    public void requireSafeStores(
            ClusterSpec current, AdoptedSpec desired, ProgressListener progress)
            throws IOException {
        StoreRequirement.checkChange(current, desired, clusters.managerState());
        admission(progress).requireEncryptionChoice(current, desired);
    }

    /// Returns what a spec from [#planChange] weakens.
    public List<SpecDiff.Change> weakenings(AdoptedCluster cluster, AdoptedSpec desired)
            throws IOException {
        return new SettingsGate(cluster.state()).weakenings(desired);
    }

    /// Tries the new stores of an adoption or a change as far as a dry run can.
    public void previewStores(ClusterSpec current, AdoptedSpec desired, ProgressListener progress)
            throws IOException, InterruptedException {
        admission(progress).requireAdded(current, desired, /* dryRun= */ true);
    }

    /// Tries the stores of a cluster that is not registered yet.
    public void previewStores(ClusterSpec desired, ProgressListener progress)
            throws IOException, InterruptedException {
        admission(progress).require(desired, /* dryRun= */ true);
    }

    /// Stores a spec from [#planChange]. A running daemon picks it up.
    public AdoptionOutcome change(
            AdoptedCluster cluster,
            AdoptedSpec desired,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        admission(progress).requireAdded(cluster.spec(), desired, /* dryRun= */ false);
        var command = "cluster apply -c " + cluster.name();
        try (var _ = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout)) {
            List<SpecDiff.Change> changes = SpecDiff.between(cluster.spec(), desired);
            if (RepairOptIn.isRequested(cluster.spec(), desired)) {
                new RepairOptIn(cluster).apply(desired, caller.confirmation());
            } else {
                cluster.write(desired, caller.confirmation());
            }
            cluster.state()
                    .append(ClusterEvent.of(clock.instant(), "apply", command, caller.user()));
            return new AdoptionOutcome(cluster.name(), true, changes);
        }
    }

    /// Opens a cluster for [#planRepair] and [#turnOnRepair]. The caller closes it.
    ///
    /// @throws OperatorException if the cluster is managed
    public AdoptedCluster openForRepair(String name) throws IOException {
        return clusters.openAdopted(
                name,
                managed -> {
                    Clusters.requireNotDestroyed(managed);
                    return ErrorCode.USAGE.error(
                            "--repair is for an adopted cluster, and Quorate manages cluster \"%s\""
                                    .formatted(name),
                            Subcommand.CLUSTER_STATUS.on(name));
                });
    }

    /// Checks that [#turnOnRepair] is possible, and returns its changes to the spec.
    public AdoptionOutcome planRepair(AdoptedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);

        claims.requireCurrent(cluster, progress);
        AdoptedSpec desired = cluster.spec().withRepair(true);
        new RepairOptIn(cluster).check(desired);
        return new AdoptionOutcome(
                cluster.name(), false, SpecDiff.between(cluster.spec(), desired));
    }

    /// Claims the nodes of an adopted cluster, and lets the daemon repair its members.
    public AdoptionOutcome turnOnRepair(AdoptedCluster cluster, Duration lockTimeout, Caller caller)
            throws IOException, InterruptedException {
        String command = "cluster adopt --repair -c " + cluster.name();
        try (var _ = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout)) {
            AdoptedSpec desired = cluster.spec().withRepair(true);
            List<SpecDiff.Change> changes = SpecDiff.between(cluster.spec(), desired);
            new RepairOptIn(cluster).apply(desired, caller.confirmation());
            cluster.state()
                    .append(ClusterEvent.of(clock.instant(), "apply", command, caller.user()));
            return new AdoptionOutcome(cluster.name(), true, changes);
        }
    }

    private StoreAdmission admission(ProgressListener progress) throws IOException {
        return new StoreAdmission(stores, clusters.managerState(), progress);
    }
}
