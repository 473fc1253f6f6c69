package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Creates a cluster, or resumes a creation that was interrupted.
public final class ClusterCreator {
    private final Clusters clusters;
    private final SpecLoader specs;
    private final ClusterStores stores;
    private final ClusterBackups backups;
    private final InstantSource clock;
    private final ChangeService changes;
    private final EtcdInstaller installer;
    private final LocalHostAllocator localHosts;

    public ClusterCreator(
            Clusters clusters,
            SpecLoader specs,
            ClusterStores stores,
            ClusterBackups backups,
            InstantSource clock,
            ChangeService changes,
            EtcdInstaller installer,
            LocalHostAllocator localHosts) {
        this.clusters = clusters;
        this.specs = specs;
        this.stores = stores;
        this.backups = backups;
        this.clock = clock;
        this.changes = changes;
        this.installer = installer;
        this.localHosts = localHosts;
    }

    /// Describes the cluster to create, either by a spec or by a number of local members.
    ///
    /// @param file the result of [#read], or the spec for `--ssh`
    /// @param localMembers ignored if there is a file
    /// @param version for local members; empty for the default
    /// @param additions adds the settings of the command line, such as recipients
    /// @param storeGiven whether the command line names a backup store
    /// @param caDirectory existing CAs to use instead of new ones
    public record Request(
            String name,
            Optional<ManagedSpec> file,
            int localMembers,
            Optional<EtcdVersion> version,
            UnaryOperator<ManagedSpec> additions,
            boolean storeGiven,
            Optional<Path> caDirectory) {

        /// Returns the request for a complete spec.
        public static Request of(
                ManagedSpec spec,
                UnaryOperator<ManagedSpec> additions,
                Optional<Path> caDirectory) {
            return new Request(
                    spec.name(),
                    Optional.of(spec),
                    0,
                    Optional.empty(),
                    additions,
                    false,
                    caDirectory);
        }

        /// Returns whether the creation ends with a first backup. It does on servers, unless the
        /// spec turns snapshots off. A local cluster is usually a test, so it needs `--store`.
        public boolean endsWithBackup() {
            return storeGiven
                    || file.filter(spec ->
                                    spec.onServers() && spec.backup().snapshots().isPresent())
                            .isPresent();
        }

        /// Returns the command line after `quorate`, for the journal and the lock.
        public String command() {
            return "cluster create " + name;
        }
    }

    /// A checked request.
    ///
    /// @param spec local ports are chosen again when the plan is applied
    /// @param resumes whether an interrupted creation has already taken steps
    public record Plan(Request request, ManagedSpec spec, boolean resumes) {}

    /// The steps of a creation, with the etcd version and the hosts of the members.
    public record DryRun(
            @JsonUnwrapped DryRunResult plan,
            @JsonProperty("etcdVersion") String version,
            List<String> members,
            @JsonIgnore PlanPreview preview) {}

    /// Checks a request, after waiting for any other command that is creating the same cluster.
    public Plan plan(Request request, Duration lockTimeout, ProgressListener progress)
            throws IOException, InterruptedException {
        OperationWait.awaitFree(clusters, request.name(), lockTimeout, progress);
        var registry = clusters.registry();
        var interrupted = interrupted(registry, request.name());
        var spec = clusters.checkSharing(spec(request, interrupted), progress);
        if (interrupted.isEmpty()) {
            registry.requireNameUnused(spec.name());
            stores.requireEncryptionChoice(spec);
        }
        if (request.caDirectory().isPresent()) {
            ClusterCas cas = ClusterPki.checkCas(request.caDirectory().get(), clock.instant());
            MemberCertificates.requirePermitted(cas, spec.hosts(), spec.extraNames());
            requireUnshared(cas, spec.name());
        }
        return new Plan(request, spec, interrupted.isPresent());
    }

    private void requireUnshared(ClusterCas cas, String name) throws IOException {
        for (String other : clusters.managerState().clusters()) {
            Optional<ClusterCas> used =
                    clusters.managerState().clusterDirectory(other).openPki().cas();
            if (!other.equals(name) && used.isPresent() && used.get().overlaps(cas)) {
                throw ErrorCode.CREDENTIALS_INVALID.error(
                        "cluster %s already uses these CAs, so each cluster would accept the other's clients"
                                .formatted(other),
                        Remedy.check("create two new keys, and request a CA for each"));
            }
        }
    }

