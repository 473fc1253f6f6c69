package dev.quorate.app.takeover;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.status.StatusService;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.EscrowArchive;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.ssh.HostKey;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Recovers the state of clusters from their escrows in a backup store. An escrow is an encrypted
/// and signed copy of a cluster's spec, record and keys. The recovery changes no data, and then
/// takes over as a [ManagerTakeover] does.
///
/// [#plan] writes nothing. For each cluster in the store, it takes these steps, and skips the
/// cluster if one refuses. An I/O error ends the whole plan.
///
/// 1. Decrypt the escrow, and require a signer that the operator trusts.
/// 2. Refuse a name that already has state here, unless that is outdated or an interrupted recovery
///    has left it.
/// 3. Compare the escrow with the store and the hosts. Take a newer signed spec, and refuse if
///    other settings are newer.
///
/// [#apply] then recovers one cluster:
///
/// 4. Refuse if the state has changed since the plan, or another manager has acted. Under the
///    manager's lock, retire an outdated state, repeat step 2, mark the state as incomplete, and
///    record the keys of unknown SSH hosts.
/// 5. Install the keys, the spec and the former stores, raise the claim, and write the cluster
///    record last. **This is the point of no return:** other commands now see the cluster, and a
///    rerun keeps the installed state.
/// 6. On a kubeadm node, restore the missing etcd credentials from the control plane files.
/// 7. Claim the store and the hosts, and mark the former stores. Align a managed cluster's spec
///    with the size and version of the running cluster. Other differences become warnings.
/// 8. Remove the mark. Until then, the same command continues an interrupted recovery.
///
/// An adoption with a recovery kit is such a recovery with its own spec, because etcd may run on
/// other nodes now. It reads the settings ([#read]), and changes the connection in them. It then
/// takes steps 1 to 5 and claims the store and the hosts ([#planAdoption], [#applyAdoption]).
public final class ManagerRecovery {
    /// Marks a state that this service has not completed, so that a rerun may continue it.
    private static final String INCOMPLETE = "recovering";

    private final Clusters clusters;
    private final ClusterConnector connector;
    private final StoreOpener stores;
    private final StatusService statuses;
    private final ManagerTakeover takeover;
    private final StoreAddress address;
    private final AgeIdentities identities;
    private final List<String> trusted;
    private final Function<Cluster, InventoryService> inventories;
    private final Function<ManagerState, EscrowService> escrows;

    /// @param trusted the fingerprints of the clusters' signing keys
    public ManagerRecovery(
            Clusters clusters,
            ClusterConnector connector,
            StoreOpener stores,
            StatusService statuses,
            ManagerTakeover takeover,
            StoreAddress address,
            AgeIdentities identities,
            List<String> trusted,
            Function<Cluster, InventoryService> inventories,
            Function<ManagerState, EscrowService> escrows) {
        this.clusters = clusters;
        this.connector = connector;
        this.stores = stores;
        this.statuses = statuses;
        this.takeover = takeover;
        this.address = address;
        this.identities = identities;
        this.trusted = trusted;
        this.inventories = inventories;
        this.escrows = escrows;
    }

    /// The authenticated escrows, and the clusters that cannot be recovered.
    public record Plan(List<Candidate> clusters, List<Skipped> skipped) {}

    /// @param escrowed the spec in the escrow
    /// @param putBack whether `escrow.json` describes a later escrow
    /// @param replacesState whether this machine has an outdated state of the cluster
    public record Candidate(
            Escrow.Opened escrow,
            ClusterSpec escrowed,
            TakeoverPlan takeover,
            boolean putBack,
            boolean replacesState) {
        /// Returns the newest signed spec, with the store that was given.
        private ClusterSpec spec() {
            return takeover.inputs().spec();
        }

        /// Reports the SSH keys that the spec names and this machine lacks.
        public List<String> missingSshKeys() {
            return EscrowDifferences.missingSshKeys(spec()).stream()
                    .map(file ->
                            "the SSH key %s is missing on this machine, so the hosts cannot be checked or repaired; copy it to that path with mode 0600, or later change ssh.identityFile with `cluster apply -f`"
                                    .formatted(file))
                    .toList();
        }

        /// Returns the stores to which a saved kit may lead. There are none after a leak, because
        /// the key is replaced and may have signed any address.
        private List<StoreAddress> earlierStores() {
            if (takeover.inputs().leakedSince().isPresent()) {
                return List.of();
            }
            var earlier = new ArrayList<>(archive().unmarkedStores());
            escrowed.backup().store().ifPresent(earlier::add);
            takeover.inputs()
                    .evidence
                    .signed()
                    .newest()
                    .flatMap(version -> version.spec().backup().store())
                    .ifPresent(earlier::add);
            return earlier;
        }

        private EscrowArchive archive() {
            return escrow.signed().archive();
        }

        private VerifyingKey signer() {
            return escrow.signed().signer();
        }
    }

