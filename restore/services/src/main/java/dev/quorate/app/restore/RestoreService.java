package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.app.restore.RestorePlanner.Unfinished;
import dev.quorate.app.restore.RestoreRequest.NewCluster;
import dev.quorate.app.restore.RestoreRequest.ToFile;
import dev.quorate.app.restore.RestoreRequest.Undecided;
import dev.quorate.backup.format.Agreement;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.rebuild.ContentSummary;
import dev.quorate.restore.rebuild.RestoreRepository;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// Plans a restore, a preview or a drill. [RestoreRun] applies the plan for a new cluster or a
/// file.
public final class RestoreService {
    private final Clusters clusters;
    private final SpecLoader specs;
    private final EtcdInstaller installer;
    private final InstantSource clock;
    private final BackupScope scope;
    private final Stopwatch commandTime;
    private final LocalHostAllocator localHosts;
    private final Function<Servers, ServerCheck> serverChecks;

    /// @param commandTime runs since the command began
    public RestoreService(
            Clusters clusters,
            SpecLoader specs,
            EtcdInstaller installer,
            InstantSource clock,
            BackupScope scope,
            Stopwatch commandTime,
            LocalHostAllocator localHosts,
            Function<Servers, ServerCheck> serverChecks) {
        this.clusters = clusters;
        this.specs = specs;
        this.installer = installer;
        this.clock = clock;
        this.scope = scope;
        this.commandTime = commandTime;
        this.localHosts = localHosts;
        this.serverChecks = serverChecks;
    }

    /// A plan, or the reason why its target is unreachable.
    public sealed interface Outcome permits Plan, UnreachableTarget {
        default Plan orThrow() {
            return switch (this) {
                case Plan plan -> plan;
                case UnreachableTarget unreachable -> throw unreachable.error();
            };
        }
    }

    /// What a restore or a drill will do.
    ///
    /// @param source the spec of the source cluster, if it is known
    /// @param spec the spec of a new cluster
    /// @param running whether the running cluster has the data of the restore point
    /// @param planning the time from the start of the command until the plan was complete
    /// @param contents empty if the backup was not inspected
    /// @param resumed whether an interrupted restore has already run steps with this spec
    public record Plan(
            RestoreRequest request,
            RestoreFacts sources,
            RestoreEstimator estimator,
            RestorePlan restore,
            Optional<ClusterSpec> source,
            Optional<ManagedSpec> spec,
            Agreement running,
            Duration planning,
            Optional<RestoreContents> contents,
            Optional<InspectionSkipped> inspectionSkipped,
            boolean resumed)
            implements Outcome {
        public RestorePoint point() {
            return restore.point();
        }

        /// Returns the size of the restored cluster, or 0 for a file. Without a destination, it is
        /// that of the source.
        public int members() {
            return switch (request.destination()) {
                case RestoreRequest.InPlace cluster -> cluster.members();
                case Undecided _ -> source.flatMap(ClusterSpec::desiredMembers).orElse(0);
                case NewCluster _, ToFile _ -> spec.map(ManagedSpec::members).orElse(0);
            };
        }

        public RestoreRepository repository() {
            return sources.source(point().target());
        }

        public RestorePreview.Lost lost() {
            return RestorePreview.Lost.of(point(), running);
        }

        public RestorePreview preview() {
            return RestorePreview.of(this);
        }

        public Plan plannedIn(Duration time) {
            return new Plan(
                    request,
                    sources,
                    estimator,
                    restore,
                    source,
                    spec,
                    running,
                    time,
                    contents,
                    inspectionSkipped,
                    resumed);
        }

        public Plan with(RestorePlan other) {
            return new Plan(
                    request,
                    sources,
                    estimator,
                    other,
                    source,
                    spec,
                    running,
                    planning,
                    contents,
                    inspectionSkipped,
                    resumed);
        }

        Plan inspected(Optional<RestoreContents> found, Optional<InspectionSkipped> skipped) {
            return new Plan(
                    request, sources, estimator, restore, source, spec, running, planning, found,
                    skipped, resumed);
        }

        /// Returns the weakening if this data is encrypted, and its new cluster's backups are not.
        ///
        /// @param recipients those of the new cluster's backups
        public List<SpecDiff.Change> exposureTo(List<String> recipients) {
            return new SourceEncryption(restore.base(), source).exposureTo(recipients);
        }

        /// Says how the restored users and roles may differ from the target's.
        ///
        /// @param used differs from the planned chain after a fallback
        public RestoredUsers users(RestoreChain used) throws IOException {
            if (used.base().equals(point().chain().base())) {
                return point().users();
            }
            return sources.resolver().withChain(point(), used).users();
        }

        PhaseTimes times(PhaseClock run) {
            return PhaseTimes.of(planning, run.phases(), Duration.ZERO);
        }
    }

