package dev.quorate.app.adoption;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupInfo;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.RecoveryCommand;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.SuccessorKey;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.app.cluster.StoreAdmission;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.status.IncompleteLifecycle;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.repository.Successions;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.HostClaims;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.host.fence.Claim;
import dev.quorate.manager.host.fence.ClaimConflict;
import dev.quorate.manager.host.fence.ClaimRecord;
import dev.quorate.manager.host.fence.FencingToken;
import dev.quorate.manager.host.fence.ObservedToken;
import dev.quorate.manager.host.fence.SettingsVersion;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnations;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ClaimState;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.SettingsGate;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Starts, changes and stops the protection of external clusters. It never writes to etcd. An
/// adoption registers a running cluster for monitoring and backups, or updates its registration. If
/// the store has backups from another manager, and the operator trusts their signing key, the
/// adoption is a [Takeover]: it continues those backups under a new key. [#baseline] and [#plan]
/// register nothing:
///
/// 1. Find the settings in force, in this state and in the repository ([Baseline]). The caller
///    changes in them what was given or discovered.
/// 2. Require that the name belongs to no managed cluster, and has no unfinished restore.
/// 3. Connect to etcd with temporary copies of the credentials, and check the access.
/// 4. Without a trusted key, refuse a store that has backups of this name from another manager.
///
/// [#apply] then makes the changes:
///
/// 5. Check the store again, and try each store ([StoreAdmission]).
/// 6. For a takeover, store the list of the objects that the new key endorses. Then forget any
///    registration of this name, because its key does not own the store. That deletes its copied
///    credentials, which the next step saves again.
/// 7. Register the cluster: save its signing key, credentials, spec and record. **This is the point
///    of no return:** a running daemon starts to back it up, and a later failure leaves it
///    registered until [#forget].
/// 8. As root, copy the cluster's etcd binaries if they are missing here. For a takeover, record
///    the lineage to continue.
/// 9. Take and verify the first backup. After a takeover, the earlier manager only adds backups.
public record AdoptionService(
        Clusters clusters,
        SpecLoader loader,
        Repositories repositories,
        ClusterBinaries binaries,
        EtcdChecks etcdChecks,
        InstantSource clock) {
    private static final String NOT_REGISTERED = "Nothing was registered.";

    private static final Set<ErrorCode> NOT_OWNER =
            Set.of(ErrorCode.STORE_OF_ANOTHER_CLUSTER, ErrorCode.STORE_DOCUMENT_DAMAGED);

    /// A running daemon starts its own first snapshot as soon as the cluster is registered.
    private static final Duration BACKUP_LOCK_TIMEOUT = Duration.ofMinutes(30);

    /// What the checks found out about a cluster.
    ///
    /// @param dbSize in bytes
    /// @param changes the fields that differ from the settings in force; empty for a first adoption
    public record Summary(
            String name,
            String clusterId,
            String version,
            int members,
            long revision,
            long dbSize,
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
    }

    /// An adoption that has passed its checks.
    ///
    /// @param secrets the credentials to save in the state directory, by file
    /// @param abandonedClusterId the etcd cluster that would no longer be backed up, because the
    ///   new endpoints belong to another one. The operator must confirm this by name.
    public record Plan(
            Summary summary,
            Baseline baseline,
            ClusterSpec spec,
            Map<Path, String> secrets,
            List<SpecDiff.Change> weakenings,
            Optional<String> abandonedClusterId) {
        /// Returns what the new key of a takeover would endorse.
        public Optional<EndorsementScan.Summary> endorsement() {
            return baseline.takeover().map(found -> found.successor().summary());
        }

        /// Returns whether the spec of a registered cluster changes, under the same signing key.
        public boolean updates() {
            return baseline.active()
                    && baseline.takeover().isEmpty()
                    && !summary.changes().isEmpty();
        }

        @Override
        public String toString() {
            return summary.toString();
        }
    }

    /// A completed adoption.
    ///
    /// @param signer the fingerprint of the key that signs the backups
    /// @param earlierSigners the fingerprints of the keys that it replaced
    /// @param restoreCommand restores the latest point on a machine without this state directory
    /// @param recoveryCommand see [RecoveryCommand#of]
    public record Adopted(
            @JsonUnwrapped Summary summary,
            BackupInfo backup,
            String signer,
            List<String> earlierSigners,
            RecoveryCommand restoreCommand,
            RecoveryCommand recoveryCommand,
            @JsonIgnore boolean daemonRunning) {}

    /// The result of `cluster forget`, or of applying a spec.
    ///
    /// @param changed false if there was nothing to do, or for a dry run
    /// @param changes the fields of the spec that differ
    public record Outcome(String name, boolean changed, List<SpecDiff.Change> changes) {
        public Outcome(String name, boolean changed) {
            this(name, changed, List.of());
        }
    }

    /// A cluster that was registered from a spec file.
    ///
    /// @param signer the fingerprint of the key that signs the backups
    public record Registered(String name, String store, String signer) {}

    /// Returns the file in which a password from the environment is saved.
    public Path passwordFile(String name) throws IOException {
        return clusters.managerState().clusterDirectory(name).passwordFile();
    }

    /// Finds the settings in force for a name. It reads the store only for a takeover or a
    /// forgotten cluster.
    ///
    /// @param given the store on the command line, without the settings from the environment
    /// @param trust fingerprints whose backups are continued under a new signing key
    public Baseline baseline(
            String name, Optional<StoreAddress> given, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        Optional<ClusterSpec> stored = registry.lastAdoptedSpec(name);
        boolean active = registry.adoptedSpec(name).isPresent();
        Optional<StoreAddress> store = stored.flatMap(spec -> spec.backup().store());
        if (given.isPresent()) {
            store = Optional.of(Stores.updating(store.orElse(given.get()), given.get()));
        }
        if (store.isEmpty()) {
            return new Baseline(
                    name, stored, active, Optional.empty(), store, trust, Optional.empty());
        }
        Optional<Takeover> takeover = Optional.empty();
        if (!trust.isEmpty()) {
            takeover = checkStore(name, store.get(), trust, progress);
        }
        Optional<ClusterSpec> signed = takeover.flatMap(Takeover::spec);
        if (takeover.isEmpty() && !active && registry.adoptedBefore(name).isPresent()) {
            signed = newerSignedSpec(name, store.get(), stored.isPresent(), progress);
        }
        if (store.get() instanceof StoreAddress.S3 bucket
                && signed.flatMap(spec -> spec.backup().store()).orElse(null)
                        instanceof StoreAddress.S3 earlier
                && bucket.bucket().equals(earlier.bucket())) {
            store = Optional.of(bucket.writingAs(earlier.options()));
        }
        return new Baseline(name, stored, active, signed, store, trust, takeover);
    }

    /// Like [#baseline], for a complete spec from a file.
    ///
    /// @throws OperatorException if the cluster is registered with other settings
    public Baseline baselineOf(ClusterSpec spec, Path file, ProgressListener progress)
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
        return baseline(spec.name(), spec.backup().store(), Trust.NONE, progress);
    }

    /// Returns the settings that another manager with the key of a forgotten cluster has published.
    private Optional<ClusterSpec> newerSignedSpec(
            String name, StoreAddress address, boolean hasOwnSpec, ProgressListener progress)
            throws IOException {
        StoredClusterState state = clusters.managerState().clusterDirectory(name);
        try (var _ = progress.task("Reading the settings in the backup store");
                BackupStore store = openStore(address)) {
            Optional<StoreClaims.Stored> newest =
                    BackupRepository.open(store, name)
                            .claims(storedSigner(name).verifyingKey(), state.record().uid())
                            .newestSpec();
            if (newest.isEmpty()
                    || (hasOwnSpec && state.claims().recorded().admits(newest.get().token()))) {
                return Optional.empty();
            }
            return Takeover.readSigned(
                    newest.get().spec(), new SpecReader(clusters.managerState().store()));
        } catch (OperatorException problem) {
            throw problem.withUnchanged(NOT_REGISTERED);
        }
    }

    /// Checks the name, access to etcd, and that the store has no backups of another cluster with
    /// this name.
    ///
    /// @param secrets new credentials to save in the state directory, by file
    public Plan plan(
            Baseline baseline,
            ClusterSpec requested,
            Map<Path, String> secrets,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        Trust trust = baseline.trust();
        Optional<Takeover> takeover = baseline.takeover();
        ClusterSpec spec = registry.withDefaultStore(requested);
        takeover.ifPresent(found -> found.requireEncryption(spec));
        RepairOptIn.requirePossible(spec);
        registry.requireAdoptable(beforeOptIn(spec));
        registry.adoptedBefore(spec.name()).ifPresent(IncompleteLifecycle::requireNotRestoring);
        ConnectionCheck.Result etcd;
        try (var _ = progress.task("Connecting to etcd")) {
            etcd = connect(spec.requireExternal(), secrets);
        }
        if (trust.isEmpty()) {
            checkStore(spec, trust, progress);
        }
        List<String> warnings = warnings(spec, etcd, baseline);
        if (trust.leakedSince().isPresent() && takeover.isEmpty()) {
            warnings.add(
                    "--leaked-since has no effect, because this manager already owns the backups;"
                            + " to exclude objects now, run: "
                            + Subcommand.CERTS_ROTATE_SIGNING_KEY
                                    .on(spec.name())
                                    .with("--leaked-since", trust.leakedSince().get())
                                    .text());
        }
        Optional<String> abandoned = abandonedClusterId(baseline, spec, etcd);
        abandoned.ifPresent(id ->
                warnings.add(
                        "the endpoints belong to another etcd cluster (ID %016x); the one that is backed up as \"%s\" (ID %s) gets no more backups, and retention deletes its existing ones in time"
                                .formatted(etcd.clusterId(), spec.name(), id)));
        var plan =
                new Plan(
                        summary(spec, etcd, baseline.changesTo(spec), warnings),
                        baseline,
                        spec,
                        secrets,
                        weakenings(beforeOptIn(spec), baseline),
                        abandoned);
        if (plan.updates()) {
            try (Cluster cluster = clusters.open(spec.name())) {
                new ClaimService(repositories.stores()).requireCurrent(cluster, progress);
            }
        }
        return plan;
    }

    /// Compares with an earlier registration, even a forgotten one, and with the repository.
    private List<SpecDiff.Change> weakenings(ClusterSpec spec, Baseline baseline)
            throws IOException {
        var found = new ArrayList<SpecDiff.Change>();
        if (clusters.registry().adoptedBefore(spec.name()).isPresent()) {
            found.addAll(
                    clusters.managerState()
                            .clusterDirectory(spec.name())
                            .settings()
                            .weakenings(spec));
        }
        baseline.signed()
                .ifPresent(signed -> found.addAll(SpecDiff.weakenedPolicies(signed, spec)));
        if (baseline.stored().isPresent() && baseline.signed().isPresent()) {
            // Only the store attests to these, and a leaked key may have signed them.
            found.addAll(SpecDiff.newReaders(baseline.stored().get(), baseline.signed().get()));
        }
        baseline.takeover().ifPresent(earlier -> found.addAll(earlier.signed().weakenings(spec)));
        return SpecDiff.oncePerField(found);
    }

    /// A cluster that its owner has re-created at the same endpoints is not abandoned.
    private Optional<String> abandonedClusterId(
            Baseline baseline, ClusterSpec spec, ConnectionCheck.Result etcd) throws IOException {
        List<URI> endpoints = spec.requireExternal().endpoints();
        if (!baseline.active()
                || endpoints.equals(baseline.connection().orElseThrow().endpoints())) {
            return Optional.empty();
        }
        return HistoryLedger.current(clusters.managerState().clusterDirectory(spec.name()))
                .map(last -> new LineageId(last.lineage()).clusterId())
                .filter(id -> !id.equals("%016x".formatted(etcd.clusterId())));
    }

    /// Registers the cluster, then takes and verifies a backup. Repeating it is harmless, and a
    /// running daemon picks up a changed spec.
    ///
    /// @param lockTimeout how long an update waits for another command
    public Adopted apply(Plan plan, Duration lockTimeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterSpec spec = plan.spec();
        Trust trust = plan.baseline().trust();
        Optional<Takeover> takeover = checkStore(spec, trust, progress);
        admission(progress).require(Optional.empty(), spec, /* dryRun= */ false);
        // The point of no return.
        try (Cluster cluster = saveRegistration(plan, takeover, lockTimeout, caller, progress)) {
            record(cluster, "adopt", "cluster adopt " + spec.name(), caller);
            if (takeover.isEmpty() && plan.baseline().signed().isPresent()) {
                inheritNewerSettings(cluster);
            }
            if (takeover.isPresent()) {
                announceSigningKey(cluster, progress);
            }
            if (!trust.isEmpty()) {
                claimAfterTakeover(cluster, progress);
            }
            EtcdVersion version = EtcdVersion.reported(plan.summary().version()).orElseThrow();
            binaries.copyIfMissing(cluster, version, progress);
            Optional<LineageManifest> lineage = takeover.flatMap(Takeover::lineage);
            if (lineage.isPresent()) {
                HistoryLedger.of(cluster).takeOver(lineage.get());
            }
        }
        Adopted adopted = takeFirstBackup(plan, caller, progress);
        if (turnsOnRepair(beforeOptIn(spec), spec)) {
            turnOnRepair(plan.baseline(), caller, progress);
        }
        return adopted;
    }

    /// The spec now has the store's settings, so the state continues from their version. Only a
    /// takeover deposes a manager with a later claim.
    private void inheritNewerSettings(Cluster cluster) throws IOException {
        ClaimState claims = cluster.state().claims();
        try (var store = ClusterStore.open(repositories.stores(), cluster)) {
            Optional<FencingToken> newest =
                    store.repository()
                            .claims(cluster.pki().signer().verifyingKey(), cluster.record().uid())
                            .newestToken();
            if (newest.isPresent()
                    && newest.get().claim().equals(claims.recorded().claim())
                    && !cluster.state().settings().onlyRestores()) {
                claims.inheritNextToken(ClaimRecord.Role.NEW_MANAGER);
                var _ = claims.compare(List.of(ObservedToken.inStore(newest.get())));
            }
        }
    }

    /// Returns the spec to register. Automatic repair is turned on only once the nodes are claimed.
    private ClusterSpec beforeOptIn(ClusterSpec spec) throws IOException {
        boolean alreadyOn =
                clusters.registry()
                        .adoptedSpec(spec.name())
                        .filter(ClusterSpec::repairsAutomatically)
                        .isPresent();
        return AdoptedSpec.withRepair(spec, alreadyOn && spec.replacement().automatic());
    }

    /// Repair that only the earlier settings ask for does not fail the adoption, because a manager
    /// is often lost together with a node.
    private void turnOnRepair(Baseline baseline, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        String name = baseline.name();
        Remedy retry = Subcommand.CLUSTER_ADOPT.on(name).with("--repair");
        try (Cluster cluster = clusters.open(name)) {
            var _ = turnOnRepair(cluster, Duration.ZERO, caller);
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

    /// Claims the nodes of an adopted cluster, and lets the daemon repair its members.
    public Outcome turnOnRepair(Cluster cluster, Duration lockTimeout, Caller caller)
            throws IOException, InterruptedException {
        String command = "cluster adopt --repair -c " + cluster.name();
        try (var _ = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout)) {
            ClusterSpec desired = AdoptedSpec.withRepair(cluster.spec(), true);
            List<SpecDiff.Change> changes = SpecDiff.between(cluster.spec(), desired);
            new RepairOptIn(cluster).apply(desired, caller.confirmation());
            record(cluster, "apply", command, caller);
            return new Outcome(cluster.name(), true, changes);
        }
    }

    /// Checks that [#turnOnRepair] is possible, and returns its changes to the spec.
    public Outcome planRepair(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        if (cluster.can(Capability.PROVISION)) {
            throw ErrorCode.USAGE.error(
                    "--repair is for an adopted cluster, and Quorate manages cluster \"%s\""
                            .formatted(cluster.name()),
                    Subcommand.CLUSTER_STATUS.on(cluster.name()));
        }
        new ClaimService(repositories.stores()).requireCurrent(cluster, progress);
        ClusterSpec desired = AdoptedSpec.withRepair(cluster.spec(), true);
        new RepairOptIn(cluster).check(desired);
        return new Outcome(cluster.name(), false, SpecDiff.between(cluster.spec(), desired));
    }

    private static boolean turnsOnRepair(ClusterSpec current, ClusterSpec desired) {
        return desired.replacement().automatic() && !current.repairsAutomatically();
    }

    /// Deposes the earlier manager on the nodes. The state shows whether this is due, so that a
    /// rerun completes it.
    private void claimAfterTakeover(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        VerifyingKey key = cluster.pki().signer().verifyingKey();
        ClaimState claims = cluster.state().claims();
        if (key.predecessors().isEmpty() || claims.recorded().claim().replaces(Claim.FIRST)) {
            return;
        }
        var tokens = new ArrayList<>(HostClaims.tokens(cluster.hostClaims(cluster.spec()).read()));
        try (var store = ClusterStore.open(repositories.stores(), cluster)) {
            Optional<Backup> newest = store.repository().catalog().latest(key);
            if (newest.isPresent()) {
                store.repository()
                        .claims(key, newest.get().manifest().clusterUid())
                        .newestToken()
                        .map(ObservedToken::inStore)
                        .ifPresent(tokens::add);
            }
        }
        requireNewestRecipients(claims, tokens);
        claims.raise(tokens, new SecureRandom(), WriterId.hostName());
        ClaimService.claimHosts(cluster).forEach(failed -> progress.warning(failed.unclaimed()));
    }

    /// The inherited settings come from the store. A node with later ones shows that the store was
    /// put back.
    private static void requireNewestRecipients(ClaimState claims, List<ObservedToken> tokens)
            throws IOException {
        long inStore =
                tokens.stream()
                        .filter(ObservedToken::fromStore)
                        .mapToLong(seen -> seen.token().settings().number())
                        .max()
                        .orElse(0);
        String recipients = claims.current().settings().recipients();
        for (ObservedToken seen : tokens) {
            SettingsVersion settings = seen.token().settings();
            if (settings.number() > inStore && !settings.recipients().equals(recipients)) {
                ClaimConflict conflict = claims.compare(List.of(seen)).orElseThrow();
                throw ErrorCode.STATE_OUTDATED.error(
                        "the settings in the store are outdated: " + conflict.missingSettings(),
                        "The cluster is registered, but takes no backups.",
                        Subcommand.CLUSTER_TAKE_OVER
                                .on(conflict.cluster())
                                .overriding(SafetyCheck.NEWER_SETTINGS)
                                .comment("shows the recipients, and continues with them"));
            }
        }
    }

    private List<String> warnings(ClusterSpec spec, ConnectionCheck.Result etcd, Baseline baseline)
            throws IOException {
        Optional<Takeover> takeover = baseline.takeover();
        var warnings = new ArrayList<>(etcd.warnings());
        takeover.ifPresent(found ->
                warnings.add(
                        "the existing backups continue under a new signing key, with %s retention and encryption; objects that the key %s signs from now on are not trusted"
                                .formatted(origin(baseline), found.earlier().fingerprint())));
        takeover.ifPresent(found -> warnings.addAll(found.successor().warnings()));
        if (takeover.isPresent() && encrypted(spec)) {
            warnings.add(
                    "new backups are encrypted for "
                            + String.join(", ", spec.backup().recipients()));
        }
        SettingsGate gate = clusters.managerState().clusterDirectory(spec.name()).settings();
        if (takeover.isEmpty() && baseline.stored().isPresent() && gate.onlyRestores()) {
            warnings.add(
                    "this machine only restores the cluster, so its settings reach neither the"
                            + " manager nor the store; to manage it from here, run: "
                            + Subcommand.CLUSTER_TAKE_OVER.on(spec.name()).text());
        }
        clusters.managerState().sharing().warning(spec).ifPresent(warnings::add);
        ControlPlaneBackup.unprotected(spec).ifPresent(warnings::add);
        if (!encrypted(spec)) {
            warnings.add(
                    "backups are not encrypted, and they contain every secret in etcd; use"
                            + " --recipient or backup.encryption with a key from age-keygen");
        }
        if (store(spec) instanceof StoreAddress.Directory(var path)
                && path.startsWith(clusters.stateRoot())) {
            warnings.add(
                    "backups are stored in the state directory and are lost with this machine; use"
                            + " --store or backup.store");
        }
        return warnings;
    }

    private Summary summary(
            ClusterSpec spec,
            ConnectionCheck.Result etcd,
            List<SpecDiff.Change> changes,
            List<String> warnings)
            throws IOException {
        return new Summary(
                spec.name(),
                "%016x".formatted(etcd.clusterId()),
                etcd.version().toString(),
                etcd.members(),
                etcd.revision(),
                etcd.dbSize(),
                store(spec) + "/" + spec.name(),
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

    /// A machine that only restores uses the repository's recipients.
    private boolean encrypted(ClusterSpec spec) throws IOException {
        SettingsGate gate = clusters.managerState().clusterDirectory(spec.name()).settings();
        return !(gate.onlyRestores() ? gate.recipients(spec) : spec.backup().recipients())
                .isEmpty();
    }

    /// Uses temporary files for new secrets, so that a failed check leaves nothing behind.
    private ConnectionCheck.Result connect(ExternalSpec spec, Map<Path, String> secrets)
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
            ExternalSpec connection = connection(spec).withFiles(staged);
            return etcdChecks.keyspace(
                    connection,
                    etcdChecks.connection(connection),
                    ScratchDirectory.at(clusters.managerState().scratch()));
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

    /// Returns the store in a spec, or else the default one.
    public StoreAddress store(ClusterSpec spec) throws IOException {
        return spec.backup()
                .store()
                .orElse(new StoreAddress.Directory(clusters.managerState().store()));
    }

    /// Returns the takeover that the repository needs, if any.
    private Optional<Takeover> checkStore(ClusterSpec spec, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        if (spec.backup().store().isEmpty()) {
            return Optional.empty();
        }
        return checkStore(spec.name(), store(spec), trust, progress);
    }

    private Optional<Takeover> checkStore(
            String name, StoreAddress address, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<ClusterRecord> before = clusters.registry().adoptedBefore(name);
        SigningKey key = before.isPresent() ? storedSigner(name) : SigningKey.create();
        try (var _ = progress.task("Checking the backup store");
                BackupStore store = openStore(address)) {
            var repository = BackupRepository.open(store, name);
            VerifyingKey trusted =
                    trust.isEmpty() ? null : Takeover.trusted(repository, trust.fingerprints());
            Optional<Takeover> takeover = Optional.empty();
            String uid = before.map(ClusterRecord::uid).orElse("");
            if (trusted == null) {
                requireOwner(repository, uid, key.verifyingKey());
            } else if (!owns(repository, uid, key.verifyingKey())) {
                ManagerState state = clusters.managerState();
                var successor =
                        new SuccessorKey(
                                repositories.stores(),
                                name,
                                trusted,
                                trust.leakedSince(),
                                state.stateStore().shared());
                successor.scanPrimary(
                        address, store, repository.indexed(trusted, Optional.empty()).index());
                takeover =
                        Optional.of(
                                Takeover.of(
                                        repository,
                                        trusted,
                                        successor,
                                        new SpecReader(state.store())));
            }

            return takeover;
        } catch (OperatorException problem) {
            if (problem.code() != ErrorCode.STORE_OF_ANOTHER_CLUSTER) {
                throw problem.withUnchanged(NOT_REGISTERED);
            }
            throw problem.code()
                    .error(
                            "%s/%s already has backups that were not made from this state directory"
                                    .formatted(address, name),
                            NOT_REGISTERED + " The existing backups are unchanged.",
                            renameOrTakeOver(name, address),
                            problem)
                    .as(Failure.REFUSED);
        }
    }

    private static boolean owns(BackupRepository repository, String uid, VerifyingKey key)
            throws IOException {
        if (repository.successions().replacement(key).isPresent()) {
            return false;
        }
        try {
            requireOwner(repository, uid, key);
            return true;
        } catch (OperatorException foreign) {
            if (NOT_OWNER.contains(foreign.code())) {
                return false;
            }
            throw foreign;
        }
    }

    /// A manager with an unknown successor may add backups, but must not adopt the cluster again
    /// without a takeover.
    private static void requireOwner(BackupRepository repository, String uid, VerifyingKey key)
            throws IOException {
        Optional<Successions.Replacement> replaced = repository.successions().replacement(key);
        if (replaced.isPresent()) {
            throw FencedStore.unknownSuccessor(
                    repository.cluster(), replaced.get().record().text());
        }
        repository.requireOwner(uid, key);
    }

    private SigningKey storedSigner(String name) throws IOException {
        StoredClusterState state = clusters.managerState().clusterDirectory(name);
        return ClusterPki.open(state.pki()).signer();
    }

    /// Tries the new stores of an adoption or a change as far as a dry run can.
    public void previewStores(
            Optional<ClusterSpec> current, ClusterSpec desired, ProgressListener progress)
            throws IOException, InterruptedException {
        admission(progress).require(current, desired, /* dryRun= */ true);
    }

    private StoreAdmission admission(ProgressListener progress) throws IOException {
        return new StoreAdmission(repositories.stores(), clusters.managerState(), progress);
    }

    private static Remedy renameOrTakeOver(String name, StoreAddress store) {
        Remedy list =
                Subcommand.BACKUP_LIST
                        .on(name)
                        .withAll(store.arguments())
                        .comment("the existing backups");
        return Remedy.check(
                        "use another cluster name or store prefix, or continue these backups with"
                                + " cluster adopt and the fingerprint of their signing key")
                .then(list);
    }

    private Cluster saveRegistration(
            Plan plan,
            Optional<Takeover> takeover,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        String name = plan.spec().name();
        if (takeover.isPresent()) {
            return saveTakeover(plan, takeover.get(), caller, progress);
        }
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
                        beforeOptIn(plan.spec()),
                        plan.secrets(),
                        Optional.empty(),
                        Optional.empty(),
                        caller.confirmation());
    }

    private Cluster saveTakeover(
            Plan plan, Takeover takeover, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        String name = plan.spec().name();
        requireSameSpec(plan.baseline());
        SuccessorKey successor = takeover.successor();
        successor.write(repository -> repository.endorsements().publish(successor.key()), progress);
        var secrets = new HashMap<Path, String>();
        if (plan.baseline().active()) {
            try (Cluster replaced = clusters.registry().open(name)) {
                secrets.putAll(replaced.state().readCredentials());
                var _ = forget(replaced, Duration.ZERO, caller);
            }
        }
        secrets.putAll(plan.secrets());
        return clusters.registry()
                .adopt(
                        beforeOptIn(plan.spec()),
                        secrets,
                        Optional.of(successor.key()),
                        takeover.lineage().map(LineageManifest::token),
                        caller.confirmation());
    }

    /// The plan would undo a change that another command has made during the prompt.
    private void requireSameSpec(Baseline baseline) throws IOException {
        if (!clusters.registry().lastAdoptedSpec(baseline.name()).equals(baseline.stored())) {
            throw ErrorCode.CONFLICT.error(
                    "another command has changed the spec of cluster \"%s\" in the meantime"
                            .formatted(baseline.name()),
                    Remedy.repeat());
        }
    }

    /// From here on, the earlier fingerprint may be outdated even if the backup fails.
    private static void announceSigningKey(Cluster cluster, ProgressListener progress)
            throws IOException {
        SigningKey key = cluster.pki().signer();
        progress.note("Created the signing key " + key.verifyingKey().fingerprint());
    }

    private Adopted takeFirstBackup(Plan plan, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterSpec spec = plan.spec();
        try (BackupScope scope = repositories.openForWriting(spec.name(), Optional.empty())) {
            BackupService.Created created =
                    new BackupService(clock, scope).create(caller, BACKUP_LOCK_TIMEOUT, progress);
            created.warnings().forEach(progress::warning);
            created.caveats().forEach(progress::warning);
            VerifyingKey key = scope.trustedKey().orElseThrow();
            String signer = key.fingerprint();
            Cluster cluster = scope.cluster().orElseThrow();
            return new Adopted(
                    plan.summary(),
                    created.backup(),
                    signer,
                    key.predecessors().stream().map(VerifyingKey::fingerprint).toList(),
                    RecoveryCommand.restore(cluster),
                    RecoveryCommand.of(cluster),
                    cluster.daemon().isPresent());
        } catch (OperatorException failed) {
            throw failed.withUnchanged("The cluster is registered, but the first backup failed.")
                    .withRemedy(failed.remedy().then(Subcommand.BACKUP_NOW.on(spec.name())));
        }
    }

    /// Says why a cluster is registered from a spec file.
    public enum Purpose {
        /// The daemon of this state is the cluster's manager.
        MANAGE,
        /// Another machine's daemon is the manager.
        RESTORE
    }

    /// Registers external clusters with a given signing key, even if etcd or a store is down. All
    /// files are checked first. A dry run contacts no store, because the Helm chart runs one
    /// without credentials.
    public List<Registered> register(
            List<Path> files,
            Path keyFile,
            Purpose purpose,
            boolean dryRun,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var key = SigningKey.loadGiven(keyFile);
        var specs = new LinkedHashMap<String, ClusterSpec>();
        var written = new HashMap<String, Set<String>>();
        for (Path file : files) {
            ClusterSpec spec = loader.readAny(file, progress);
            if (spec.external().isEmpty() || spec.backup().store().isEmpty()) {
                throw ErrorCode.SPEC_NOT_APPLICABLE
                        .error(
                                "%s must have spec.external and spec.backup.store to be used with --signing-key"
                                        .formatted(file),
                                Remedy.check(
                                        "add the endpoints of an existing cluster and a backup"
                                                + " store to the spec"))
                        .as(Failure.BAD_INPUT);
            }
            written.put(spec.name(), SpecDiff.writtenFields(Files.readString(file)));
            if (specs.put(spec.name(), spec) != null) {
                throw ErrorCode.USAGE.error(
                        "several specs describe cluster \"%s\"".formatted(spec.name()),
                        Remedy.check("pass one spec for each cluster"));
            }
        }
        var registered = new ArrayList<Registered>();
        for (ClusterSpec spec : specs.values()) {
            if (!dryRun) {
                try (Cluster cluster =
                        switch (purpose) {
                            case MANAGE ->
                                    clusters.registry()
                                            .register(
                                                    spec,
                                                    key,
                                                    Objects.requireNonNull(
                                                            written.get(spec.name())));
                            case RESTORE ->
                                    clusters.registry().registerToRestore(spec, key, Map.of());
                        }) {
                    record(cluster, "adopt", "registered from a spec file", caller);
                }
                admission(progress).advise(spec, /* dryRun= */ false);
            }
            registered.add(registered(spec, key));
        }
        return registered;
    }

    /// Like [#register] for [Purpose#RESTORE], with the settings of a pod.
    public Registered register(
            DeployedCluster deployed, boolean dryRun, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterSpec spec = deployed.spec();
        if (!dryRun) {
            try (Cluster cluster =
                    clusters.registry().registerToRestore(spec, deployed.key(), deployed.files())) {
                record(cluster, "adopt", "registered from a Deployment", caller);
            }
            admission(progress).advise(spec, /* dryRun= */ false);
        }
        return registered(spec, deployed.key());
    }

    private Registered registered(ClusterSpec spec, SigningKey key) throws IOException {
        return new Registered(
                spec.name(), store(spec) + "/" + spec.name(), key.verifyingKey().fingerprint());
    }

    /// Reads and checks a changed spec of an external cluster.
    ///
    /// @param file null for the stored spec
    public ClusterSpec planChange(Cluster cluster, @Nullable Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        new ClaimService(repositories.stores()).requireCurrent(cluster, progress);
        if (file == null) {
            if (cluster.state().settings().unconfirmed(cluster.spec()).isEmpty()) {
                cluster.require(Capability.PROVISION);
            }
            return cluster.spec();
        }
        ClusterSpec current = cluster.spec();
        ClusterSpec desired = loader.readChange(file, cluster, progress);
        try {
            loader.requireLogins(desired, file, current, progress);
            RepairOptIn.requirePossible(desired);
            if (turnsOnRepair(current, desired)) {
                new RepairOptIn(cluster).check(desired);
            }
            // Hosts can be added while etcd is down, which is when a restore needs them.
            if (!connection(desired.requireExternal())
                    .equals(connection(current.requireExternal()))) {
                etcdChecks
                        .connection(desired.requireExternal())
                        .warnings()
                        .forEach(progress::warning);
            }
            if (!desired.backup().store().equals(current.backup().store())) {
                checkStore(desired, Trust.NONE, progress);
            }
        } catch (OperatorException problem) {
            throw problem.withUnchanged("Nothing was changed.");
        }
        return desired;
    }

    /// Returns what a spec from [#planChange] weakens.
    public List<SpecDiff.Change> weakenings(Cluster cluster, ClusterSpec desired)
            throws IOException {
        return cluster.state().settings().weakenings(desired);
    }

    private static ExternalSpec connection(ExternalSpec spec) {
        return spec.withHosts(List.of()).withLayout(NodeLayout.UNKNOWN);
    }

    /// Stores a spec from [#planChange]. A running daemon picks it up.
    public Outcome change(
            Cluster cluster,
            ClusterSpec desired,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        admission(progress).require(Optional.of(cluster.spec()), desired, /* dryRun= */ false);
        var command = "cluster apply -c " + cluster.name();
        try (var _ = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout)) {
            List<SpecDiff.Change> changes = SpecDiff.between(cluster.spec(), desired);
            if (turnsOnRepair(cluster.spec(), desired)) {
                new RepairOptIn(cluster).apply(desired, caller.confirmation());
            } else {
                cluster.write(desired, caller.confirmation());
            }
            record(cluster, "apply", command, caller);
            return new Outcome(cluster.name(), true, changes);
        }
    }

    /// Returns whether [#forget] has anything to do.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the cluster is managed
    public boolean isProtected(Cluster cluster) throws IOException {
        if (cluster.can(Capability.PROVISION)) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "cannot forget cluster \"%s\": Quorate manages its members and certificates"
                            .formatted(cluster.name()),
                    Remedy.check(
                                    "to retire this machine, first take the cluster over on another"
                                            + " one (docs/guide/managers.md)")
                            .or(
                                    Subcommand.CLUSTER_DESTROY
                                            .on(cluster.name())
                                            .comment("stop the cluster, and quarantine its data")));
        }
        return cluster.record().state() != State.DESTROYED;
    }

    /// Stops monitoring and backups, and deletes saved credentials. The backups and their signing
    /// key remain.
    public Outcome forget(Cluster cluster, Duration lockTimeout, Caller caller)
            throws IOException, InterruptedException {
        boolean changed = isProtected(cluster);
        var command = "cluster forget " + cluster.name();
        try (var _ = cluster.lockForHandover(command, caller.user(), lockTimeout)) {
            if (changed) {
                cluster.state().write(forgotten(cluster));
                record(cluster, "forget", command, caller);
            }
            cluster.state().deleteCredentials();
        }
        return new Outcome(cluster.name(), changed);
    }

    /// An unfinished restore needs the record and the credentials. It can be abandoned only after
    /// the operator has started etcd, whose data then has no known origin.
    private ClusterRecord forgotten(Cluster cluster) throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        if (record.state() != State.RESTORING) {
            return record.in(State.DESTROYED);
        }
        if (cluster.observe(Cluster.PROBE_TIMEOUT).voters().stream()
                .noneMatch(MemberView::healthy)) {
            IncompleteLifecycle.requireNotRestoring(record);
        }
        return new ClusterRecord(
                record.format(),
                record.name(),
                record.uid(),
                Incarnations.after(
                        record.incarnation(),
                        clusters.registry().incarnation(record.name()),
                        clock.instant(),
                        /* seenTerm= */ 0),
                // The marks that the abandoned restore left on the nodes no longer count.
                clock.instant(),
                State.DESTROYED,
                "",
                true);
    }

    private void record(Cluster cluster, String kind, String command, Caller caller)
            throws IOException {
        cluster.state().append(ClusterEvent.of(clock.instant(), kind, command, caller.user()));
    }

    private BackupStore openStore(StoreAddress address) throws IOException {
        if (address instanceof StoreAddress.Directory(var path)
                && clusters.managerState().isAssignedStore(path)) {
            Stores.createDirectory(address);
        }
        return repositories.stores().open(address);
    }
}