    /// @param failed whether the cluster's signer is trusted, and its escrow is unusable
    public record Skipped(String name, boolean failed, String problem, Remedy remedy) {}

    /// @param changes how the recovered spec differs from the spec in the escrow
    /// @param warnings the differences that only the operator can resolve
    /// @param status empty for a dry run, or if a warning says why it is unknown
    public record Recovered(
            String name,
            Instant escrowWrittenAt,
            TakeoverPlan takeover,
            List<SpecDiff.Change> changes,
            List<String> warnings,
            Optional<ClusterStatus> status) {}

    /// What the store has of a cluster, according to the key in its escrow.
    ///
    /// @param spec the newest signed spec
    /// @param lineage the newest lineage, which continues if etcd still has the same history
    public record Escrowed(
            ClusterRecord record, ClusterSpec spec, Optional<LineageManifest> lineage) {}

    /// An authenticated escrow, and the store's evidence about the cluster's managers.
    ///
    /// @param state this machine's state, read before the store
    /// @param escrowed the spec in the escrow
    /// @param newest the newest signed spec
    private record Source(
            StateVersion state,
            BackupRepository repository,
            Escrow.Opened escrow,
            VerifyingKey signer,
            ClusterSpec escrowed,
            ClusterSpec newest,
            TakeoverEvidence evidence) {
        EscrowArchive archive() {
            return escrow.signed().archive();
        }
    }

    /// Downloads and authenticates the escrows. Writes nothing.
    ///
    /// @param name null for every cluster in the store
    /// @throws OperatorException if no cluster can be recovered
    public Plan plan(@Nullable String name, ManagerTakeover.Request request)
            throws IOException, InterruptedException {
        var plan = new Plan(new ArrayList<>(), new ArrayList<>());
        var errors = new ArrayList<OperatorException>();
        ManagerState directory = clusters.managerState();
        try (BackupStore store = stores.open(address)) {
            List<String> names = store.folders().stream().filter(DnsLabel::isValid).toList();
            for (String each :
                    names.stream().filter(at -> name == null || at.equals(name)).toList()) {
                var repository = BackupRepository.open(store, each);
                // The store names this signer. It only selects the error and the exit code.
                Optional<VerifyingKey> wanted =
                        repository.namedSigner().filter(key -> trusted.contains(key.fingerprint()));
                try {
                    plan.clusters().add(candidate(directory, repository, request));
                } catch (OperatorException e) {
                    boolean unusable =
                            e.code() != ErrorCode.CLUSTER_EXISTS
                                    && e.code() != ErrorCode.ESCROW_MISSING;
                    boolean failed = wanted.isPresent() && unusable;
                    plan.skipped().add(new Skipped(each, failed, e.problem(), e.remedy()));
                    errors.add(wanted.isPresent() ? 0 : errors.size(), e);
                }
            }
            if (plan.clusters().isEmpty()) {
                throw errors.isEmpty() ? notFound(name, names) : withOthers(errors);
            }
        }
        return plan;
    }

    /// Returns the settings and the history that an adoption continues. Writes nothing.
    public Escrowed read(String name) throws IOException {
        try (BackupStore store = stores.open(address)) {
            var repository = BackupRepository.open(store, name);
            // A wrong store must not look like a missing escrow.
            var _ = InheritedBackups.trusted(repository, trusted);
            Source source = source(repository, ManagerTakeover.Request.ORDINARY);
            return new Escrowed(
                    source.archive().record(),
                    source.newest(),
                    InheritedBackups.newestLineage(repository, source.signer()));
        }
    }

