package dev.quorate.app.adoption;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Warning;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.StoreAdmission;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.takeover.InheritedBackups;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Checks an adoption, and registers nothing. [AdoptionService] applies the plan.
///
/// 1. Find the settings in force, in this state and in the repository ([#baseline]). The caller
///    changes in them what was given or discovered.
/// 2. Require that the name belongs to no managed cluster, and has no unfinished restore.
/// 3. Connect to etcd with temporary copies of the credentials, and check the access.
/// 4. With the kit of another manager's backups, plan the [KitTakeover]. Without a kit or a trusted
///    key, refuse a store that has such backups.
/// 5. Unless it is a takeover, require a store and, for a new remote one, a choice of encryption.
public final class AdoptionPlanner {
    private final Clusters clusters;
    private final ExistingBackups existing;
    private final ClaimService claims;
    private final EtcdChecks etcdChecks;
    private final KitTakeover.Recoveries recoveries;
    private final StoreOpener stores;

    public AdoptionPlanner(
            Clusters clusters,
            ExistingBackups existing,
            ClaimService claims,
            EtcdChecks etcdChecks,
            KitTakeover.Recoveries recoveries,
            StoreOpener stores) {
        this.clusters = clusters;
        this.existing = existing;
        this.claims = claims;
        this.etcdChecks = etcdChecks;
        this.recoveries = recoveries;
        this.stores = stores;
    }

    /// The facts that the checks found about a cluster.
    ///
    /// @param dbSize in bytes
    /// @param changes the fields that differ from the settings in force; empty for a first adoption
    public record Summary(
            String name,
            ClusterId clusterId,
            @JsonProperty("etcdVersion") String version,
            int members,
            long revision,
            @JsonProperty("dbSizeBytes") long dbSize,
            String store,
            boolean encrypted,
            List<SpecDiff.Change> changes,
            List<String> warnings) {}

    /// The existing backups that the operator trusts.
    ///
    /// @param fingerprints the keys that may have signed them
    /// @param leakedSince objects that a store has received since then are not trusted
    public record Trust(List<String> fingerprints, Optional<Instant> leakedSince) {
        public static final Trust NONE = new Trust(List.of(), Optional.empty());

        boolean isEmpty() {
            return fingerprints.isEmpty();
        }

        /// Returns whether the operator has asked for a new signing key. A kit alone never does.
        public boolean replacesKey() {
            return !fingerprints.isEmpty() || leakedSince.isPresent();
        }

        /// Adds the fingerprint of a kit.
        public Trust and(String fingerprint) {
            return new Trust(
                    Stream.concat(fingerprints.stream(), Stream.of(fingerprint))
                            .distinct()
                            .toList(),
                    leakedSince);
        }

        /// Returns the request for a takeover. An adoption has no override.
        ManagerTakeover.Request request() {
            return new ManagerTakeover.Request(Optional.empty(), leakedSince);
        }
    }

    /// An adoption that has passed its checks.
    ///
    /// @param secrets the credentials to save in the state directory, by file
    /// @param abandonsCluster whether the backups are of another etcd cluster, which may still be
    ///   running and would no longer be backed up. The operator must confirm this by name.
    /// @param recovery the plan of the [KitTakeover], which the operator must also confirm by name
    public record Plan(
            Summary summary,
            Baseline baseline,
            AdoptedSpec spec,
            Map<Path, String> secrets,
            List<SpecDiff.Change> weakenings,
            boolean abandonsCluster,
            Optional<ManagerRecovery.Candidate> recovery) {
        /// Returns what the new key of a takeover would endorse.
        public Optional<EndorsementScan.Summary> endorsement() {
            return baseline.takeover().map(InheritedBackups::endorsement);
        }

        /// Returns whether the spec of a registered cluster changes, under the same signing key.
        public boolean updates() {
            return baseline.active() && !baseline.takesOver() && !summary.changes().isEmpty();
        }

        @Override
        public String toString() {
            return summary.toString();
        }
    }

