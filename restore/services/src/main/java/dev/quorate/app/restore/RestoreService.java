package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.app.restore.RestorePlanner.Unfinished;
import dev.quorate.app.restore.RestoreRequest.NewCluster;
import dev.quorate.app.restore.RestoreRequest.ToFile;
import dev.quorate.app.restore.RestoreRequest.Undecided;
import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.rebuild.ContentSummary;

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

/// Restores a point in time into a new cluster or a snapshot file.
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
    public sealed interface Outcome permits Plan, UnreachableTarget {}

    /// What a restore will do.
    ///
    /// @param source the spec of the source cluster, if it is known
    /// @param spec the spec of a new cluster
    /// @param members the size of the restored cluster; 0 for a file
    /// @param running whether the running cluster has the data of the restore point
    /// @param contents empty if the backup was not inspected
    /// @param resumed whether an interrupted restore has already run steps with this spec
    public record Plan(
            RestoreRequest request,
            RestoreFacts sources,
            RestorePlan restore,
            Optional<ClusterSpec> source,
            Optional<ManagedSpec> spec,
            int members,
            Agreement running,
            RestorePreview.Estimate estimate,
            Optional<RestoreContents> contents,
            Optional<InspectionSkipped> inspectionSkipped,
            boolean resumed)
            implements Outcome {
        public RestorePoint point() {
            return restore.point();
        }

        public RestorePreview.Lost lost() {
            return RestorePreview.Lost.of(point(), running);
        }

        public RestorePreview preview() {
            return RestorePreview.of(this, estimate);
        }

        /// Returns a copy whose estimate begins with the time that planning has taken.
        public Plan plannedIn(Duration planning) {
            return new Plan(
                    request,
                    sources,
                    restore,
                    source,
                    spec,
                    members,
                    running,
                    new RestorePreview.Estimate(
                            estimate.phases().withPlan(planning), estimate.firstGuess()),
                    contents,
                    inspectionSkipped,
                    resumed);
        }

        Plan inspected(Optional<RestoreContents> found, Optional<InspectionSkipped> skipped) {
            return new Plan(
                    request, sources, restore, source, spec, members, running, estimate, found,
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
            return PhaseTimes.of(estimate.phases().plan(), run.phases(), Duration.ZERO);
        }
    }

    /// Describes a restore without changing anything, or reports why the target is unreachable.
    ///
    /// @param inspect whether to download and summarize the contents regardless of their size
    public Outcome preview(RestoreRequest request, boolean inspect, ProgressListener progress)
            throws IOException, InterruptedException {
        var sources = RestoreFacts.of(scope, request.target(), clock, progress);
        var resolution = sources.resolve(request.target());
        if (resolution instanceof Resolution.Unreachable unreachable) {
            return UnreachableTarget.of(request.target(), unreachable);
        }
        var point = resolution.orThrow();
        var planner = new RestorePlanner(clusters, request);
        var plan = planner.plan(sources, point);
        var spec = Optional.<ManagedSpec>empty();
        if (request.destination() instanceof NewCluster cluster) {
            spec = Optional.of(spec(cluster, sources, plan, progress));
            plan = RestorePlanner.forSpec(spec.get(), plan);
        }
        var chain = point.chain();
        var skipped =
                InspectionSkipped.of(
                        chain.base().manifest().encryption().isEmpty() || scope.identities().any(),
                        chain.storedBytes(),
                        inspect);
        if (skipped.isPresent()) {
            return finish(request, sources, plan, spec, false).inspected(Optional.empty(), skipped);
        }
        // The restore itself does not download the backup to summarize it.
        Duration planning = commandTime.elapsed();
        try (var transfer = progress.transfer();
                var inputs = sources.fetch(point, transfer)) {
            var contents = RestoreContents.of(ContentSummary.of(inputs));
            var fetched =
                    new RestorePlan(
                            sources.resolver().withChain(point, inputs.chain()), plan.options());
            return finish(request, sources, fetched, spec, false)
                    .inspected(Optional.of(contents), skipped)
                    .plannedIn(planning);
        }
    }

    /// Like [#preview], but has no destination and never downloads a snapshot to summarize it.
    public Outcome outline(RestoreTarget target) throws IOException, InterruptedException {
        var request = new RestoreRequest(target, new Undecided(), Optional.empty(), false, false);
        var sources = RestoreFacts.of(scope, request.target(), clock, ProgressListener.NONE);
        var resolution = sources.resolve(target);
        if (resolution instanceof Resolution.Unreachable unreachable) {
            return UnreachableTarget.of(target, unreachable);
        }
        var plan = new RestorePlanner(clusters, request).plan(sources, resolution.orThrow());
        return finish(request, sources, plan, Optional.empty(), false, Agreement.NOT_COMPARABLE);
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

    private ManagedSpec spec(
            NewCluster cluster, RestoreFacts sources, RestorePlan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        // A store in the spec of a lost manager may be lost too, or need other options here.
        var source =
                sources.spec()
                        .map(spec ->
                                scope.cluster().isEmpty() && spec.backup().store().isPresent()
                                        ? spec.withStore(scope.address())
                                        : spec);
        var builder =
                new RestoredSpec(
                        clusters,
                        specs,
                        installer,
                        localHosts,
                        scope.stores(),
                        cluster,
                        plan,
                        progress);
        ManagedSpec spec =
                source.isPresent()
                        ? builder.inheriting(source.get())
                        : withoutSource(builder, cluster);
        boolean sourceIsUndecided =
                source.isPresent()
                        && !source.get().backup().storesWithoutEncryptionChoice().isEmpty();
        checkEncryptionChoice(spec, sourceIsUndecided, plan, progress);
        if (cluster.caDirectory().isPresent()) {
            ClusterCas cas = ClusterPki.checkCas(cluster.caDirectory().get(), clock.instant());
            MemberCertificates.requirePermitted(cas, spec.hosts(), spec.extraNames());
        }
        return spec;
    }

    /// Refuses a spec file that starts a remote repository without a choice of encryption. The
    /// restore of a repository that itself has made no choice is never refused; only the new
    /// cluster's uploads are.
    private void checkEncryptionChoice(
            ManagedSpec spec,
            boolean sourceIsUndecided,
            RestorePlan plan,
            ProgressListener progress) {
        List<StoreAddress> undecided = spec.backup().storesWithoutEncryptionChoice();
        if (undecided.isEmpty()) {
            return;
        }
        boolean readsUnencrypted = scope.address().isRemote() && plan.base().encryption().isEmpty();
        if (!sourceIsUndecided && !readsUnencrypted) {
            throw EncryptionGate.refusal(
                    undecided.getFirst(), spec.name(), EncryptionGate.CHOOSE_IN_FILE);
        }
        if (!spec.name().equals(scope.name())) {
            progress.warning(
                    "cluster \"%s\" will upload no backups to %s until its spec says whether to encrypt them"
                            .formatted(spec.name(), undecided.getFirst()));
        }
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
        var sources =
                request.destination() instanceof RestoreRequest.InPlace inPlace
                                && inPlace.name().equals(scope.name())
                        ? RestoreFacts.of(scope, request.target(), inPlace.view(), clock, progress)
                        : RestoreFacts.of(scope, request.target(), clock, progress);
        return switch (request.destination()) {
            case Undecided _ -> throw new IllegalArgumentException("a restore needs a destination");
            case ToFile(var file) -> planFile(request, sources, file);
            case RestoreRequest.InPlace _ -> planSnapshot(request, sources);
            case NewCluster cluster -> {
                OperationWait.awaitFree(clusters, cluster.name(), lockTimeout, progress);
                yield planCluster(request, sources, cluster, progress);
            }
        };
    }

    private Plan planSnapshot(RestoreRequest request, RestoreFacts sources)
            throws IOException, InterruptedException {
        var plan = new RestorePlanner(clusters, request).plan(sources);
        sources.requireDecryptable(plan.point().chain());
        return finish(request, sources, plan, Optional.empty(), false);
    }

    private Plan planFile(RestoreRequest request, RestoreFacts sources, Path file)
            throws IOException, InterruptedException {
        var plan = planSnapshot(request, sources);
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
        if (!Files.exists(stagingDirectory(file))) {
            SnapshotRebuilder.requireSpace(
                    plan.restore(), sources.scratch().directory(), file.resolveSibling(""));
        }
        return plan;
    }

    private static Path stagingDirectory(Path file) {
        return file.resolveSibling("." + file.getFileName() + ".restoring");
    }

    private Plan planCluster(
            RestoreRequest request,
            RestoreFacts sources,
            NewCluster cluster,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var planner = new RestorePlanner(clusters, request);
        var unfinished = planner.unfinished(cluster.name());
        clusters.registry().requireNameUnused(cluster.name());
        var plan =
                unfinished.isPresent()
                        ? planner.resume(sources, scope.name(), unfinished.get())
                        : planner.plan(sources);
        sources.requireDecryptable(plan.point().chain());
        var begun = unfinished.filter(Unfinished::begun);

        var spec = begun.isPresent() ? begun.get().spec() : spec(cluster, sources, plan, progress);
        // A resumed restore checks the space after it has removed the files of the interrupted run.
        if (unfinished.isEmpty()) {
            Restorer.requireSpace(plan, spec, clusters.stateRoot());
        }
        clusters.checkSharing(spec, progress);
        installer.verify(installer.binaries(spec.version(), progress));
        serverChecks
                .apply(new Servers(spec, cluster.specFile().orElse(null)))
                .requireForNewCluster(spec, progress);
        return finish(
                request,
                sources,
                RestorePlanner.forSpec(spec, plan),
                Optional.of(spec),
                begun.isPresent());
    }

    private Plan finish(
            RestoreRequest request,
            RestoreFacts sources,
            RestorePlan plan,
            Optional<ManagedSpec> spec,
            boolean resumed)
            throws IOException, InterruptedException {
        Agreement running = sources.compareWithCluster(plan.point());
        return finish(request, sources, plan, spec, resumed, running)
                .plannedIn(commandTime.elapsed());
    }

    /// @param running whether the running cluster has the data of the restore point
    private Plan finish(
            RestoreRequest request,
            RestoreFacts sources,
            RestorePlan plan,
            Optional<ManagedSpec> spec,
            boolean resumed,
            Agreement running)
            throws IOException {
        var source = sources.spec();
        // Without a destination, the estimate is for a replacement of the same size.
        int members;

        if (request.destination() instanceof RestoreRequest.InPlace cluster) {
            members = cluster.members();

        } else if (request.destination() instanceof Undecided) {
            members = source.flatMap(ClusterSpec::desiredMembers).orElse(0);
        } else {
            members = spec.map(ManagedSpec::members).orElse(0);
        }
        RestoreRates rates = RestoreRates.read(scope.managerState().root());
        RestoreChain chain = plan.point().chain();
        String store = scope.address().toString();
        var estimate = rates.estimate(chain, store, members);
        Duration backups = Duration.ZERO;
        if (request.destination() instanceof RestoreRequest.InPlace inPlace) {
            RestoreRequest.Overhead overhead = inPlace.overhead();
            Duration upload = RestoreRates.upload(chain, overhead.uploads());
            estimate =
                    rates.estimateInPlace(chain, store, members, overhead.uploads())
                            .withWaits(upload.plus(overhead.check()), overhead.restart());
            backups = estimate.backup(overhead.before()).plus(estimate.backup(overhead.after()));
        } else if (request.destination() instanceof NewCluster cluster
                && cluster.name().equals(plan.base().cluster())) {
            backups = estimate.backup(RestoreRates.BackupKind.SNAPSHOT);
        }
        var expected =
                new RestorePreview.Estimate(
                        PhaseTimes.of(Duration.ZERO, estimate.phases(), backups),
                        estimate.firstGuess());
        return new Plan(
                request,
                sources,
                plan,
                source,
                spec,
                members,
                running,
                expected,
                Optional.empty(),
                Optional.empty(),
                resumed);
    }

    /// Runs the restore.
    ///
    /// @param command the command line, for the journal and the lock
    /// @param timeout the time allowed for the members to start
    public RestoreResult apply(
            Plan plan, String command, Duration timeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        return switch (plan.request().destination()) {
            case Undecided _, RestoreRequest.InPlace _ ->
                    throw new IllegalArgumentException("a restore needs a new cluster or a file");
            case ToFile(var file) -> restoreFile(plan, file, progress);
            case NewCluster cluster ->
                    restoreCluster(plan, cluster, command, timeout, caller, progress);
        };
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

    private RestoreResult restoreCluster(
            Plan planned,
            NewCluster destination,
            String command,
            Duration timeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var plan = planned.restore();
        var time = new PhaseClock(clock);
        var binaries = installer.binaries(plan.options().version(), progress);
        try (var cluster = prepare(planned, destination, caller, progress);
                var _ = progress.resumable();
                var transfer = progress.transfer()) {
            var report =
                    new Restorer(planned.sources().source(plan.point().target()), plan, clock)
                            .run(
                                    cluster,
                                    binaries,
                                    command,
                                    caller.user(),
                                    timeout,
                                    progress.steps(),
                                    transfer);
            transfer.close();
            if (!planned.resumed()) {
                recordRates(scope, report.snapshot().chain(), planned.members(), report.phases());
            }
            ClusterStore.noteLocation(clusters.managerState(), cluster, progress);
            if (!cluster.spec().backup().storesWithoutEncryptionChoice().isEmpty()) {
                progress.next(EncryptionGate.choose(cluster.spec()));
            }
            time.assign(report.phases());
            // The rest has created the CAs and the state of the cluster.
            time.end(Part.INSTALL);
            return RestoreResult.of(
                    report, planned.users(report.snapshot().chain()), planned.times(time));
        }
    }

    /// Chooses local ports again and stores them under one lock, because another cluster may have
    /// taken them since the plan was made.
    private ManagedCluster prepare(
            Plan planned, NewCluster destination, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        var plan = planned.restore();
        try (var _ = clusters.managerState().lockPorts()) {
            var spec = planned.spec().orElseThrow();
            if (!planned.resumed() && destination.specFile().isEmpty()) {
                spec =
                        spec.withHosts(
                                new RestoredSpec(
                                                clusters,
                                                specs,
                                                installer,
                                                localHosts,
                                                scope.stores(),
                                                destination,
                                                plan,
                                                progress)
                                        .local(spec.version())
                                        .hosts());
            }
            ManagedCluster cluster =
                    clusters.registry()
                            .prepare(spec, Restorer.origin(plan), destination.caDirectory());
            if (!caller.confirmation().isEmpty()) {
                // The first backup compares the spec with that of the predecessor.
                cluster.write(cluster.spec(), caller.confirmation());
            }
            return cluster;
        }
    }

    /// Writes to a temporary directory next to the file. The next run removes the leftovers of a
    /// killed one.
    private RestoreResult restoreFile(Plan planned, Path file, ProgressListener progress)
            throws IOException, InterruptedException {

        var plan = planned.restore();
        var sources = planned.sources();
        var time = new PhaseClock(clock);
        var staging = ScratchDirectory.at(stagingDirectory(file));
        try (var transfer = progress.transfer()) {
            var partial = staging.newFile();
            var rebuilt =
                    new SnapshotRebuilder(sources.source(plan.point().target()), plan, clock)
                            .writeTo(
                                    partial,
                                    Trailer.APPENDED,
                                    sources.scratch(),
                                    staging,
                                    transfer);
            Files.move(partial, file);
            time.assign(Part.FETCH, rebuilt.fetch());
            time.end(Part.REBUILD);
            recordRates(scope, rebuilt.snapshot().chain(), 0, time.phases());
            return RestoreResult.of(
                    file,
                    rebuilt.snapshot(),
                    planned.users(rebuilt.snapshot().chain()),
                    planned.times(time));
        } finally {
            staging.removeWhenEmpty();
        }
    }

    /// Updates the rates from which later restores are estimated.
    public static void recordRates(
            BackupScope scope, RestoreChain chain, int members, Phases phases) {
        var stateRoot = scope.managerState().root();
        RestoreRates.read(stateRoot)
                .learn(chain, scope.address().toString(), members, phases)
                .write(stateRoot);
    }
}