    /// Plans the recovery of a cluster with the spec of its adoption. It replaces any registration
    /// of that name, because the caller has found that its key is not the escrow's. Writes nothing.
    public Candidate planAdoption(AdoptedSpec spec) throws IOException, InterruptedException {
        ManagerTakeover.Request request = ManagerTakeover.Request.ORDINARY;
        try (BackupStore store = stores.open(address)) {
            Source source = source(BackupRepository.open(store, spec.name()), request);
            TakeoverEvidence evidence =
                    source.evidence().withHosts(readHosts(source.archive(), spec));
            boolean replacesState = source.state().token().isPresent();
            return decide(source, spec, evidence, replacesState, request);
        }
    }

    /// Registers an adopted cluster with the key from its escrow, and takes it over.
    ///
    /// @param secrets the credentials to save in the state directory, by file
    public void applyAdoption(
            Candidate candidate,
            Map<Path, String> secrets,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var warnings = new ArrayList<String>();
        StoredClusterState state = install(candidate, secrets, warnings, caller, progress);
        // A rerun of the adoption finds a registered cluster, whose claim any command sends.
        markComplete(state);
        String command = "cluster adopt " + state.name();
        state.append(
                ClusterEvent.of(connector.clock().instant(), "takeover", command, caller.user()));
        warnings.addAll(claim(candidate.takeover(), timeouts, caller, progress));
        warnings.forEach(warning -> progress.warning(Text.printable(warning)));
    }

    /// Writes a cluster's state, and aligns its spec with the running cluster.
    public Recovered apply(
            Candidate candidate,
            String command,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ManagerState directory = clusters.managerState();
        var warnings = new ArrayList<String>();
        StoredClusterState state = install(candidate, Map.of(), warnings, caller, progress);
        restoreCredentials(candidate, progress);
        warnings.addAll(candidate.missingSshKeys());
        warnings.addAll(EscrowDifferences.missingFiles(state.onThisMachine(directory.spec(state))));
        state.append(
                ClusterEvent.of(connector.clock().instant(), "takeover", command, caller.user()));
        warnings.addAll(claim(candidate.takeover(), timeouts, caller, progress));
        // A store that is read as of an earlier time is under attack, and gets no settings yet.
        if (address.time().isEmpty()) {
            escrows.apply(directory)
                    .markFormerStores(state)
                    .forEach(problem -> warnings.add(problem.text()));
        }
        Optional<ClusterStatus> status = alignOrWarn(candidate, warnings, progress);
        markComplete(state);
        return result(candidate, directory.spec(state), warnings, status);
    }

    /// Takes steps 4 and 5, and returns the state.
    private StoredClusterState install(
            Candidate candidate,
            Map<Path, String> secrets,
            List<String> warnings,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        String name = candidate.spec().name();
        ManagerState directory = clusters.managerState();
        StoredClusterState state = directory.newCluster(name);
        ManagerTakeover.CheckedPlan checked = takeover.checkAgain(candidate.takeover(), progress);
        try (var _ = directory.lock()) {
            if (candidate.replacesState()) {
                progress.note(
                        "Moved the outdated state to "
                                + ManagerTakeover.retire(
                                        directory, state, connector.clock().instant()));
                state = directory.newCluster(name);
            }
            requireUnused(state);
            markIncomplete(state);
            trustHosts(candidate, state, warnings);
            if (directory.cluster(name).isEmpty()) {
                // The point of no return.
                installState(candidate, checked, secrets, state, caller);
            }
        }
        return state;
    }

    private static OperatorException withOthers(List<OperatorException> errors) {
        OperatorException first = errors.getFirst();
        List<String> problems = errors.stream().map(OperatorException::problem).toList();
        return first.withProblem(String.join("\n", problems));
    }

    private OperatorException notFound(@Nullable String name, List<String> names) {
        return ErrorCode.NO_SUCH_CLUSTER.error(
                "%s found in %s"
                        .formatted(name == null ? "no clusters" : "no cluster " + name, address),
                names.isEmpty()
                        ? Remedy.check("check --store: it is the folder above the cluster's name")
                        : Remedy.check(
                                "choose one of %s with -c NAME"
                                        .formatted(String.join(", ", names))));
    }

    private Candidate candidate(
            ManagerState directory, BackupRepository repository, ManagerTakeover.Request request)
            throws IOException, InterruptedException {
        String name = repository.cluster();
        Source source = source(repository, request);
        ClusterSpec spec = withGivenStore(source.newest(), directory);
        directory.sharing().requireSafe(spec);
        TakeoverEvidence evidence = source.evidence().withHosts(readHosts(source.archive(), spec));

        StoredClusterState existing = directory.clusterDirectory(name);
        boolean replacesState =
                directory.cluster(name).isPresent()
                        && existing.record().uid().equals(source.archive().record().uid())
                        && evidence.withKnown(existing)
                                .contradicts(new ClaimState(existing).current());
        return decide(source, spec, evidence, replacesState, request);
    }

