package dev.quorate.app.adoption;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.AdoptionPlanner.Plan;
import dev.quorate.app.adoption.AdoptionPlanner.Summary;
import dev.quorate.app.adoption.AdoptionPlanner.Trust;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.FirstBackup;
import dev.quorate.app.backup.StoreAdmission;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.takeover.InheritedBackups;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// Registers a running cluster for monitoring and backups, or updates its registration. It never
/// writes to etcd. If the store has backups from another manager, the adoption is a takeover. With
/// their recovery kit alone, it keeps their signing key: a [ManagerRecovery] registers the cluster
/// and claims it, in place of steps 2 and 3. With `--trust` or after a leak, a [ManagerTakeover]
/// continues them under a new key.
///
/// [#apply] takes a plan from [AdoptionPlanner]:
///
/// 1. Check the store again, and try each store ([StoreAdmission]).
/// 2. For a new key, store the list of the objects that the new key endorses. Then forget any
///    registration of this name, because its key does not own the store. That deletes its copied
///    credentials, which the next step saves again.
/// 3. Register the cluster: save its signing key, credentials, spec and record. **This is the point
///    of no return:** a running daemon starts to back it up, and a later failure leaves it
///    registered until it is forgotten.
/// 4. For a takeover, record the lineage to continue, and claim the nodes. As root, copy the
///    cluster's etcd binaries if they are missing here.
/// 5. Take and verify the first backup. After a takeover, the earlier manager only adds backups.
/// 6. Turn on automatic repair, if the spec asks for it.
public final class AdoptionService {

    private final Clusters clusters;
    private final ExistingBackups existing;
    private final ManagerTakeover takeovers;
    private final KitTakeover.Recoveries recoveries;
    private final ForgetService forgetting;
    private final AdoptedSpecService specs;
    private final ClusterBinaries binaries;
    private final InstantSource clock;
    private final StoreOpener stores;
    private final FirstBackup firstBackup;

    public AdoptionService(
            Clusters clusters,
            ExistingBackups existing,
            ManagerTakeover takeovers,
            KitTakeover.Recoveries recoveries,
            ForgetService forgetting,
            AdoptedSpecService specs,
            ClusterBinaries binaries,
            InstantSource clock,
            StoreOpener stores,
            FirstBackup firstBackup) {
        this.clusters = clusters;

        this.existing = existing;
        this.takeovers = takeovers;
        this.recoveries = recoveries;
        this.forgetting = forgetting;
        this.specs = specs;
        this.binaries = binaries;
        this.clock = clock;
        this.stores = stores;
        this.firstBackup = firstBackup;
    }

    /// A completed adoption.
    public record Adopted(@JsonUnwrapped Summary summary, @JsonUnwrapped FirstBackup.Taken first) {}

    /// Registers the cluster, then takes and verifies a backup. Repeating it is harmless, and a
    /// running daemon picks up a changed spec.
    public Adopted apply(
            Plan plan, KitUpdate kit, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        return kit.around(
                plan.spec(), progress, () -> adopt(plan, kit, timeouts, caller, progress));
    }

    private Adopted adopt(
            Plan plan, KitUpdate kit, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        AdoptedSpec spec = plan.spec();
        Trust trust = plan.baseline().trust();
        Duration lockTimeout = timeouts.lock();
        // A recovery checks the store again itself.
        Optional<InheritedBackups> takeover =
                plan.recovery().isPresent()
                        ? Optional.empty()
                        : existing.check(spec, trust, progress);
        admission(progress).require(spec, /* dryRun= */ false);
        // The point of no return.
        try (Cluster cluster =
                takeover.isPresent()
                        ? saveTakeover(plan, takeover.get(), lockTimeout, caller, progress)
                        : saveWithSameKey(plan, timeouts, caller, progress)) {
            cluster.state()
                    .append(
                            ClusterEvent.of(
                                    clock.instant(),
                                    "adopt",
                                    "cluster adopt " + spec.name(),
                                    caller.user()));
            if (!plan.baseline().takesOver() && plan.baseline().signed().isPresent()) {
                inheritNewerSettings(cluster);
            }
            if (takeover.isPresent()) {
                announceSigningKey(cluster, progress);
            }
            Optional<LineageManifest> lineage =
                    takeover.flatMap(InheritedBackups::lineage)
                            .or(plan.baseline()::inheritedLineage);
            if (lineage.isPresent()) {
                HistoryLedger.of(cluster).takeOver(lineage.get());
            }
            kit.complete();
            if (!trust.isEmpty()) {
                takeovers.claimAdopted(cluster, trust.request(), lockTimeout, caller, progress);
            }
            EtcdVersion version = EtcdVersion.reported(plan.summary().version()).orElseThrow();
            binaries.copyIfMissing(cluster, version, progress);
        }
        FirstBackup.Taken first =
                firstBackup.take(spec.name(), "The cluster is registered", caller, progress);
        if (RepairOptIn.isRequested(RepairOptIn.before(clusters.registry(), spec), spec)) {
            turnOnRepair(plan.baseline(), caller, progress);
        }
        return new Adopted(plan.summary(), first);
    }

    private Cluster saveTakeover(
            Plan plan,
            InheritedBackups takeover,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        requireSameSpec(plan.baseline());
        // Without a planned takeover, this state has lost the backups during the prompt.
        InheritedBackups planned =
                plan.baseline()
                        .takeover()
                        .orElseThrow(() ->
                                ManagerTakeover.changedElsewhere(
                                        plan.spec().name(), ObservedToken.STORE));
        return takeovers.replaceKey(
                planned,
                takeover,
                plan.spec(),
                key -> saveWithNewKey(plan, takeover, key, lockTimeout, caller),
                progress);
    }