    /// Returns whether an earlier run of this request has created the cluster, and has ended before
    /// the first backup.
    public boolean lacksOnlyBackup(Request request) throws IOException {
        Optional<StoredClusterState> known = clusters.managerState().cluster(request.name());
        if (!request.endsWithBackup()
                || known.isEmpty()
                || known.get().record().state() != State.ACTIVE) {
            return false;
        }
        StoredClusterState state = known.get();
        List<Journal.Operation> operations = state.journal().operations();
        return !operations.isEmpty()
                && operations.getLast().intent() instanceof Intent.Create
                && !backups.hasBackup(state)
                && clusters.registry().readableSpec(request.name()).orElse(null)
                        instanceof ManagedSpec stored
                && matches(request, stored);
    }

    /// Tries the backup stores. Call this before [#dryRun] or [#apply].
    ///
    /// @throws OperatorException if the first backup would fail. A creation that takes none, or
    ///   that resumes, is only warned.
    public void tryStores(Plan plan, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException {
        ManagedSpec spec = plan.spec();
        boolean required = plan.request().endsWithBackup() && !plan.resumes();
        if (required) {
            stores.require(spec, dryRun, progress);
        }
        if (!plan.resumes() && hasEarlierBackups(spec, progress)) {
            String problem =
                    "%s/%s has the backups of an earlier cluster"
                            .formatted(spec.backup().store().orElseThrow(), spec.name());
            if (required) {
                throw ErrorCode.STORE_OF_ANOTHER_CLUSTER
                        .error(
                                problem,
                                Remedy.check(
                                                "choose another name, or another prefix in the"
                                                        + " store's address")
                                        .or(ClusterRegistry.RECOVER_MANAGER))
                        .as(Failure.REFUSED);
            }
            progress.warning(
                    "backups of the new cluster will fail: %s; choose another name, or another prefix in backup.store"
                            .formatted(problem));
        }
        if (!required) {
            stores.advise(spec, dryRun, progress);
        }
    }

    /// Returns whether the spec's store already has another cluster's backups under this name. A
    /// default store cannot, because Quorate chooses an unused one.
    private boolean hasEarlierBackups(ManagedSpec spec, ProgressListener progress)
            throws IOException {
        Optional<StoreAddress> address = spec.backup().store();
        Path own = clusters.managerState().store();
        if (address.isEmpty()
                || (address.get().directory().equals(Optional.of(own)) && !Files.exists(own))) {
            return false;
        }
        // An attempt that was refused before its first step may have uploaded an escrow.
        Optional<StoredClusterState> known = clusters.managerState().cluster(spec.name());
        SigningKey key =
                known.isPresent() && known.get().record().state() == State.BOOTSTRAPPING
                        ? ClusterPki.open(known.get().pki()).signer()
                        : SigningKey.create();
        return stores.belongsToAnother(address.get(), spec.name(), key, progress);
    }

    /// Returns the steps that [#apply] would take.
    public DryRun dryRun(Plan plan) throws IOException, InterruptedException {
        var registry = clusters.registry();
        var spec = plan.spec();
        registry.requireNameUnused(spec.name());

        PlanPreview preview;
        if (plan.resumes()) {
            try (var cluster = registry.openManaged(spec.name())) {
                preview = cluster.preview(intent(cluster), spec);
            }
        } else {
            preview = PlanPreview.ofNew(spec, Placement.initial(spec), clock.instant());
        }
        var hosts = Placement.initial(spec).stream().map(placement -> placement.host()).toList();
        return new DryRun(
                DryRunResult.of(spec.name(), List.of(), preview),
                spec.version().toString(),
                hosts,
                preview);
    }

    /// Installs etcd if needed, issues the certificates and starts the members.
    public ChangeResult apply(
            Plan plan, KitUpdate kit, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        installer.binaries(plan.spec().version(), progress);
        return kit.around(
                plan.spec(), progress, () -> bootstrap(plan, kit, timeouts, caller, progress));
    }

    private ChangeResult bootstrap(
            Plan plan, KitUpdate kit, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var cluster = register(plan)) {
            kit.complete();
            var request =
                    new Cluster.Request(
                            intent(cluster),
                            plan.request().command(),
                            caller.user(),
                            timeouts.operation());
            var spec = cluster.spec();
            var result =
                    changes.run(
                            new ChangePlan.Managed(cluster, spec, spec),
                            request,
                            caller.confirmation(),
                            timeouts.lock(),
                            progress);
            stores.noteLocation(cluster, progress);
            return result;
        }
    }