    private Source source(BackupRepository repository, ManagerTakeover.Request request)
            throws IOException {
        ManagerState directory = clusters.managerState();
        StateVersion state = StateVersion.of(clusters, repository.cluster());
        Escrow.Opened escrow = openEscrow(repository);
        var reader = new SpecReader(directory.store());
        EscrowArchive archive = escrow.signed().archive();
        ClusterSpec escrowed = reader.readStored("escrow.age", archive.spec()).orThrow();
        VerifyingKey signer = repository.successions().withPredecessors(escrow.signed().signer());
        TakeoverEvidence stored =
                request.credible(
                        TakeoverEvidence.inStore(
                                repository, directory, signer, archive.record().uid()));
        ClusterSpec newest = stored.newestSpec(archive.claim(), escrowed, directory);
        return new Source(state, repository, escrow, signer, escrowed, newest, stored);
    }

    /// @param spec the spec with which this manager continues
    /// @param evidence from the store and the hosts
    private Candidate decide(
            Source source,
            ClusterSpec spec,
            TakeoverEvidence evidence,
            boolean replacesState,
            ManagerTakeover.Request request)
            throws IOException {
        StoredClusterState existing = clusters.managerState().clusterDirectory(spec.name());
        if (!replacesState) {
            requireUnused(existing);
        }
        List<SpecDiff.Change> weakensState =
                replacesState ? request.weakenings(existing, spec) : List.of();
        EscrowArchive archive = source.archive();
        var start =
                new TakeoverPlan.Start(
                        source.state(),
                        archive.claim(),
                        source.escrowed(),
                        spec,
                        weakensState,
                        () -> readAgain(archive, source.signer(), spec));
        TakeoverPlan plan =
                takeover.decide(start, evidence, request, ManagerRecovery::outdatedEscrow);
        long newest =
                source.repository().escrow().newest(source.signer(), archive.record().createdAt());
        boolean putBack = newest > source.escrow().signed().sequence();
        return new Candidate(source.escrow(), source.escrowed(), plan, putBack, replacesState);
    }

    private static OperatorException outdatedEscrow(TakeoverPlan plan) {
        return plan.outdated(
                "the escrow",
                Remedy.check(
                        "look for a newer escrow.age in the secondary store or among the store's"
                                + " versions, and check who can write to the store"));
    }

    private TakeoverEvidence readAgain(EscrowArchive archive, VerifyingKey signer, ClusterSpec spec)
            throws IOException, InterruptedException {
        try (BackupStore store = stores.open(address)) {
            return TakeoverEvidence.inStore(
                            BackupRepository.open(store, spec.name()),
                            clusters.managerState(),
                            signer,
                            archive.record().uid())
                    .withHosts(readHosts(archive, spec));
        }
    }

    /// Reads the hosts' fencing tokens without writing to the state.
    private List<HostClaims.Reply> readHosts(EscrowArchive archive, ClusterSpec spec)
            throws IOException, InterruptedException {
        if (spec.accessibleHosts().isEmpty()) {
            return List.of();
        }
        Path root = Files.createTempDirectory("quorate-hosts");
        try {
            Path knownHosts = root.resolve(ManagerState.KNOWN_HOSTS);
            var known = new ArrayList<HostSpec>();
            for (HostSpec host : spec.accessibleHosts()) {
                String keys = hostKeys(archive, host);
                HostKey.append(knownHosts, keys);
                known.add(keys.isEmpty() ? host : host.withKnownHosts(knownHosts));
            }
            var empty = new StoredClusterState(root.resolve(spec.name()));
            var owner =
                    new SshHost.Owner(
                            root,
                            spec.name(),
                            archive.record().uid(),
                            ClusterPki.open(root)::member,
                            new ClaimState(empty),
                            connector.clock());
            try (Hosts hosts = connector.hosts().connect(owner)) {
                HostClaims.Tokens tokens =
                        switch (spec) {
                            case ManagedSpec _ -> new HostClaims.OnHosts(hosts);
                            case AdoptedSpec adopted ->
                                    connector.nodes().connect(owner, adopted.access());
                        };
                return new HostClaims(known, tokens, connector.fanOut()).read();
            }
        } finally {
            DurableFiles.deleteTree(root);
        }
    }

