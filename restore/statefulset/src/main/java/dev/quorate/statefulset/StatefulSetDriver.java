package dev.quorate.statefulset;

import static dev.quorate.manager.observe.FanOut.onAll;
import static dev.quorate.restore.adopted.AdoptedSteps.PROBE_TIMEOUT;
import static dev.quorate.restore.adopted.AdoptedSteps.SWAP;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.host.ssh.AdoptedNode.Layout;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.InPlaceHosts;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.AdoptedSteps.Step;
import dev.quorate.restore.adopted.MarkedData;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// The etcd of a StatefulSet, as the target of a replacement. A host is a pod.
///
/// The restored members keep the StatefulSet's cluster token, and so usually their IDs. With
/// another token, pods with empty volumes would form a second cluster. See ADR 7.
///
/// A pod on a dead node can be left out. It is then no member, which changes the cluster ID, so the
/// restored members reject its old process. It stays blocked until `member replace` adds it.
public final class StatefulSetDriver implements InPlaceDriver {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);
    private static final int CONFLICTS_MAX = 10;

    /// The annotation with the incarnation and the generation of the last stop.
    private static final String STOPPED_KEY = "quorate.dev/stopped-generation";

    private static final String VOLUMES = "the volumes and their Jobs";
    private static final Step STOP =
            new Step(Phase.STOP, "scale the StatefulSet to zero", "Stopped etcd");
    private static final Step START =
            new Step(Phase.START, "scale the StatefulSet up again", "Started etcd");

    private final AdoptedCluster cluster;
    private final StatefulSetApi api;
    private final StatefulSetMembers set;
    private final EtcdVersion lastVersion;
    private final VolumeJobs jobs;
    private final AdoptedSteps steps;
    private final Duration timeout;
    private final NoticeListener notes;
    private final Starting starting;
    private final PodStartup startup;
    private final StatefulSetPods pods;

    /// The pods whose volumes are not used. They are found once, before the first Job.
    private @Nullable List<String> unreachable;

    /// The last output of `facts`, by pod.
    private final Map<String, List<String>> facts = new ConcurrentHashMap<>();

    /// Whether the Jobs have given way to the restored pods. Reports then use the last facts.
    private boolean released;

    private boolean applied;

    /// Whether etcd had quorum when the members were placed.
    private boolean plannedHealthy;

    /// Receives the ID of the restored cluster before its pods start.
    public interface Starting {
        void accept(long clusterId) throws InterruptedException;
    }

    /// Supplies the etcd version of a member or of the newest backup, for an image with a tag such
    /// as `latest`.
    public interface BackedUpVersion {
        Optional<EtcdVersion> read() throws IOException;
    }

    /// Reads the StatefulSet. Starts no Job yet.
    ///
    /// @param api is closed with this target
    /// @throws OperatorException if the StatefulSet cannot be restored in place
    public StatefulSetDriver(
            AdoptedCluster cluster,
            StatefulSetApi api,
            ManagedDriver.Options options,
            InstantSource clock,
            NoticeListener notes,
            Starting starting,
            BackedUpVersion backedUp)
            throws IOException, InterruptedException {
        this.cluster = cluster;
        this.api = api;
        this.set = StatefulSetMembers.read(api, cluster, api.statefulSet());
        this.pods = new StatefulSetPods(api, set, clock, options.skipUnreachable());
        Optional<EtcdVersion> known =
                set.version().isPresent() ? set.version() : pods.versionOfSurvivors();
        this.lastVersion =
                known.isPresent() ? known.get() : backedUp.read().orElseThrow(this::unknownVersion);
        this.jobs = new VolumeJobs(api);
        this.steps = new AdoptedSteps(cluster, options, clock, notes);
        this.timeout = options.timeout();
        this.notes = notes;
        this.starting = starting;
        this.startup = new PodStartup(api, set.pods(), clock, notes);
    }

    public StatefulSetPods pods() {
        return pods;
    }

    private List<String> unreachable() throws IOException, InterruptedException {
        if (unreachable == null) {
            // Without these rights, the first Job would fail without a reason, or be left behind.
            new RestoreRights(api, set.object()).require();
            unreachable = pods.unreachable(jobs, leftOut());
        }
        return unreachable;
    }

    private List<EtcdPod> reachable() throws IOException, InterruptedException {
        List<String> skipped = unreachable();
        return set.pods().stream().filter(pod -> !skipped.contains(pod.name())).toList();
    }

    /// Returns the pods that have no member in the unfinished replacement.
    private List<String> leftOut() throws IOException {
        ClusterRecord record = cluster.record();
        return record.state() == ClusterRecord.State.RESTORING
                ? without(record.restore())
                : List.of();
    }

    private List<String> without(Intent.Restore request) {
        return pods.names().stream().filter(name -> !hosts(request).contains(name)).toList();
    }

    private static List<String> hosts(Intent.Restore request) {
        return request.placements().stream().map(Intent.Placement::host).toList();
    }

    /// Returns all members of the replacement in the record.
    private List<Intent.Placement> placed() throws IOException {
        return cluster.record().restore().placements();
    }

    @Override
    public List<String> outsideQuorum(ClusterView view) {
        return pods.outsideQuorum(view);
    }

    @Override
    public void catchUp(boolean resuming) throws IOException, InterruptedException {
        Optional<RestoreAnnotation> last = RestoreAnnotation.read(cluster, set.object());
        if (!resuming && last.isPresent() && !last.get().finished()) {
            throw ErrorCode.UNFINISHED.error(
                    "the in-place restore of cluster \"%s\" has not finished"
                            .formatted(cluster.name()),
                    Remedy.rerun(last.get().restore().command()).comment("resume it"));
        }
        if (last.isPresent()) {
            last.get().catchUp(cluster);
        }
    }

    private OperatorException unknownVersion() {
        return api.refusal(
                "its etcd version is unknown: etcd does not respond, its image has no version in"
                        + " its tag, and there is no backup",
                api.kubectl(
                        "edit statefulset %s  # put the version into the image's tag"
                                .formatted(api.spec().name())));
    }

    @Override
    public DataReport report() throws IOException, InterruptedException {
        return isScaledUp() ? report(cluster.observe(PROBE_TIMEOUT)) : report(false);
    }

    @Override
    public DataReport report(ClusterView seen) throws IOException, InterruptedException {
        return report(seen.voters().stream().anyMatch(MemberView::healthy));
    }

    private DataReport report(boolean healthy) throws IOException, InterruptedException {
        if (!released) {
            inspect();
        }
        var object = api.statefulSet();
        var existing = api.pods().stream().map(StatefulSetApi::name).toList();
        var wanted = object.at("/spec/replicas").asInt(1) > 0;
        var quorum = wanted && healthy;
        var marks =
                new VolumeMarks(
                        directories(), set.pods().size(), RestoreAnnotation.read(cluster, object));
        List<String> fenced = leftOut().stream().filter(pods.blocked()::contains).toList();
        var members = new ArrayList<MarkedData>();
        for (EtcdPod pod : reachable()) {
            // Any other blocked pod counts as running until the stop has released it.
            Activity activity =
                    fenced.contains(pod.name())
                            ? Activity.STOPPED
                            : Activity.of(quorum, wanted || existing.contains(pod.name()));
            members.add(
                    new MarkedData(set.placement(pod), activity, marks.directories(pod.name())));
        }
        return MarkedData.report(members, cluster.record(), Instant.EPOCH);
    }

    private void inspect() throws IOException, InterruptedException {
        List<EtcdPod> reachable = reachable();
        if (facts.isEmpty()) {
            pods.requireSharedVolumes();
        }
        onAll(reachable, pod -> facts.put(pod.name(), readFacts(pod)));
    }

    private List<String> readFacts(EtcdPod pod) throws IOException, InterruptedException {
        try {
            return jobs.call(pod, "facts").lines().toList();
        } catch (OperatorException failed) {
            if (failed.code() == ErrorCode.HOST_UNREACHABLE && pods.isUnscheduled(pod.name())) {
                throw failed.withRemedy(
                        failed.remedy()
                                .or(
                                        Remedy.repeat()
                                                .overriding(SafetyCheck.UNREACHABLE_HOSTS)
                                                .comment(
                                                        "only if the volume's node is powered"
                                                                + " off")));
            }
            if (failed.code() == ErrorCode.HOST_UNREACHABLE) {
                throw failed.withRemedy(
                        failed.remedy().or(pods.ifVolumeOfMissingPodIsLost(pod.name())));
            }
            throw failed;
        }
    }

    private List<String> facts(EtcdPod pod) {
        return facts.getOrDefault(pod.name(), List.of());
    }

    /// Returns the data directories in the last facts, by pod.
    private Map<String, List<Directory>> directories() {
        var byPod = new HashMap<String, List<Directory>>();
        for (EtcdPod pod : set.pods()) {
            byPod.put(
                    pod.name(),
                    facts(pod).stream()
                            .map(line -> line.split(" ", -1))
                            .filter(fields -> fields.length == 3)
                            .map(fields ->
                                    new Directory(fields[0], new Incarnation(fields[1]), fields[2]))
                            .toList());
        }
        return byPod;
    }

    @Override
    public RunningMembers running(ClusterView seen) throws InterruptedException {
        return pods.running(seen);
    }

    @Override
    public EtcdVersion version() {
        return lastVersion.runnable();
    }

    @Override
    public Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView seen)
            throws IOException, InterruptedException {
        plannedHealthy = seen.voters().stream().anyMatch(MemberView::healthy);
        var _ = unchanged(true);
        steps.requireVersion(version, lastVersion);
        pods.requireSharedVolumes();
        List<String> omitted = unreachable();
        pods.requireOmittable(omitted);
        var request =
                new Intent.Restore(incarnation, reachable().stream().map(set::placement).toList());
        var consequences = new ArrayList<String>();
        consequences.add(
                "StatefulSet %s at %s is scaled to zero. Pause any operator or GitOps controller that would scale it up."
                        .formatted(api.spec().label(), api.client().server()));
        if (!omitted.isEmpty()) {
            consequences.add(
                    "These pods are left out, and stay blocked: %s. The cluster has %s until you add them back, one at a time; the result shows how."
                            .formatted(
                                    String.join(", ", omitted),
                                    Text.count(request.placements().size(), "member")));
            consequences.add(InPlaceHosts.RISK);
        }
        return new Layout(
                request, omitted, remaining(request, Phase.STAGE), PlanNote.ofAll(consequences));
    }

    /// Repeats the checks, and returns the StatefulSet's resource version.
    private String unchanged(boolean stopping) throws IOException, InterruptedException {
        var now = api.statefulSet();
        var record = cluster.record();
        var changed =
                RestoreAnnotation.read(cluster, now)
                        .filter(last -> last.newerThan(record))
                        .isPresent();
        if (stopping || now.at("/spec/replicas").asInt(1) == 0) {
            changed |=
                    !StatefulSetMembers.read(api, cluster, now).peers().equals(set.peers())
                            || !now.at("/spec/template/spec")
                                    .equals(set.object().at("/spec/template/spec"));
        }
        if (changed) {
            throw DataReplacement.changed(cluster.name());
        }
        return now.at("/metadata/resourceVersion").asString("");
    }

    @Override
    public List<String> remaining(Intent.Restore request, Phase next) {
        return Step.from(next, STOP, SWAP, START);
    }

    @Override
    public List<Prerequisite> prerequisites(Intent.Restore request) {
        return List.of(
                Prerequisite.readOnly(
                        "the rights in the namespace",
                        new RestoreRights(api, set.object())::require),
                Prerequisite.readOnly(
                        "the admission rules",
                        new RestoreRights(api, set.object())::requireAdmittedScaling),
                Prerequisite.readOnly(
                        "the rights for blocked pods",
                        () -> pods.requireRightsForBlocks(without(request))),
                Prerequisite.withSideEffects(VOLUMES, this::requireUsableVolumes));
    }

    private void requireUsableVolumes() throws IOException, InterruptedException {
        var report = report(plannedHealthy);
        // A running member has a database and a log, wherever its template seems to put them.
        var serving = report.hosts().getFirst().activity() == Activity.SERVING;
        var lost =
                reachable().stream()
                        .filter(pod ->
                                facts(pod).contains("no-log")
                                        ? serving || pod.mayHideWalDir()
                                        : serving && report.on(pod.name()).incarnation().isNone())
                        .toList();
        if (2 * lost.size() > set.pods().size()) {
            var data = lost.getFirst().dataDir();
            throw api.refusal(
                    "etcd's data is not in %s, or its log is not in %s"
                            .formatted(
                                    data,
                                    lost.getFirst().walDir().orElse(data.resolve("member/wal"))),
                    Remedy.check(
                            "set external.statefulSet.dataDir and walDir in the spec to the"
                                    + " directories that etcd uses"));
        }
        onAll(reachable(), pod -> jobs.call(pod, "preflight"));
    }

    @Override
    public Prerequisite space(List<Intent.Placement> members, long bytes) {
        return Prerequisite.withSideEffects(
                VOLUMES, () -> onAll(members, member -> requireSpace(member.host(), bytes)));
    }

    private void requireSpace(String host, long bytes) throws IOException, InterruptedException {
        var pod = set.pod(host);
        var volumeClaim = pod.mount(pod.dataDir()).volumeClaim();
        DiskReserve.requireOnHost(
                "PVC " + volumeClaim,
                Long.parseLong(jobs.call(pod, "staging_bytes")),
                bytes,
                api.kubectl(
                        "edit pvc %s  # enlarge it, or delete the quarantine directories of earlier restores"
                                .formatted(volumeClaim)));
    }

    @Override
    public void apply(
            Phase phase, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        applied = true;
        var incarnation = request.incarnation();
        switch (phase) {
            case STAGE -> {
                released = false;
                List<Intent.Placement> members = report(false).unstaged(request);
                lock.check();
                onAll(
                        members,
                        member -> {
                            jobs.call(set.pod(member.host()), "discard");
                            requireSpace(member.host(), source.memberBytes());
                        });
                steps.stage(
                        source,
                        members,
                        new NewCluster(
                                set.peers(request.placements()), incarnation, set.clusterToken()),
                        this::requireSpace,
                        (member, directory) ->
                                jobs.stage(set.pod(member.host()), incarnation, directory));
            }
            case STOP -> steps.run(STOP, lock, () -> stopAndRecord(incarnation));
            case SWAP -> steps.run(SWAP, lock, () -> swap(incarnation));
            case START -> steps.run(START, lock, () -> start(request));
            case PUBLISH -> {
                lock.check();
                requireNoneSkipped(request);
                startup.expect(hosts(cluster.record().restore()));
                startup.awaitIfResumed(Deadline.after(timeout));
                lock.check();
                save(set.pods().size(), true);
                steps.close(
                        lock,
                        "%d/%d members restored"
                                .formatted(request.placements().size(), set.pods().size()));
            }
            case VERIFY, DONE, LOST -> throw new IllegalArgumentException(phase.name());
        }
    }

    /// Scales the StatefulSet and writes the annotation in one request.
    private void save(int replicas, boolean finished) throws IOException, InterruptedException {
        ObjectNode patch = annotationPatch(/* started= */ replicas > 0, finished);
        patch.putObject("spec").put("replicas", replicas);
        send(patch, /* stopping= */ replicas == 0);
    }

    private ObjectNode annotationPatch(boolean started, boolean finished) throws IOException {
        var record = cluster.record();
        var annotation =
                new RestoreAnnotation(
                        record.incarnation(),
                        record.origin(),
                        started,
                        finished,
                        record.inPlace().orElseThrow(),
                        set.peers());
        var patch = JsonNodeFactory.instance.objectNode();
        patch.withObject("/metadata/annotations")
                .put(RestoreAnnotation.KEY, annotation.text(cluster));
        return patch;
    }

    /// Patches the StatefulSet. The request fails if it has changed since the checks.
    private void send(ObjectNode patch, boolean stopping) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            patch.withObject("/metadata").put("resourceVersion", unchanged(stopping));
            var response =
                    api.client().send("PATCH", api.path("statefulsets", api.spec().name()), patch);
            if (response.status() != 409 || attempt == CONFLICTS_MAX) {
                api.require(response);
                return;
            }
        }
    }

    private void stop() throws IOException, InterruptedException {
        released = false;
        List<String> leftOut = leftOut();
        pods.leaveOut(leftOut);
        save(0, false);
        // With OrderedReady, the controller deletes no pod while an earlier one is not ready.
        for (var pod : api.pods()) {
            var _ = api.delete("pods", StatefulSetApi.name(pod));
        }
        if (!Deadline.after(timeout)
                .await(POLL_INTERVAL, () -> requireStopped() || pods.releaseStopped(leftOut))) {
            throw ErrorCode.TIMED_OUT.error(
                    "the pods of StatefulSet %s did not stop in time".formatted(api.spec().label()),
                    api.kubectl("get pods -o wide"));
        }
    }

    private boolean requireStopped() throws InterruptedException {
        if (isScaledUp()) {
            throw api.refusal(
                    "another client has scaled it up during the restore",
                    api.kubectl(
                            "get statefulset %s --show-managed-fields -o yaml  # names that client; pause it"
                                    .formatted(api.spec().name())));
        }
        return false;
    }

    private boolean isScaledUp() throws InterruptedException {
        return api.statefulSet().at("/spec/replicas").asInt(1) > 0;
    }

    /// Stops etcd, and records the StatefulSet's generation, which any later scaling increases.
    private void stopAndRecord(Incarnation incarnation) throws IOException, InterruptedException {
        stop();
        var patch = JsonNodeFactory.instance.objectNode();
        patch.withObject("/metadata/annotations")
                .put(STOPPED_KEY, stoppedAt(incarnation, api.statefulSet()));
        send(patch, /* stopping= */ true);
        var _ = requireStopped();
    }

    private static String stoppedAt(Incarnation incarnation, JsonNode statefulSet) {
        return incarnation + " " + statefulSet.at("/metadata/generation").asLong();
    }

    @Override
    public boolean mayHaveRunSinceStop(Incarnation incarnation) throws InterruptedException {
        JsonNode now = api.statefulSet();
        String recorded = now.at("/metadata/annotations").path(STOPPED_KEY).asString("");
        return recorded.startsWith(incarnation + " ")
                && !recorded.equals(stoppedAt(incarnation, now));
    }

    private void swap(Incarnation incarnation) throws IOException, InterruptedException {
        var report = report();
        // The operator may have stopped the pods, and then nothing has been saved yet. This request
        // does not scale, because that would hide pods that have started since the report.
        pods.leaveOut(leftOut());
        send(annotationPatch(/* started= */ false, /* finished= */ false), /* stopping= */ true);
        var _ = requireStopped();
        try {
            onAll(
                    placed(),
                    at -> {
                        var old = report.on(at.host()).incarnation();
                        jobs.call(
                                set.pod(at.host()),
                                "swap",
                                incarnation.text(),
                                old.isNone() ? "unknown" : old.text());
                    });
        } catch (OperatorException failed) {
            // If a controller has started the pods, old and restored members would join each other.
            stop();
            throw failed;
        }
    }

    /// Stops etcd and fails if the restore has left out a member that could start with other data.
    /// A member with other data has the right IDs, and could join the restored ones. A volume that
    /// was emptied while they run is an ordinary member failure.
    private void requireNoneSkipped(Intent.Restore request)
            throws IOException, InterruptedException {
        // Quorate scales up only after every volume has the restored data.
        boolean installed =
                RestoreAnnotation.read(cluster, api.statefulSet())
                        .filter(RestoreAnnotation::started)
                        .isPresent();
        for (var member : placed()) {
            if (!request.placements().contains(member)
                    && !(installed && unreachable().contains(member.host()))) {
                var report = report();
                if (report.staged().containsKey(member.host())
                        || report.on(member.host()).activity() == Activity.STOPPED) {
                    stop();
                    throw ErrorCode.QUORUM_LOST.error(
                            "cannot resume the restore: the volume of pod %s does not have the restored data"
                                    .formatted(member.host()),
                            "etcd is stopped, because members with different data would join each"
                                    + " other. The data from before the restore was not deleted.",
                            startOver());
                }
            }
        }
    }

    /// Returns a command that begins another replacement. A quorum recovery would resume this one.
    private Remedy startOver() throws IOException {
        if (cluster.record().inPlace().orElseThrow().request().equals(Request.UNDO)) {
            return Subcommand.RESTORE_RUN
                    .on(cluster.name())
                    .with("--latest", "--in-place")
                    .comment("restores the newest backup");
        }
        return Subcommand.RESTORE_UNDO
                .on(cluster.name())
                .comment("returns to the state before the restore");
    }

    private void start(Intent.Restore request) throws IOException, InterruptedException {
        requireNoneSkipped(request);
        if (!released) {
            onAll(request.placements(), at -> jobs.call(set.pod(at.host()), "started"));
            inspect();
            released = true;
        }
        jobs.remove(true);
        starting.accept(set.clusterId(placed()));
        // etcd's pod may go to another node, where a volume that is in use cannot be attached.
        var _ = Deadline.after(Duration.ofSeconds(30)).await(POLL_INTERVAL, () -> !jobs.running());
        save(set.pods().size(), false);
        // The operator may have released such a pod while there were no replicas.
        pods.leaveOut(leftOut());
        startup.expect(hosts(cluster.record().restore()));
        startup.replaceFailed();
        startup.await(steps, Deadline.after(timeout));
    }

    @Override
    public Duration restartWait() {
        return PodStartup.expectedWait(set.pods().getFirst().container());
    }

    @Override
    public Optional<Instant> servingSince(Instant lastPhaseEnded) {
        return startup.servingSince();
    }

    @Override
    public void discard(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        lock.check();
        if (!released) {
            onAll(reachable(), pod -> jobs.call(pod, "discard"));
        }
    }

    @Override
    public void fetch(DataReport.Copy copy, Path target) throws IOException, InterruptedException {
        jobs.fetch(set.pod(copy.host()), copy.quarantine().orElse("."), target);
    }

    @Override
    public Remedy conclude(Intent.Restore request) {
        return without(request).stream()
                .map(pod ->
                        Subcommand.MEMBER_REPLACE
                                .on(cluster.name())
                                .with(pod)
                                .comment(
                                        "adds the blocked pod; shows what to do if its volume is"
                                                + " lost"))
                .collect(Remedy.inOrder());
    }

    /// Deletes the Jobs, also after an interrupt.
    @Override
    public void close() {
        var interrupted = Thread.interrupted();
        try (api) {
            // A restore that began after this command may be using the Jobs, and deletes them
            // itself.
            if (applied || !restoreIsRunning()) {
                jobs.remove(applied);
            }
        } catch (OperatorException | IOException | InterruptedException _) {
            notes.warning(
                    "cannot delete the temporary Jobs; they expire after 6 hours, or run: "
                            + api.kubectl("delete jobs -l quorate.dev/restore"));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private boolean restoreIsRunning() throws IOException {
        return cluster.state()
                .locks()
                .holder(LockManager.Role.OPERATION)
                .filter(holder -> holder.command().matches("(restore|dr recover-quorum) .*"))
                .isPresent();
    }
}