    /// Returns the file in which a password from the environment is saved.
    public Path passwordFile(String name) throws IOException {
        return clusters.managerState().clusterDirectory(name).passwordFile();
    }

    /// Finds the settings in force for a name. It reads the store only for a takeover or a
    /// forgotten cluster.
    ///
    /// @param choice the store on the command line, without the settings from the environment
    /// @param trust fingerprints whose backups are continued under a new signing key
    public Baseline baseline(
            String name, StoreChoice choice, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        Optional<ClusterSpec> stored = registry.lastAdoptedSpec(name);
        boolean active = registry.adoptedSpec(name).isPresent();
        Optional<StoreAddress> store = stored.flatMap(spec -> spec.backup().store());
        if (choice instanceof StoreChoice.Given(var given)) {
            store = Optional.of(updatedStore(name, given));
        }
        if (store.isEmpty()) {
            return new Baseline(
                    name,
                    stored,
                    active,
                    Optional.empty(),
                    store,
                    trust,
                    Optional.empty(),
                    Optional.empty());
        }
        Optional<InheritedBackups> takeover = Optional.empty();
        if (!trust.isEmpty()) {
            takeover = existing.check(name, store.get(), trust, progress);
            if (takeover.isEmpty()) {
                requireNoIgnoredLeak(name, trust);
            }
        }
        Optional<ClusterSpec> signed = takeover.flatMap(InheritedBackups::spec);
        if (takeover.isEmpty() && !active && registry.adoptedBefore(name).isPresent()) {
            signed = existing.newerSignedSpec(name, store.get(), stored.isPresent(), progress);
        }
        Optional<StoreAddress> earlier = signed.flatMap(spec -> spec.backup().store());
        if (earlier.isPresent()) {
            store = Optional.of(store.get().writingAs(earlier.get()));
        }
        return new Baseline(name, stored, active, signed, store, trust, takeover, Optional.empty());
    }

    /// Refuses `--leaked-since` for backups that this manager owns, unless the command completes a
    /// takeover that has replaced the named key and has taken no backup yet.
    private void requireNoIgnoredLeak(String name, Trust trust) throws IOException {
        if (trust.leakedSince().isEmpty() || clusters.registry().adoptedBefore(name).isEmpty()) {
            return;
        }
        String own = existing.storedSigner(name).verifyingKey().fingerprint();
        boolean replaced = !trust.fingerprints().stream().allMatch(own::equals);
        if (replaced
                && LatestBackup.read(clusters.managerState().clusterDirectory(name)).isEmpty()) {
            return;
        }
        throw ErrorCode.USAGE.error(
                "--leaked-since applies only to a takeover, and this manager already owns the"
                        + " backups",
                Subcommand.CERTS_ROTATE_SIGNING_KEY
                        .on(name)
                        .with("--leaked-since", trust.leakedSince().get())
                        .comment("replaces the key, and excludes the objects since then"));
    }

    /// Like [#baseline], for a kit whose signing key this state lacks. The settings come from the
    /// escrow and the store.
    ///
    /// @param given the store on the command line, or else the kit's
    public Baseline baselineOf(RecoveryKit kit, StoreAddress given, ProgressListener progress)
            throws IOException {
        String name = kit.cluster();
        StoreAddress store = updatedStore(name, given);
        KitTakeover takeover;
        try (var _ = progress.task("Reading the escrow in the backup store")) {
            takeover = KitTakeover.read(recoveries, store, kit);
        }
        ClusterSpec signed = takeover.escrowed().spec();
        return new Baseline(
                name,
                clusters.registry().lastAdoptedSpec(name),
                clusters.registry().adoptedSpec(name).isPresent(),
                Optional.of(signed),
                Optional.of(signed.backup().store().map(store::writingAs).orElse(store)),
                Trust.NONE,
                Optional.empty(),
                Optional.of(takeover));
    }

