package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.TrustedHistory;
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
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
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
            TargetResolver resolver,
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
            return resolver.repository();
        }

        ScratchDirectory scratch() throws IOException {
            return resolver.history().scratch();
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
                    resolver,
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
                    resolver,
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

        Plan forCluster(ManagedSpec cluster, boolean begun) {
            return new Plan(
                    request,
                    resolver,
                    estimator,
                    restore.forVersion(cluster.version()),
                    source,
                    Optional.of(cluster),
                    running,
                    planning,
                    contents,
                    inspectionSkipped,
                    begun);
        }

        Plan inspected(RestoreContents found) {
            return new Plan(
                    request,
                    resolver,
                    estimator,
                    restore,
                    source,
                    spec,
                    running,
                    planning,
                    Optional.of(found),
                    inspectionSkipped,
                    resumed);
        }

        Plan notInspected(InspectionSkipped why) {
            return new Plan(
                    request,
                    resolver,
                    estimator,
                    restore,
                    source,
                    spec,
                    running,
                    planning,
                    contents,
                    Optional.of(why),
                    resumed);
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
            return resolver.points().withChain(point(), used).users();
        }

        PhaseTimes times(PhaseClock run) {
            return PhaseTimes.of(planning, run.phases(), Duration.ZERO);
        }
    }

    private RestorePlanner planner(RestoreRequest request, ProgressListener progress)
            throws IOException, InterruptedException {
        return RestorePlanner.of(
                scope, TrustedHistory.open(scope, clock, progress), request, progress);
    }

    /// Adds the source's spec to a plan, and compares it with the running cluster.
    private Plan complete(Plan plan) throws IOException, InterruptedException {
        return complete(plan, plan.resolver().compareWithCluster(plan.point()))
                .plannedIn(commandTime.elapsed());
    }

    private Plan complete(Plan plan, Agreement running) throws IOException {
        return new Plan(
                plan.request(),
                plan.resolver(),
                plan.estimator(),
                plan.restore(),
                scope.spec(),
                plan.spec(),
                running,
                plan.planning(),
                plan.contents(),
                plan.inspectionSkipped(),
                plan.resumed());
    }

    /// Plans the restore that a drill takes.
    public Plan planDrill(RestoreTarget target, ProgressListener progress)
            throws IOException, InterruptedException {
        return planner(RestoreRequest.of(target), progress).plan().orThrow();
    }

    /// Describes a restore without changing anything, or reports why the target is unreachable.
    ///
    /// @param inspect whether to download and summarize the contents regardless of their size
    public Outcome preview(RestoreRequest request, boolean inspect, ProgressListener progress)
            throws IOException, InterruptedException {
        Outcome outcome = planner(request, progress).plan();
        if (!(outcome instanceof Plan plan)) {
            return outcome;
        }
        if (request.destination() instanceof NewCluster cluster) {
            plan = plan.forCluster(spec(cluster, plan.restore(), progress), /* begun= */ false);
        }
        // The restore itself does not download the backup to summarize it, so that time is not in
        // the plan.
        return inspect(complete(plan), inspect, progress);
    }

    private Plan inspect(Plan plan, boolean anySize, ProgressListener progress)
            throws IOException, InterruptedException {
        var skipped =
                InspectionSkipped.of(
                        plan.restore().base().encryption().isEmpty() || scope.identities().any(),
                        plan.point().chain().storedBytes(),
                        anySize);
        if (skipped.isPresent()) {
            return plan.notInspected(skipped.get());
        }
        try (var transfer = progress.transfer();
                var inputs =
                        plan.repository().fetch(plan.point().chain(), plan.scratch(), transfer)) {
            var contents = RestoreContents.of(ContentSummary.of(inputs));
            var fetched =
                    new RestorePlan(
                            plan.resolver().points().withChain(plan.point(), inputs.chain()),
                            plan.restore().options());
            return plan.with(fetched).inspected(contents);
        }
    }

    /// Like [#preview], but has no destination and never downloads a snapshot.
    ///
    /// @param history that of this service's repository
    public Outcome outline(TrustedHistory history, RestoreTarget target)
            throws IOException, InterruptedException {
        Outcome outcome =
                RestorePlanner.of(scope, history, RestoreRequest.of(target), ProgressListener.NONE)
                        .plan();
        return outcome instanceof Plan plan ? complete(plan, Agreement.NOT_COMPARABLE) : outcome;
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
        boolean sourceIsUndecided =
                source.isPresent()
                        && !source.get().backup().storesWithoutEncryptionChoice().isEmpty();
        backups.checkEncryptionChoice(spec, sourceIsUndecided, scope);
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
        Plan resolved = planner(request, progress).plan().orThrow();
        resolved.repository().requireDecryptable(resolved.point().chain());
        Plan plan = complete(resolved);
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
        SnapshotRebuilder.requireSpace(
                plan.restore(), plan.scratch().directory(), file.resolveSibling(""));
    }

    private Plan planCluster(RestoreRequest request, NewCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<Unfinished> unfinished = Unfinished.read(clusters, cluster.name());
        clusters.registry().requireNameUnused(cluster.name());
        RestorePlanner planner = planner(request, progress);
        Plan resolved =
                unfinished.isPresent()
                        ? planner.resume(unfinished.get())
                        : planner.plan().orThrow();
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
        return complete(resolved.forCluster(spec, begun.isPresent()));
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