    /// Resolves the target of a request. Every preview, restore and drill begins with this plan,
    /// which has no specs yet.
    private Outcome resolve(
            RestoreRequest request, Optional<Unfinished> unfinished, ProgressListener progress)
            throws IOException, InterruptedException {
        var sources =
                request.destination() instanceof RestoreRequest.InPlace inPlace
                                && inPlace.name().equals(scope.name())
                        ? RestoreFacts.of(scope, request.target(), inPlace.view(), clock, progress)
                        : RestoreFacts.of(scope, request.target(), clock, progress);
        var planner = new RestorePlanner(request, sources);
        Optional<RestorePlan> restore = Optional.empty();
        if (unfinished.isPresent()) {
            restore = planner.resume(scope.name(), unfinished.get());
        }
        if (restore.isEmpty()) {
            Resolution resolution = sources.resolve(request.target());
            if (resolution instanceof Resolution.Unreachable unreachable) {
                return UnreachableTarget.of(request.target(), unreachable);
            }
            restore = Optional.of(planner.plan(resolution.orThrow()));
        }
        var estimator =
                new RestoreEstimator(scope.managerState().root(), scope.address().toString());
        return new Plan(
                request,
                sources,
                estimator,
                restore.get(),
                Optional.empty(),
                Optional.empty(),
                Agreement.NOT_COMPARABLE,
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                false);
    }

    /// Adds the specs to a resolved plan.
    ///
    /// @param compare whether to compare with the running cluster, which may download its snapshot
    private Plan complete(
            Plan resolved, Optional<ManagedSpec> spec, boolean resumed, boolean compare)
            throws IOException, InterruptedException {
        RestorePlan restore =
                resolved.restore()
                        .forVersion(
                                spec.map(ManagedSpec::version)
                                        .orElse(resolved.restore().version()));
        Agreement running =
                compare
                        ? resolved.sources().compareWithCluster(resolved.point())
                        : Agreement.NOT_COMPARABLE;
        return new Plan(
                resolved.request(),
                resolved.sources(),
                resolved.estimator(),
                restore,
                scope.spec(),
                spec,
                running,
                commandTime.elapsed(),
                Optional.empty(),
                Optional.empty(),
                resumed);
    }

    /// Plans the restore that a drill takes.
    public Plan planDrill(RestoreTarget target, ProgressListener progress)
            throws IOException, InterruptedException {
        return resolve(RestoreRequest.of(target), Optional.empty(), progress).orThrow();
    }

    /// Describes a restore without changing anything, or reports why the target is unreachable.
    ///
    /// @param inspect whether to download and summarize the contents regardless of their size
    public Outcome preview(RestoreRequest request, boolean inspect, ProgressListener progress)
            throws IOException, InterruptedException {
        Outcome outcome = resolve(request, Optional.empty(), progress);
        if (!(outcome instanceof Plan resolved)) {
            return outcome;
        }
        var spec = Optional.<ManagedSpec>empty();
        if (request.destination() instanceof NewCluster cluster) {
            spec = Optional.of(spec(cluster, resolved.restore(), progress));
        }
        // The restore itself does not download the backup to summarize it, so that time is not in
        // the plan.
        Plan plan = complete(resolved, spec, /* resumed= */ false, /* compare= */ true);
        var skipped =
                InspectionSkipped.of(
                        plan.restore().base().encryption().isEmpty() || scope.identities().any(),
                        plan.point().chain().storedBytes(),
                        inspect);
        if (skipped.isPresent()) {
            return plan.inspected(Optional.empty(), skipped);
        }
        try (var transfer = progress.transfer();
                var inputs =
                        plan.repository()
                                .fetch(plan.point().chain(), plan.sources().scratch(), transfer)) {
            var contents = RestoreContents.of(ContentSummary.of(inputs));
            var fetched =
                    new RestorePlan(
                            plan.sources().resolver().withChain(plan.point(), inputs.chain()),
                            plan.restore().options());
            return plan.with(fetched).inspected(Optional.of(contents), skipped);
        }
    }

    /// Like [#preview], but has no destination and never downloads a snapshot.
    public Outcome outline(RestoreTarget target) throws IOException, InterruptedException {
        Outcome outcome =
                resolve(RestoreRequest.of(target), Optional.empty(), ProgressListener.NONE);
        if (!(outcome instanceof Plan resolved)) {
            return outcome;
        }
        return complete(resolved, Optional.empty(), /* resumed= */ false, /* compare= */ false)
                .plannedIn(Duration.ZERO);
    }

    /// Returns the name of the cluster whose backups are restored.
    public String sourceName() {
        return scope.name();
    }

    /// Returns a name for the replacement of the source: its own if it was destroyed, or else an
    /// unused one.
    public String freeName() throws IOException {
        if (scope.cluster().isPresent() && !scope.clusterExists()) {
            return scope.name();
        }
        var name = DnsLabel.withSuffix(scope.name(), "-new");
        for (int next = 2; scope.managerState().cluster(name).isPresent(); next++) {
            name = DnsLabel.withSuffix(scope.name(), "-new" + next);
        }
        return name;
    }