    /// Completes a given store with the settings of the one in this state.
    private StoreAddress updatedStore(String name, StoreAddress given) throws IOException {
        Optional<StoreAddress> stored =
                clusters.registry().lastAdoptedSpec(name).flatMap(spec -> spec.backup().store());
        return Stores.updating(stored.orElse(given), given);
    }

    /// Like [#baseline], for a complete spec from a file.
    ///
    /// @throws OperatorException if the cluster is registered with other settings
    public Baseline baselineOf(AdoptedSpec spec, Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        Optional<ClusterSpec> registered = registry.adoptedSpec(spec.name());
        if (registered.isPresent() && !registered.get().equals(registry.withDefaultStore(spec))) {
            throw ErrorCode.CLUSTER_EXISTS.error(
                    "cluster \"%s\" is already adopted with different settings"
                            .formatted(spec.name()),
                    Subcommand.CLUSTER_APPLY
                            .on(spec.name())
                            .with("-f", file)
                            .comment("shows the differences, and applies them"));
        }
        return baseline(
                spec.name(),
                spec.backup().store().map(StoreChoice::of).orElse(StoreChoice.CONFIGURED),
                Trust.NONE,
                progress);
    }

    /// Checks the name, access to etcd, and that the store has no backups of another cluster with
    /// this name.
    ///
    /// @param secrets new credentials to save in the state directory, by file
    public Plan plan(
            Baseline baseline,
            AdoptedSpec requested,
            Map<Path, String> secrets,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        Trust trust = baseline.trust();
        Optional<InheritedBackups> takeover = baseline.takeover();
        AdoptedSpec spec = registry.withDefaultStore(requested);
        takeover.ifPresent(found -> found.requireEncryption(spec));
        RepairOptIn.requirePossible(spec);
        registry.requireAdoptable(RepairOptIn.before(registry, spec));
        registry.adoptedBefore(spec.name()).ifPresent(IncompleteLifecycle::requireNotRestoring);
        ConnectionCheck.Result etcd;
        try (var _ = progress.task("Connecting to etcd")) {
            ScratchDirectory scratch = ScratchDirectory.at(clusters.managerState().scratch());
            etcd =
                    withSecrets(
                            spec.access(),
                            secrets,
                            staged ->
                                    etcdChecks.keyspace(
                                            staged, etcdChecks.connection(staged), scratch));
        }
        Optional<ManagerRecovery.Candidate> recovery = Optional.empty();
        if (baseline.kitTakeover().isPresent()) {
            try (var _ = progress.task("Comparing the escrow with the store and the nodes")) {
                recovery = Optional.of(baseline.kitTakeover().get().plan(recoveries, spec));
            }
        } else if (trust.isEmpty()) {
            existing.check(spec, trust, progress);
        }
        if (!baseline.takesOver()) {
            requireSafeStores(baseline, spec, progress);
        }
        var weakenings = new ArrayList<>(weakenings(RepairOptIn.before(registry, spec), baseline));
        recovery.ifPresent(found -> weakenings.addAll(found.takeover().weakenings()));
        List<String> warnings = warnings(spec, etcd, baseline);

        Optional<ClusterId> other = otherClusterId(baseline, etcd);
        other.ifPresent(id -> warnings.add(describeReplacement(id, etcd)));
        // The owner has re-created a cluster that is still at the same endpoints.
        boolean recreated =
                baseline.active()
                        && !baseline.takesOver()
                        && spec.access()
                                .endpoints()
                                .equals(baseline.connection().orElseThrow().endpoints());
        var plan =
                new Plan(
                        summary(spec, etcd, baseline.changesTo(spec), warnings),
                        baseline,
                        spec,
                        secrets,
                        SpecDiff.oncePerField(weakenings),
                        other.isPresent() && !recreated,
                        recovery);
        if (plan.updates()) {
            try (Cluster cluster = clusters.open(spec.name())) {
                claims.requireCurrent(cluster, progress);
            }
        }
        return plan;
    }