    private Cluster saveWithSameKey(
            Plan plan, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        if (plan.recovery().isEmpty()) {
            return saveRegistration(plan, timeouts.lock(), caller);
        }
        String name = plan.spec().name();
        requireSameSpec(plan.baseline());
        // The spec may name the saved credentials of a registration that the recovery replaces.
        var secrets =
                new HashMap<>(clusters.managerState().clusterDirectory(name).readCredentials());
        secrets.putAll(plan.secrets());
        KitTakeover takeover = plan.baseline().kitTakeover().orElseThrow();
        recoveries
                .of(takeover.store(), takeover.kit())
                .applyAdoption(plan.recovery().get(), secrets, timeouts, caller, progress);
        return clusters.open(name);
    }

    private Cluster saveRegistration(Plan plan, Duration lockTimeout, Caller caller)
            throws IOException, InterruptedException {
        String name = plan.spec().name();
        if (!plan.updates()) {
            return saveSettings(plan, caller);
        }
        try (Cluster registered = clusters.open(name);
                var _ =
                        registered.lock(
                                Role.OPERATION,
                                "cluster adopt " + name,
                                caller.user(),
                                lockTimeout)) {
            return saveSettings(plan, caller);
        }
    }

    private Cluster saveSettings(Plan plan, Caller caller) throws IOException {
        requireSameSpec(plan.baseline());
        return clusters.registry()
                .adopt(
                        RepairOptIn.before(clusters.registry(), plan.spec()),
                        plan.secrets(),
                        Optional.empty(),
                        Optional.empty(),
                        caller.confirmation());
    }

    /// Forgets any registration of this name, because its key does not own the store. That deletes
    /// its copied credentials, so they are saved again.
    private Cluster saveWithNewKey(
            Plan plan,
            InheritedBackups inherited,
            SigningKey key,
            Duration lockTimeout,
            Caller caller)
            throws IOException, InterruptedException {
        var secrets = new HashMap<Path, String>();
        if (plan.baseline().active()) {
            try (AdoptedCluster replaced =
                    clusters.openAdopted(plan.spec().name(), ForgetService::stillManaged)) {
                secrets.putAll(replaced.state().readCredentials());
                var _ = forgetting.forget(replaced, lockTimeout, caller);
            }
        }
        secrets.putAll(plan.secrets());
        return clusters.registry()
                .adopt(
                        RepairOptIn.before(clusters.registry(), plan.spec()),
                        secrets,
                        Optional.of(key),
                        inherited.lineage().map(LineageManifest::incarnation),
                        caller.confirmation());
    }

    /// Fails if the stored spec has changed since the plan. The plan would undo a change that
    /// another command has made during the prompt.
    private void requireSameSpec(Baseline baseline) throws IOException {
        if (!clusters.registry().lastAdoptedSpec(baseline.name()).equals(baseline.stored())) {
            throw ErrorCode.CONFLICT.error(
                    "another command has changed the spec of cluster \"%s\" in the meantime"
                            .formatted(baseline.name()),
                    Remedy.repeat());
        }
    }

    /// Continues from the store's settings version, if the store has this manager's claim. The spec
    /// now has the store's settings, so the state continues from their version. Only a takeover
    /// deposes a manager with a later claim.
    private void inheritNewerSettings(Cluster cluster) throws IOException {
        ClaimState claims = new ClaimState(cluster.state());
        try (var store = ClusterStore.open(stores, cluster)) {
            Optional<FencingToken> newest =
                    store.repository()
                            .claims(cluster.pki().signer().verifyingKey(), cluster.record().uid())
                            .newestToken();
            if (newest.isPresent()
                    && newest.get().claim().equals(claims.recorded().claim())
                    && !new SettingsGate(cluster.state()).onlyRestores()) {
                claims.inheritNextToken(ClaimRecord.Role.NEW_MANAGER);
                var _ = claims.compare(List.of(ObservedToken.inStore(newest.get())));
            }
        }
    }

    /// Prints the new key's fingerprint before the first backup. From here on, the earlier
    /// fingerprint may be outdated even if the backup fails.
    private static void announceSigningKey(Cluster cluster, ProgressListener progress)
            throws IOException {
        SigningKey key = cluster.pki().signer();
        progress.note("Created the signing key " + key.verifyingKey().fingerprint());
    }

    /// Turns on automatic repair after the adoption. Repair that only the earlier settings ask for
    /// does not fail the adoption, because a manager is often lost together with a node.
    private void turnOnRepair(Baseline baseline, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        String name = baseline.name();
        Remedy retry = Subcommand.CLUSTER_ADOPT.on(name).with("--repair");
        try (AdoptedCluster cluster = specs.openForRepair(name)) {
            var _ = specs.turnOnRepair(cluster, Duration.ZERO, caller);
            progress.note(RepairOptIn.result(name));
        } catch (OperatorException failed) {
            if (!baseline.repairs()) {
                throw failed.withUnchanged("The cluster is adopted and backed up.")
                        .withRemedy(
                                failed.remedy()
                                        .then(retry.comment("then turns on automatic repair")));
            }
            progress.warning(
                    "automatic repair is now off: %s; once that is fixed, run: %s"
                            .formatted(failed.problem(), retry.text()));
        }
    }

    private StoreAdmission admission(ProgressListener progress) throws IOException {
        return new StoreAdmission(stores, clusters.managerState(), progress);
    }
}