    /// Returns the SSH keys that the recovered state will trust for a host: those that this machine
    /// has recorded, or else the escrowed ones. A fresh installation has other keys.
    private String hostKeys(EscrowArchive archive, HostSpec host)
            throws IOException, InterruptedException {
        if (host.local()) {
            return "";
        }
        String recorded = HostKey.recorded(new SshConnection(host, clusters.sshRoot()));
        return recorded.isEmpty() ? archive.text(EscrowArchive.HOST_KEYS + host.name()) : recorded;
    }

    private Escrow.Opened openEscrow(BackupRepository repository) throws IOException {
        String name = repository.cluster();
        if (!repository.escrow().exists()) {
            throw ErrorCode.ESCROW_MISSING.error(
                    "there is no escrow of cluster \"%s\" in %s".formatted(name, address),
                    adoptAgain(name).then(restoreAsNewCluster(name)));
        }
        return repository.escrow().open(identities, trusted);
    }

    private Remedy adoptAgain(String name) {
        return Subcommand.CLUSTER_ADOPT
                .on(name)
                .with("--discover")
                .withAll(address.arguments())
                .with("--trust", "FINGERPRINT")
                .comment("if it was adopted: continues its backups");
    }

    private Remedy restoreAsNewCluster(String name) {
        return Subcommand.RESTORE_RUN
                .on(name)
                .with("--latest", "--as", "NEW_NAME", "-f", "SPEC")
                .withAll(address.arguments())
                .with("--trust", "FINGERPRINT", "--identity", "FILE")
                .comment("if it was managed");
    }

    private ClusterSpec withGivenStore(ClusterSpec spec, ManagerState directory) {
        StoreAddress configured =
                spec.backup().store().orElse(new StoreAddress.Directory(directory.store()));
        return configured.equals(address.asOf(Optional.empty())) ? spec : spec.withStore(address);
    }

    private static void requireUnused(StoredClusterState state) throws IOException {
        if (EscrowArchive.wouldReplace(state) && !state.store().exists(state.key(INCOMPLETE))) {
            throw ErrorCode.CLUSTER_EXISTS.error(
                    "cluster \"%s\" already has state in %s"
                            .formatted(state.name(), state.store().location("")),
                    Subcommand.CLUSTER_STATUS
                            .on(state.name())
                            .or(
                                    Subcommand.CLUSTER_TAKE_OVER
                                            .on(state.name())
                                            .comment("take over with the existing state"))
                            .then(
                                    Remedy.check(
                                            "to recover it anyway, set QUORATE_HOME to an empty"
                                                    + " directory, or QUORATE_STATE to an empty"
                                                    + " prefix")));
        }
    }

    /// Returns what [#apply] would do, as far as it is known without the cluster.
    public Recovered dryRun(Candidate candidate) {
        return result(candidate, candidate.spec(), candidate.missingSshKeys(), Optional.empty());
    }

    private static void markIncomplete(StoredClusterState state) throws IOException {
        state.store().write(state.key(INCOMPLETE), new byte[0], StateStore.Durability.SYNC);
    }

    private static void markComplete(StoredClusterState state) throws IOException {
        state.store().delete(state.key(INCOMPLETE));
    }

    private void installState(
            Candidate candidate,
            ManagerTakeover.CheckedPlan checked,
            Map<Path, String> secrets,
            StoredClusterState state,
            Caller caller)
            throws IOException {
        StateStore.FileChange beforeRecord =
                () -> {
                    candidate.escrow().recordIn(state);
                    state.writeCredentials(secrets);
                    for (StoreAddress store : candidate.earlierStores()) {
                        state.formerStores().inherit(store);
                    }
                    takeover.raiseClaim(state, checked, caller, connector.clock().instant());
                };
        candidate.archive().install(state, beforeRecord);
    }

    private List<String> claim(
            TakeoverPlan plan, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (Cluster cluster = clusters.open(plan.cluster())) {
            // A store that is read as of an earlier time is under attack, and gets no keys.
            if (address.time().isPresent()) {
                return takeover.claimHosts(cluster, plan, timeouts, caller, progress);
            }
            return takeover.claimStoreAndHosts(cluster, plan, timeouts, caller, progress);
        }
    }