    private void requireSafeStores(Baseline baseline, AdoptedSpec spec, ProgressListener progress)
            throws IOException {
        ManagerState state = clusters.managerState();
        Optional<ClusterSpec> current = baseline.stored().or(baseline::signed);
        if (current.isEmpty()) {
            StoreRequirement.checkNew(spec, state);
            StoreAdmission.requireEncryptionChoice(spec);
            return;
        }
        StoreRequirement.checkChange(current.get(), spec, state);
        new StoreAdmission(stores, state, progress).requireEncryptionChoice(current.get(), spec);
    }

    /// Compares with an earlier registration, even a forgotten one, and with the repository.
    private List<SpecDiff.Change> weakenings(AdoptedSpec spec, Baseline baseline)
            throws IOException {
        var found = new ArrayList<SpecDiff.Change>();
        if (clusters.registry().adoptedBefore(spec.name()).isPresent()) {
            found.addAll(
                    new SettingsGate(clusters.managerState().clusterDirectory(spec.name()))
                            .weakenings(spec));
        }
        baseline.signed()
                .ifPresent(signed -> found.addAll(SpecDiff.weakenedPolicies(signed, spec)));
        if (baseline.stored().isPresent() && baseline.signed().isPresent()) {
            // Only the store attests to these, and a leaked key may have signed them.
            found.addAll(SpecDiff.newReaders(baseline.stored().get(), baseline.signed().get()));
        }
        baseline.takeover().ifPresent(earlier -> found.addAll(earlier.signed().weakenings(spec)));
        return found;
    }

    /// Returns whether a connection leads to another etcd cluster than the one in the backups. If
    /// it fails, the answer is no, and [#plan] reports the cause.
    ///
    /// @param secrets see [#plan]
    public boolean isAnotherEtcd(
            Baseline baseline, AdoptedAccess connection, Map<Path, String> secrets)
            throws IOException, InterruptedException {
        if (backedUpClusterId(baseline).isEmpty()) {
            return false;
        }
        try {
            return otherClusterId(
                            baseline, withSecrets(connection, secrets, etcdChecks::connection))
                    .isPresent();
        } catch (OperatorException _) {
            return false;
        }
    }

    /// Returns the ID of the cluster in the backups, if etcd has another one. A new etcd on the old
    /// addresses can have the same ID, and only its first backup shows that.
    private Optional<ClusterId> otherClusterId(Baseline baseline, ConnectionCheck.Result etcd)
            throws IOException {
        return backedUpClusterId(baseline)
                .filter(id -> !id.equals(new ClusterId(etcd.clusterId())));
    }

    private Optional<ClusterId> backedUpClusterId(Baseline baseline) throws IOException {
        if (baseline.takesOver()) {
            return baseline.inheritedLineage().map(LineageManifest::clusterId);
        }
        if (baseline.stored().isEmpty()) {
            return Optional.empty();
        }
        return HistoryLedger.current(clusters.managerState().clusterDirectory(baseline.name()))
                .map(last -> last.lineage().clusterId());
    }

    private static String describeReplacement(ClusterId backedUp, ConnectionCheck.Result etcd) {
        return "the backups are of another etcd cluster (ID %s, not %016x), which gets no more backups; unless this one was restored with a revision bump, they are retained until you restore them or accept the loss"
                .formatted(backedUp, etcd.clusterId());
    }

