package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Finds the clusters in a state directory, and creates the record and certificates of new ones.
/// Bootstrapping the members is a separate operation.
public final class ClusterRegistry {
    /// The remedy for a state that has lost its clusters.
    public static final Remedy RECOVER_MANAGER =
            Subcommand.DR_RECOVER_MANAGER
                    .with("--store", "URL", "--identity", "FILE", "--trust", "FINGERPRINT")
                    .comment("if the manager's state was lost");

    /// The ways to get a cluster into a state that has none. The name stays a placeholder, because
    /// a name that the operator has given may be that of a lost cluster, which must be recovered.
    public static final Remedy FIRST_STEPS =
            Subcommand.CLUSTER_ADOPT
                    .on("NAME")
                    .with("--discover", "--store", "ADDRESS")
                    .comment("back up the etcd on this machine")
                    .or(
                            Subcommand.CLUSTER_CREATE
                                    .on("NAME")
                                    .with("--local", "3")
                                    .comment("create a cluster"))
                    .then(RECOVER_MANAGER);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterRegistry.class);

    private final ManagerState managerState;
    private final ClusterConnector connector;
    private final InstantSource clock;
    private final RandomGenerator ids;

    /// @param ids a secure random source, because incarnations keep old members out of new clusters
    public ClusterRegistry(
            ManagerState managerState, ClusterConnector connector, RandomGenerator ids) {
        this.managerState = managerState;
        this.connector = connector;
        this.clock = connector.clock();
        this.ids = ids;
    }

    /// @throws OperatorException [Failure#NOT_FOUND] if the cluster does not exist
    public Cluster open(String name) throws IOException {
        var known = managerState.cluster(name);
        if (known.isEmpty()) {
            throw ErrorCode.NO_SUCH_CLUSTER.error(
                    "cluster \"%s\" not found in %s"
                            .formatted(name, managerState.stateStore().location("")),
                    managerState.clusters().isEmpty()
                            ? FIRST_STEPS
                            : Subcommand.CLUSTER_LIST.run());
        }
        return connector.open(managerState, known.get());
    }

    /// Like [#open], for work that needs a managed cluster.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the cluster is adopted
    public ManagedCluster openManaged(String name) throws IOException {
        return switch (open(name)) {
            case ManagedCluster managed -> managed;
            case AdoptedCluster adopted -> {
                adopted.close();
                throw adopted.notManaged();
            }
        };
    }

    /// Returns the cluster whose backups a name refers to. While a restore under the same name is
    /// unfinished or abandoned, that is the destroyed predecessor.
    ///
    /// @param known closed if a different cluster is returned
    public Cluster withBackups(Cluster known) throws IOException {
        if (!isUnverifiedRestore(known.state())) {
            return known;
        }
        var before = Optional.<StoredClusterState>empty();
        var latest = Instant.MIN;
        for (var retired : managerState.retired(known.name())) {
            var created = retired.record().createdAt();
            if (created.isAfter(latest) && !isUnverifiedRestore(retired)) {
                before = Optional.of(retired);
                latest = created;
            }
        }
        if (before.isEmpty()) {
            return known;
        }
        known.close();
        return connector.open(managerState, before.get());
    }

    /// Returns whether the cluster is a restore of a predecessor with the same name that never
    /// passed verification. A cluster recovered from an escrow has no journal.
    private static boolean isUnverifiedRestore(StoredClusterState cluster) throws IOException {
        var record = cluster.record();
        return record.origin().startsWith(cluster.name() + "/")
                && record.inPlace().isEmpty()
                && (record.state() == State.BOOTSTRAPPING
                        || cluster.restoreAbandoned()
                        || (record.state() != State.ACTIVE
                                && cluster.journal().operations().stream()
                                        .noneMatch(Operation::succeeded)));
    }

    /// Returns the specs of all clusters that are not destroyed, including drills. They show which
    /// ports and directories are taken.
    ///
    /// @throws OperatorException if a spec is unreadable, because nothing else shows the ports of
    ///   stopped members
    public List<ClusterSpec> specs() throws IOException {
        var specs = new ArrayList<ClusterSpec>();
        for (var name : managerState.clusters()) {
            try {
                spec(name).ifPresent(specs::add);
            } catch (OperatorException unreadable) {
                throw portsUnknown(name, unreadable);
            }
        }
        specs.addAll(drillSpecs());
        return specs;
    }

    private static OperatorException portsUnknown(String cluster, OperatorException unreadable) {
        return unreadable
                .withProblem(
                        "cannot choose free ports: the ports of cluster %s are unknown: %s"
                                .formatted(cluster, unreadable.problem()))
                .withRemedy(
                        unreadable
                                .remedy()
                                .or(
                                        Remedy.check(
                                                "specify the hosts and ports yourself with -f"
                                                        + " FILE")));
    }

    /// Like [#specs], but skips unreadable specs. This is safe for short-lived members, because a
    /// cluster with an unreadable spec cannot start its own.
    public List<ClusterSpec> readableSpecs() throws IOException {
        return Stream.concat(
                        managerState.clusters().stream().flatMap(name -> ifReadable(name).stream()),
                        drillSpecs().stream())
                .toList();
    }

    private List<ClusterSpec> drillSpecs() throws IOException {
        var specs = new ArrayList<ClusterSpec>();
        for (var drill : managerState.drillDirectories()) {
            try {
                specs.addAll(new ClusterRegistry(drill, connector, ids).readableSpecs());
            } catch (IOException | UncheckedIOException | NoSuchElementException over) {
                LOG.debug("a drill finished while its spec was being read", over);
            }
        }
        return specs;
    }

    private Optional<ClusterSpec> spec(String name) throws IOException {
        var cluster = managerState.cluster(name).orElseThrow();
        return cluster.record().state() == State.DESTROYED
                ? Optional.empty()
                : Optional.of(
                        cluster.onThisMachine(
                                new SpecReader(managerState.store())
                                        .readStored(cluster.specFile())
                                        .orThrow()));
    }

    /// Replaces a cluster's spec. The next operation reconciles the cluster with it.
    ///
    /// @throws OperatorException [Failure#BUSY] if another cluster has taken a new host's port
    ///   since it was chosen
    public void change(Cluster cluster, ClusterSpec wanted, SettingsConfirmation confirmation)
            throws IOException {
        try (var _ = managerState.lockPorts()) {
            var known = cluster.spec().hosts();
            var added =
                    wanted.hosts().stream()
                            .filter(host -> known.stream().noneMatch(host::samePlaceAs))
                            .toList();
            if (!added.isEmpty()) {
                requireOwnPorts(cluster.name(), added);
            }
            cluster.write(wanted, confirmation);
        }
    }

    private void requireOwnPorts(String name, List<HostSpec> added) throws IOException {
        for (var other : managerState.clusters()) {
            if (other.equals(name)) {
                continue;
            }
            var theirs = ifReadable(other).map(ClusterSpec::hosts).orElse(List.of());
            var taken =
                    added.stream()
                            .filter(host -> theirs.stream().anyMatch(host::sharesPort))
                            .findFirst();
            if (taken.isPresent()) {
                throw ErrorCode.CONFLICT.error(
                        "cannot add host %s: one of its ports is used by cluster %s"
                                .formatted(taken.get().name(), other),
                        Remedy.check(
                                "run the same command again to choose other ports, or change the"
                                        + " ports in your spec file"));
            }
        }
    }

    /// Returns empty for an unreadable spec, which must not block changes to other clusters.
    private Optional<ClusterSpec> ifReadable(String cluster) {
        try {
            return spec(cluster);
        } catch (OperatorException | IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster)
                    .addKeyValue("problem", unreadable.getMessage())
                    .log(
                            "cannot check for port conflicts with this cluster: its spec is"
                                    + " unreadable");
            return Optional.empty();
        }
    }

    /// Registers a new cluster, or reopens one whose bootstrap was interrupted. If the earlier
    /// attempt took no step, the new spec replaces the old one.
    ///
    /// @param origin the backup to restore; empty for a new cluster. See [#inheritedSigner].
    /// @param caDirectory existing CAs to use instead of new ones
    /// @throws OperatorException if the cluster was registered with different CAs, which clients
    ///   would not trust
    public ManagedCluster prepare(ManagedSpec asked, String origin, Optional<Path> caDirectory)
            throws IOException {
        managerState.sharing().requireSafe(asked);
        try (var _ = managerState.lock()) {
            var signer = inheritedSigner(asked.name(), origin);
            ManagedSpec spec =
                    signer.isPresent()
                            ? asked
                            : unusedStore(asked).map(asked::withStore).orElse(asked);
            var known = managerState.cluster(spec.name());
            if (known.isPresent()) {
                var state = known.get().record().state();
                if (state == State.BOOTSTRAPPING) {
                    if (caDirectory.isPresent()) {
                        importCas(caDirectory.get(), known.get(), spec);
                    }
                    var bootstrapping = new ManagedCluster(managerState, known.get(), connector);
                    if (!bootstrapping.state().journal().hasSteps()) {
                        bootstrapping.write(spec);
                    }
                    return bootstrapping;
                }
                requireNameUnused(spec.name());
                if (caDirectory.isPresent()) {
                    var _ = ClusterPki.checkCas(caDirectory.get(), clock.instant());
                }
                // The CAs may be in the destroyed cluster's directory, which is about to be moved.
                var given =
                        caDirectory.isEmpty()
                                ? caDirectory
                                : Optional.of(caDirectory.get().toRealPath());
                var within = within(given, known.get().directory());
                var kept = managerState.retire(spec.name(), known.get().record().uid());
                return new ManagedCluster(
                        managerState,
                        record(spec, origin, within.map(kept::resolve).or(() -> given), signer),
                        connector);
            }
            return new ManagedCluster(
                    managerState, record(spec, origin, caDirectory, signer), connector);
        }
    }

    /// Returns the signing key of the newest cluster that has or had this name, if the restore is
    /// from that name's own backups. The new cluster then continues that repository. Any other
    /// cluster would prune those backups by its own retention.
    public Optional<SigningKey> inheritedSigner(String name, String origin) throws IOException {
        try {
            Optional<StoredClusterState> source = predecessor(name, origin);
            return source.isEmpty()
                    ? Optional.empty()
                    : Optional.of(ClusterPki.open(source.get().pki()).signer());
        } catch (OperatorException unusable) {
            return Optional.empty();
        }
    }

    /// Returns the last cluster with this name, if the new one is restored from its backups.
    private Optional<StoredClusterState> predecessor(String name, String origin)
            throws IOException {
        if (!origin.startsWith(name + "/")) {
            return Optional.empty();
        }
        var latest = managerState.cluster(name);
        // A command may have been killed between retiring one cluster and recording the next.
        for (var retired : managerState.retired(name)) {
            if (latest.isEmpty()
                    || retired.record().createdAt().isAfter(latest.get().record().createdAt())) {
                latest = Optional.of(retired);
            }
        }
        return latest;
    }

    /// Passes on the stores of the cluster whose key a restored one has, because its kit leads
    /// there.
    private void inheritStores(StoredClusterState cluster, String origin) throws IOException {
        Optional<StoredClusterState> source = predecessor(cluster.name(), origin);
        if (source.isEmpty()) {
            return;
        }
        var stores = new ArrayList<>(source.get().formerStores().failed());
        new SettingsGate(source.get()).acceptedStore().ifPresent(stores::add);
        for (StoreAddress store : stores) {
            cluster.formerStores().inherit(store);
        }
    }

    /// Registers an adopted cluster. If it was adopted before, it gets the new spec, keeps its
    /// signing key, and continues its backups.
    ///
    /// @param secrets the credentials to store in the cluster's directory, by file
    /// @param successor the new key with which a repository is taken over; the cluster then starts
    ///   with new records
    /// @param incarnation the incarnation of a lineage in that repository to continue
    public AdoptedCluster adopt(
            AdoptedSpec spec,
            Map<Path, String> secrets,
            Optional<SigningKey> successor,
            Optional<Incarnation> incarnation,
            SettingsConfirmation confirmation)
            throws IOException {
        try (var _ = managerState.lock()) {
            requireAdoptable(spec);
            if (adoptedBefore(spec.name()).isPresent()) {
                // A takeover retires the spec that the gate compares with.
                new SettingsGate(managerState.clusterDirectory(spec.name()))
                        .requireConfirmed(spec, confirmation);
            }
            Optional<ClusterRecord> before =
                    successor.isEmpty() ? adoptedBefore(spec.name()) : Optional.empty();
            var known = managerState.cluster(spec.name());
            if (known.isPresent() && before.isEmpty()) {
                managerState.retire(spec.name(), known.get().record().uid());
            }
            var state = managerState.newCluster(spec.name());
            var pki = state.pki();
            if (successor.isPresent()) {
                state.changePki(() -> ClusterPki.replaceSigner(pki, successor.get()));
            }
            state.changePki(() -> ClusterPki.createSigner(pki));
            state.writeCredentials(secrets);
            new SettingsGate(state).store(spec, confirmation);
            if (before.filter(record -> record.state() != State.DESTROYED).isEmpty()) {
                state.write(KnownMembers.NONE);
            }
            state.write(
                    before.map(record ->
                                    record.state() == State.RESTORING
                                            ? record
                                            : record.in(State.ACTIVE))
                            .orElseGet(() ->
                                    new ClusterRecord(
                                            ClusterRecord.FORMAT,
                                            spec.name(),
                                            UUID.randomUUID().toString(),
                                            incarnation.orElseGet(() -> incarnation(spec.name())),
                                            clock.instant(),
                                            State.ACTIVE,
                                            "",
                                            true)));
            return new AdoptedCluster(managerState, state, connector);
        }
    }

    /// Registers the cluster of `daemon run --spec`, or replaces its spec. The UID and the
    /// incarnation depend only on the key and the name, so an empty state directory continues the
    /// same repository and lineage.
    ///
    /// @param written the fields to which the file gives a value
    public AdoptedCluster register(AdoptedSpec spec, SigningKey key, Set<String> written)
            throws IOException {
        try (var _ = managerState.lock()) {
            StoredClusterState state = stateWithKey(spec, key);
            boolean isNew =
                    adoptedBefore(spec.name()).isEmpty() || new SettingsGate(state).onlyRestores();
            new SettingsGate(state).storeFile(spec, written);
            if (isNew) {
                new ClaimState(state).inheritNextToken(ClaimRecord.Role.NEW_MANAGER);
            }
            return activate(state, key);
        }
    }

    /// Registers the cluster of another machine's daemon, in order to restore it. A manager's state
    /// stays one, and takes only a spec that weakens nothing.
    ///
    /// @param secrets the credentials to store in the cluster's directory, by file
    public AdoptedCluster registerToRestore(
            AdoptedSpec spec, SigningKey key, Map<Path, String> secrets) throws IOException {
        try (var _ = managerState.lock()) {
            StoredClusterState state = stateWithKey(spec, key);
            if (adoptedBefore(spec.name())
                    .filter(record -> record.state() != State.DESTROYED)
                    .isEmpty()) {
                new ClaimState(state).inheritNextToken(ClaimRecord.Role.RESTORE_ONLY);
            }
            new SettingsGate(state).store(spec, SettingsConfirmation.NONE);
            state.writeCredentials(secrets);
            return activate(state, key);
        }
    }

    private StoredClusterState stateWithKey(ClusterSpec spec, SigningKey key) throws IOException {
        String name = spec.name();
        managerState.sharing().requireSafe(spec);
        if (adoptedBefore(name).isEmpty() && managerState.cluster(name).isPresent()) {
            throw exists(name);
        }

        StoredClusterState state = managerState.newCluster(name);
        Path pki = state.pki();
        state.changePki(() -> ClusterPki.importSigner(pki, key));
        VerifyingKey stored = ClusterPki.open(pki).signer().verifyingKey();
        if (!stored.equals(key.verifyingKey())) {
            throw ErrorCode.CLUSTER_EXISTS.error(
                    "cluster \"%s\" is registered with the signing key %s, not %s"
                            .formatted(
                                    name, stored.fingerprint(), key.verifyingKey().fingerprint()),
                    Remedy.check(
                            "pass the registered key, or set QUORATE_HOME to an empty directory"));
        }
        return state;
    }

    private AdoptedCluster activate(StoredClusterState state, SigningKey key) throws IOException {
        String name = state.name();
        Optional<ClusterRecord> before = adoptedBefore(name);
        if (before.isEmpty()) {
            UUID uid = derivedUid(key.verifyingKey(), name);
            state.write(KnownMembers.NONE);
            state.write(
                    new ClusterRecord(
                            ClusterRecord.FORMAT,
                            name,
                            uid.toString(),
                            new Incarnation(
                                    "%s-%016x".formatted(name, uid.getMostSignificantBits())),
                            clock.instant(),
                            State.ACTIVE,
                            "",
                            true));
        } else if (before.get().state() == State.DESTROYED) {
            state.write(KnownMembers.NONE);
            state.write(before.get().in(State.ACTIVE));
        }
        return new AdoptedCluster(managerState, state, connector);
    }

    /// Derives a cluster's UID from its signing key and its name. Changing this derivation would
    /// separate existing clusters from their backups.
    private static UUID derivedUid(VerifyingKey key, String name) {
        String seed = "%s/%s".formatted(key.fingerprint(), name);
        return UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns whether [#register] has created the cluster, so that its key is kept outside the
    /// state.
    public static boolean hasGivenKey(Cluster cluster) throws IOException {
        return derivedUid(cluster.pki().signer().verifyingKey(), cluster.name())
                .toString()
                .equals(cluster.record().uid());
    }

    /// Returns the record of the adopted cluster with this name, even if it was forgotten.
    public Optional<ClusterRecord> adoptedBefore(String name) throws IOException {
        var known = managerState.cluster(name);
        return known.isEmpty()
                ? Optional.empty()
                : Optional.of(known.get().record()).filter(ClusterRecord::external);
    }

    /// Returns the stored spec of the cluster with this name, unless it is destroyed or unreadable.
    public Optional<ClusterSpec> readableSpec(String name) throws IOException {
        if (managerState.cluster(name).isEmpty()) {
            return Optional.empty();
        }
        try {
            return spec(name);
        } catch (OperatorException _) {
            return Optional.empty();
        }
    }

    /// Returns the spec of the adopted cluster with this name, unless it was forgotten.
    public Optional<ClusterSpec> adoptedSpec(String name) throws IOException {
        return adoptedBefore(name).isEmpty() ? Optional.empty() : spec(name);
    }

    /// Returns the spec of the adopted cluster with this name, even if it was forgotten. The spec
    /// of a forgotten cluster counts as missing if it is unreadable.
    public Optional<ClusterSpec> lastAdoptedSpec(String name) throws IOException {
        Optional<ClusterSpec> active = adoptedSpec(name);
        if (active.isPresent() || adoptedBefore(name).isEmpty()) {
            return active;
        }
        StoredClusterState state = managerState.clusterDirectory(name);
        if (new SpecReader(managerState.store()).readStored(state.specFile())
                instanceof SpecResult.Valid(var forgotten)) {
            return Optional.of(state.onThisMachine(forgotten));
        }
        return Optional.empty();
    }

    /// Chooses the backup directory for an adoption that names no store: the one of an earlier
    /// adoption, or an unused one.
    public AdoptedSpec withDefaultStore(AdoptedSpec spec) throws IOException {
        if (adoptedBefore(spec.name()).isEmpty()) {
            return unusedStore(spec).map(spec::withStore).orElse(spec);
        }
        return lastAdoptedSpec(spec.name())
                .flatMap(before -> assignedStore(spec, before))
                .map(spec::withStore)
                .orElse(spec);
    }

    /// @throws OperatorException if a managed cluster has the name, or the spec is unsafe for a
    ///   shared state
    public void requireAdoptable(ClusterSpec spec) throws IOException {
        managerState.sharing().requireSafe(spec);
        Optional<StoredClusterState> known = managerState.cluster(spec.name());
        if (known.isPresent()
                && !known.get().record().external()
                && known.get().record().state() != State.DESTROYED) {
            throw exists(spec.name());
        }
    }

    /// Returns a real path relative to a directory, or empty if it is outside.
    private static Optional<Path> within(Optional<Path> path, Path directory) throws IOException {
        // With a shared store, this machine may have no files of the cluster.
        var root = Files.exists(directory) ? directory.toRealPath() : directory;
        return path.filter(place -> place.startsWith(root)).map(root::relativize);
    }

    /// @throws OperatorException if a cluster with this name is active or being destroyed
    public void requireNameUnused(String name) throws IOException {
        var known = managerState.cluster(name);
        if (known.isPresent()) {
            var state = known.get().record().state();
            if (state != State.BOOTSTRAPPING && state != State.DESTROYED) {
                throw exists(name);
            }
        }
    }

    /// Chooses another backup directory if an earlier cluster with the same name has backups in the
    /// default one. Backups of different clusters are never mixed.
    private Optional<StoreAddress> unusedStore(ClusterSpec spec) {
        Path place = managerState.storeFor(spec.name());
        if (spec.backup().store().isPresent() || place.equals(managerState.store())) {
            return Optional.empty();
        }
        return Optional.of(new StoreAddress.Directory(place));
    }

    /// Keeps an automatically chosen backup directory if the new spec does not name a store.
    ///
    /// @param known the current spec
    public ClusterSpec keepingAssignedStore(ClusterSpec read, ClusterSpec known) {
        return assignedStore(read, known).map(read::withStore).orElse(read);
    }

    private Optional<StoreAddress> assignedStore(ClusterSpec read, ClusterSpec known) {
        if (read.backup().store().isPresent()) {
            return Optional.empty();
        }
        return known.backup().store().filter(managerState::isAssignedStore);
    }

    private StoredClusterState record(
            ManagedSpec spec,
            String origin,
            Optional<Path> caDirectory,
            Optional<SigningKey> signer)
            throws IOException {
        var cluster = managerState.newCluster(spec.name());
        var pki = cluster.pki();
        if (signer.isPresent()) {
            cluster.changePki(() -> ClusterPki.importSigner(pki, signer.get()));
            inheritStores(cluster, origin);
        }
        new SettingsGate(cluster).store(spec, SettingsConfirmation.NONE);
        if (caDirectory.isPresent()) {
            importCas(caDirectory.get(), cluster, spec);
        } else {
            cluster.changePki(() ->
                    ClusterPki.create(
                            pki,
                            spec.name(),
                            new ClusterPki.Validity(
                                    spec.tls().caValidity(), spec.tls().leafValidity()),
                            clock.instant()));
        }
        cluster.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        spec.name(),
                        UUID.randomUUID().toString(),
                        incarnation(spec.name()),
                        clock.instant(),
                        State.BOOTSTRAPPING,
                        origin));
        return cluster;
    }

    private void importCas(Path caDirectory, StoredClusterState cluster, ManagedSpec spec)
            throws IOException {
        var pki = cluster.pki();
        cluster.changePki(() ->
                ClusterPki.createFrom(
                        caDirectory, pki, spec.name(), spec.tls().leafValidity(), clock.instant()));
    }

    /// Generates a random cluster token. etcd derives the cluster and member IDs from it, so
    /// members of an earlier incarnation cannot join.
    public Incarnation incarnation(String name) {
        var random = new byte[8];
        ids.nextBytes(random);
        return new Incarnation(name + "-" + HexFormat.of().formatHex(random));
    }

    private static OperatorException exists(String name) {
        return ErrorCode.CLUSTER_EXISTS.error(
                "cluster \"%s\" already exists".formatted(name),
                Subcommand.CLUSTER_LIST.run().comment("then choose another name"));
    }
}