    private ManagedSpec spec(NewCluster cluster, RestorePlan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        // A store in the spec of a lost manager may be lost too, or need other options here.
        var source =
                scope.spec()
                        .map(spec ->
                                scope.cluster().isEmpty() && spec.backup().store().isPresent()
                                        ? spec.withStore(scope.address())
                                        : spec);
        var builder =
                new RestoredSpec(clusters, specs, installer, localHosts, cluster, plan, progress);
        var backups = new RestoredBackups(clusters, scope.stores(), plan, progress);
        ManagedSpec spec =
                backups.withUsableStore(
                        source.isPresent()
                                ? builder.inheriting(source.get())
                                : withoutSource(builder, cluster));
        backups.checkEncryptionChoice(spec, source, scope);
        if (cluster.caDirectory().isPresent()) {
            ClusterCas cas = ClusterPki.checkCas(cluster.caDirectory().get(), clock.instant());
            MemberCertificates.requirePermitted(cas, spec.hosts(), spec.extraNames());
        }
        return spec;
    }

    private ManagedSpec withoutSource(RestoredSpec builder, NewCluster cluster)
            throws IOException, InterruptedException {
        ManagedSpec restored = builder.withoutSource();
        // The recipients of the restored backup may have been retired since.
        List<String> newest = scope.newestRecipients();
        boolean named = cluster.specFile().isPresent() && !restored.backup().recipients().isEmpty();
        return named || newest.isEmpty() ? restored : restored.withRecipients(newest);
    }

    /// Plans a restore, or the resumption of an interrupted one.
    ///
    /// @param lockTimeout how long to wait for another command that is creating the same cluster
    public Plan plan(RestoreRequest request, Duration lockTimeout, ProgressListener progress)
            throws IOException, InterruptedException {
        if (request.destination() instanceof NewCluster cluster) {
            OperationWait.awaitFree(clusters, cluster.name(), lockTimeout, progress);
            return planCluster(request, cluster, progress);
        }
        Plan resolved = resolve(request, Optional.empty(), progress).orThrow();
        resolved.repository().requireDecryptable(resolved.point().chain());
        Plan plan = complete(resolved, Optional.empty(), /* resumed= */ false, /* compare= */ true);
        if (request.destination() instanceof ToFile(var file)) {
            requireWritable(file, plan);
        }
        return plan;
    }

    private static void requireWritable(Path file, Plan plan) throws IOException {
        if (Files.exists(file)) {
            throw ErrorCode.ALREADY_EXISTS.error(
                    file + " already exists",
                    Remedy.check("choose another file name, or move the existing file"));
        }
        Path parent = Objects.requireNonNull(file.getParent());
        if (!Files.isDirectory(parent)) {
            throw ErrorCode.USAGE.error(
                    "directory %s does not exist".formatted(parent),
                    Remedy.shell("mkdir -p").with(parent.toString()));
        }
        if (!Files.isWritable(parent)) {
            throw ErrorCode.IO_ERROR.error(
                    "directory %s is not writable".formatted(parent),
                    Remedy.check("choose a file in another directory"));
        }
        // The run first removes the files that a killed run has left there.
        if (!Files.exists(RestoreRun.stagingDirectory(file))) {
            SnapshotRebuilder.requireSpace(
                    plan.restore(), plan.sources().scratch().directory(), file.resolveSibling(""));
        }
    }

    private Plan planCluster(RestoreRequest request, NewCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<Unfinished> unfinished = Unfinished.read(clusters, cluster.name());
        clusters.registry().requireNameUnused(cluster.name());
        Plan resolved = resolve(request, unfinished, progress).orThrow();
        resolved.repository().requireDecryptable(resolved.point().chain());
        var begun = unfinished.filter(Unfinished::begun);
        var spec =
                begun.isPresent()
                        ? begun.get().spec()
                        : spec(cluster, resolved.restore(), progress);
        // A resumed restore checks the space after it has removed the files of the interrupted run.
        if (unfinished.isEmpty()) {
            Restorer.requireSpace(resolved.restore(), spec, clusters.stateRoot());
        }
        clusters.checkSharing(spec, progress);
        installer.verify(installer.binaries(spec.version(), progress));
        serverChecks
                .apply(new Servers(spec, cluster.specFile().orElse(null)))
                .requireForNewCluster(spec, progress);
        return complete(resolved, Optional.of(spec), begun.isPresent(), /* compare= */ true);
    }

    /// Returns what a new cluster weakens. Under its predecessor's name, it continues that
    /// repository and prunes its backups. Under another name, only the encryption counts.
    public List<SpecDiff.Change> weakenings(Plan planned) throws IOException {
        Optional<ManagedSpec> spec = planned.spec();
        Optional<VerifyingKey> key = scope.trustedKey();
        if (spec.isEmpty() || key.isEmpty()) {
            return List.of();
        }
        if (!spec.get().name().equals(scope.name())) {
            return planned.exposureTo(spec.get().backup().recipients());
        }

        var found = new ArrayList<SpecDiff.Change>();
        planned.source()
                .ifPresent(source -> found.addAll(SpecDiff.weakenedPolicies(source, spec.get())));
        found.addAll(scope.repository().claims(key.get(), "").settings().weakenings(spec.get()));
        return SpecDiff.oncePerField(found);
    }
}