    /// Chooses and stores the ports under one lock, so that concurrent commands get different ones.
    private ManagedCluster register(Plan plan) throws IOException, InterruptedException {
        var registry = clusters.registry();
        try (var _ = clusters.managerState().lockPorts()) {
            var interrupted = interrupted(registry, plan.request().name());
            return registry.prepare(
                    spec(plan.request(), interrupted), "", plan.request().caDirectory());
        }
    }

    private static Intent intent(ManagedCluster cluster) throws IOException {
        return new Intent.Create(cluster.record().incarnation(), Placement.initial(cluster.spec()));
    }

    /// Returns the spec of an interrupted creation. A creation that was refused before its first
    /// step does not count.
    private Optional<ManagedSpec> interrupted(ClusterRegistry registry, String name)
            throws IOException {
        var existing = clusters.managerState().cluster(name);
        if (existing.isEmpty() || existing.get().record().state() != State.BOOTSTRAPPING) {
            return Optional.empty();
        }
        var origin = existing.get().record().origin();
        if (!origin.isEmpty()) {
            throw inProgress(name, "a restore from %s was interrupted".formatted(origin));
        }
        try (var cluster = registry.openManaged(name)) {
            return cluster.state().journal().hasSteps()
                    ? Optional.of(cluster.spec())
                    : Optional.empty();
        }
    }

    private ManagedSpec spec(Request request, Optional<ManagedSpec> interrupted)
            throws IOException {
        Optional<ManagedSpec> fromFile = request.file().map(request.additions());
        if (interrupted.isPresent()) {
            var started = interrupted.get();
            if (!matches(request, started)) {
                throw inProgress(
                        request.name(),
                        "a creation with a different spec (%s, etcd %s) was interrupted"
                                .formatted(
                                        Text.count(started.members(), "member"),
                                        started.version()));
            }
            return started;
        }
        if (fromFile.isPresent()) {
            return fromFile.get();
        }
        ManagedSpec local =
                localHosts
                        .newSpecs()
                        .create(
                                request.name(),
                                request.localMembers(),
                                request.version().orElse(EtcdVersion.DEFAULT),
                                clusters.managerState()
                                        .root()
                                        .resolve("data")
                                        .resolve(request.name()));
        return request.additions().apply(local);
    }

    /// Returns whether a request describes a cluster that an earlier run has registered.
    private boolean matches(Request request, ManagedSpec started) throws IOException {
        if (request.file().isPresent()) {
            return clusters.registry()
                    .keepingAssignedStore(request.additions().apply(request.file().get()), started)
                    .equals(started);
        }
        // Ports are not compared for local members: they keep the ones that were chosen first.
        return !started.onServers()
                && request.localMembers() == started.members()
                && request.version().map(started.version()::equals).orElse(true)
                && request.additions().apply(started).equals(started);
    }

    /// Reads the spec of a new managed or adopted cluster.
    ///
    /// @param name the name that the spec must have, or null
    public ClusterSpec read(@Nullable String name, Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        var spec = specs.readAny(file, progress);
        if (name != null && !spec.name().equals(name)) {
            throw ErrorCode.USAGE.error(
                    "%s describes cluster \"%s\", not \"%s\"".formatted(file, spec.name(), name),
                    Subcommand.CLUSTER_CREATE.on(spec.name()).with("-f", file.toString()));
        }
        return spec;
    }

    private OperatorException inProgress(String name, String cause) throws IOException {
        try (var cluster = clusters.open(name)) {
            return ErrorCode.UNFINISHED.error(
                    "cannot create cluster \"%s\": %s".formatted(name, cause),
                    IncompleteLifecycle.unfinishedBootstrap(cluster).orElseThrow().remedy());
        }
    }
}