    private List<String> warnings(AdoptedSpec spec, ConnectionCheck.Result etcd, Baseline baseline)
            throws IOException {
        Optional<InheritedBackups> takeover = baseline.takeover();
        var warnings = new ArrayList<>(etcd.warnings());
        takeover.ifPresent(found ->
                warnings.add(
                        "the existing backups continue under a new signing key, with %s retention and encryption; objects that the key %s signs from now on are not trusted"
                                .formatted(origin(baseline), found.earlier().fingerprint())));
        takeover.ifPresent(found -> warnings.addAll(found.warnings()));
        if (takeover.isPresent() && encrypted(spec)) {
            warnings.add(
                    "new backups are encrypted for "
                            + String.join(", ", spec.backup().recipients()));
        }
        SettingsGate gate = new SettingsGate(clusters.managerState().clusterDirectory(spec.name()));
        if (!baseline.takesOver() && baseline.stored().isPresent() && gate.onlyRestores()) {
            warnings.add(
                    "this machine only restores the cluster, so its settings reach neither the"
                            + " manager nor the store; to manage it from here, run: "
                            + Subcommand.CLUSTER_TAKE_OVER.on(spec.name()).text());
        }
        clusters.managerState().sharing().warning(spec).map(Warning::text).ifPresent(warnings::add);
        ControlPlaneBackup.unprotected(spec).map(Warning::text).ifPresent(warnings::add);

        Optional<Path> directory = clusters.managerState().storeOf(spec).directory();
        if (directory.isPresent() && directory.get().startsWith(clusters.stateRoot())) {
            warnings.add(
                    "backups are stored in the state directory and are lost with this machine; use"
                            + " --store or backup.store");
        }
        Optional<Instant> leakedSince = baseline.trust().leakedSince();
        if (leakedSince.isPresent() && takeover.isEmpty()) {
            warnings.add(
                    "an interrupted takeover has already replaced the signing key; if it ran"
                            + " without --leaked-since, also run: "
                            + Subcommand.CERTS_ROTATE_SIGNING_KEY
                                    .on(spec.name())
                                    .with("--leaked-since", leakedSince.get())
                                    .text());
        }
        return warnings;
    }

    private Summary summary(
            AdoptedSpec spec,
            ConnectionCheck.Result etcd,
            List<SpecDiff.Change> changes,
            List<String> warnings)
            throws IOException {
        return new Summary(
                spec.name(),
                new ClusterId(etcd.clusterId()),
                etcd.version().toString(),
                etcd.members(),
                etcd.revision(),
                etcd.dbSize(),
                clusters.managerState().storeOf(spec) + "/" + spec.name(),
                encrypted(spec),
                changes,
                warnings);
    }

    private static String origin(Baseline baseline) {
        if (baseline.signed().isPresent()) {
            return "their earlier";
        }
        return baseline.stored().isPresent() ? "this manager's" : "the default";
    }

    /// Returns whether the backups will be encrypted. A machine that only restores uses the
    /// repository's recipients.
    private boolean encrypted(AdoptedSpec spec) throws IOException {
        SettingsGate gate = new SettingsGate(clusters.managerState().clusterDirectory(spec.name()));
        return !(gate.onlyRestores() ? gate.recipients(spec) : spec.backup().recipients())
                .isEmpty();
    }

    private interface Check {
        ConnectionCheck.Result run(AdoptedAccess connection)
                throws IOException, InterruptedException;
    }

    /// Runs a check of the connection to etcd. New secrets are in temporary files, so that a failed
    /// check leaves nothing behind.
    private ConnectionCheck.Result withSecrets(
            AdoptedAccess spec, Map<Path, String> secrets, Check check)
            throws IOException, InterruptedException {
        var temporary = new HashMap<Path, Path>();
        UnaryOperator<Path> staged = file -> temporary.getOrDefault(file, file);
        try {
            for (var secret : secrets.entrySet()) {
                Path file = ScratchDirectory.at(clusters.managerState().scratch()).newFile();
                temporary.put(secret.getKey(), file);
                DurableFiles.replaceWithoutSync(
                        file, secret.getValue().getBytes(StandardCharsets.UTF_8));
            }
            return check.run(spec.withoutHosts().withFiles(staged));
        } catch (OperatorException failed) {
            String problem = failed.problem();
            for (var file : temporary.entrySet()) {
                problem = problem.replace(file.getValue().toString(), file.getKey().toString());
            }
            throw failed.withProblem(problem);
        } finally {
            for (var file : temporary.values()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