    /// Restores missing credential files from the saved control plane files. A manager on a kubeadm
    /// node uses that node's own etcd certificates, and cannot open the cluster without them. Files
    /// that exist are left alone.
    private void restoreCredentials(Candidate candidate, ProgressListener progress)
            throws IOException {
        ClusterSpec spec = candidate.spec();
        Optional<HostSpec> local =
                spec.accessibleHosts().stream().filter(HostSpec::local).findFirst();
        if (local.isEmpty() || !ControlPlaneBackup.enabled(spec)) {
            return;
        }
        try (BackupStore store = stores.open(address)) {
            var repository = BackupRepository.open(store, spec.name());
            ControlPlaneFiles saved = repository.controlPlaneFiles();
            VerifyingKey signer = repository.successions().withPredecessors(candidate.signer());
            Optional<ControlPlaneFiles.Version> version =
                    ControlPlaneFiles.newest(saved.versions(signer), local.get().name())
                            .filter(at -> at.opensWith(identities));
            if (version.isEmpty()) {
                return;
            }
            NodeFiles files = version.get().open(identities);
            for (Path file : EscrowDifferences.missing(spec)) {
                var entry = files.entries().get(file.toString());
                if (entry != null) {
                    Files.createDirectories(file.resolveSibling(""));
                    DurableFiles.replace(file, entry.content());
                    progress.note("Restored %s from the control plane files".formatted(file));
                }
            }
        }
    }

    /// Aligns the spec with the cluster and returns its status, or adds a warning. The state is
    /// recovered even if the cluster cannot be checked.
    private Optional<ClusterStatus> alignOrWarn(
            Candidate candidate, List<String> warnings, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = progress.task("Checking cluster " + candidate.spec().name())) {
            return Optional.of(align(candidate, warnings, progress));
        } catch (OperatorException failed) {
            warnings.add("cannot show the status: " + failed.problem());
            return Optional.empty();
        }
    }

    private ClusterStatus align(
            Candidate candidate, List<String> warnings, ProgressListener progress)
            throws IOException, InterruptedException {
        ManagerState directory = clusters.managerState();
        try (Cluster cluster = clusters.open(candidate.spec().name())) {
            if (candidate.putBack()) {
                warnings.add(
                        "escrow.age was replaced with an older copy; look for a newer version in"
                                + " the store");
            }
            if (address.time().isPresent()) {
                warnings.add(
                        "the spec names the store as it is now; set another backup.store before you"
                                + " start the daemon");
            } else {
                inventories.apply(cluster).scan();
            }
            ClusterStatus seen = statuses.status(cluster.name(), Cluster.PROBE_TIMEOUT);
            var differences = new EscrowDifferences(cluster, seen);
            warnings.addAll(differences.warnings());
            ClusterSpec aligned = differences.alignedSpec();
            if (!aligned.equals(seen.spec())) {
                cluster.write(aligned);
            } else if (!seen.has(Condition.Reason.ESCROW_OUTDATED)) {
                return seen;
            }
            if (address.time().isEmpty()) {
                escrows.apply(directory).updateAll(progress);
            }
            return statuses.status(cluster.name(), Cluster.PROBE_TIMEOUT);
        }
    }

    private static Recovered result(
            Candidate from,
            ClusterSpec spec,
            List<String> warnings,
            Optional<ClusterStatus> status) {
        List<SpecDiff.Change> changes = SpecDiff.between(from.escrowed(), spec);
        return new Recovered(
                spec.name(),
                from.escrow().signed().writtenAt(),
                from.takeover(),
                changes,
                warnings,
                status);
    }

    /// Records the escrowed keys of the hosts for which this machine has no key.
    private static void trustHosts(
            Candidate candidate, StoredClusterState state, List<String> warnings)
            throws IOException, InterruptedException {
        StateStore store = state.store();
        for (var each : Escrow.connections(state, candidate.spec()).entrySet()) {
            String lines = candidate.archive().text(each.getKey());
            Path file = each.getValue().knownHosts();
            if (lines.isEmpty() || !HostKey.recorded(each.getValue()).isEmpty()) {
                continue;
            }
            try {
                store.changeFiles(ManagerState.KNOWN_HOSTS, () -> HostKey.append(file, lines));
            } catch (IOException failed) {
                warnings.add(
                        "cannot record a host key in %s: %s"
                                .formatted(file, Errors.toOperatorException(failed).problem()));
            }
        }
    }
}
