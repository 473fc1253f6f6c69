package dev.quorate.restore.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.manager.observe.NodeView.Problem;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.node.NodeReport;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Reaches the members of a StatefulSet. A host is a pod: [PodBlocks] stops it, and [VolumeJobs]
/// works on its volume. Every other method refers to the pods that [#hosts] has found last.
///
/// Pods record no fencing token. Kubernetes decides who may change them, and no daemon repairs
/// them.
public final class PodHosts implements NodeHosts {
    private static final Logger LOG = LoggerFactory.getLogger(PodHosts.class);

    /// The wait for a volume that no decision depends on yet.
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(20);

    /// etcd prints long stack traces after the cause of its exit.
    private static final int LOG_LINES = 500;

    private final String cluster;
    private final StatefulSetSpec spec;
    private final Map<String, String> variables;
    private final InstantSource clock;

    /// The end of the wait for each volume, so that a Job that does not start delays only one
    /// observation.
    private final Map<Wait, Deadline> waits = new ConcurrentHashMap<>();

    /// The pods that a command will stop, and those that it has stopped.
    private final Set<String> expected = ConcurrentHashMap.newKeySet();

    private final Set<String> stopped = ConcurrentHashMap.newKeySet();

    /// The missing rights for each pod, if there are any.
    private final Map<String, Optional<Problem>> denials = new ConcurrentHashMap<>();

    private @Nullable StatefulSetApi api;
    private @Nullable VolumeJobs jobs;
    private volatile @Nullable PodSurvey survey;
    private volatile Observer.Purpose purpose = Observer.Purpose.STATUS;

    /// Contacts nothing.
    ///
    /// @param variables the environment, which may name a kubeconfig
    public PodHosts(
            String cluster,
            StatefulSetSpec spec,
            Map<String, String> variables,
            InstantSource clock) {
        this.cluster = cluster;
        this.spec = spec;
        this.variables = variables;
        this.clock = clock;
    }

    @Override
    public synchronized List<HostSpec> hosts(
            AdoptedAccess access, ClusterView etcd, Observer.Purpose wanted)
            throws IOException, InterruptedException {
        if (api == null) {
            api =
                    StatefulSetApi.connect(
                            spec,
                            variables,
                            wanted == Observer.Purpose.CHANGE
                                    ? KubeClient.TIMEOUT
                                    : AdoptedSteps.PROBE_TIMEOUT);
        }
        PodSurvey found = PodSurvey.read(api, etcd);
        purpose = wanted;
        survey = found;
        return found.hosts();
    }

    @Override
    public void expectStop(String host) {
        expected.add(host);
    }

    /// A block can free a volume, so it begins another wait.
    private record Wait(String pod, boolean blocked, Duration limit) {}

    private PodSurvey survey() {
        return Objects.requireNonNull(survey, "the pods were not listed");
    }

    private StatefulSetApi api() {
        return survey().api();
    }

    private synchronized VolumeJobs jobs() throws IOException {
        if (jobs == null) {
            jobs = new VolumeJobs(api());
        }
        return jobs;
    }

    private PodBlocks blocks(EtcdPod template) {
        return new PodBlocks(api(), template.containerName(), clock);
    }

    @Override
    public NodeFacts inspect(HostSpec host) throws IOException, InterruptedException {
        PodSurvey seen = survey();
        EtcdPod template = seen.template(host);
        JsonNode pod = seen.pod(template).orElse(MissingNode.getInstance());
        var process = new PodProcess(pod, template.containerName(), clock.instant());
        Activity activity = blocks(template).activity(pod);
        boolean responds = seen.member(template).flatMap(MemberView::answered).isPresent();
        boolean fails = !responds && process.fails();
        // A report needs no rights for a pod that it will not advise to repair.
        boolean needsRights =
                purpose == Observer.Purpose.CHANGE || !responds || PodBlocks.hasBlock(pod);
        Optional<Problem> denial = needsRights ? denial(template) : Optional.empty();
        Volume volume = Volume.SKIPPED;
        boolean next =
                expected.contains(template.name())
                        && !stopped.contains(template.name())
                        && process.isReady()
                        && seen.member(template)
                                .filter(member -> member.member().learner())
                                .isEmpty();
        if (purpose != Observer.Purpose.MONITOR
                && (activity == Activity.BLOCKED || fails || next)) {
            volume =
                    denial.isPresent()
                            ? Volume.unread(denial.get())
                            : read(template, activity == Activity.BLOCKED, next);
        } else if (process.phase() == PodView.Phase.PENDING && denial.isEmpty()) {
            volume = ofPendingPod(template);
        }
        var view =
                new PodView(
                        template.name(),
                        seen.isSurplus(template) ? PodView.Phase.SURPLUS : process.phase(),
                        process.describe(),
                        volume.data().isPresent(),
                        volume.problem(),
                        denial.or(() -> seen.unfit(template)).or(volume::obstacle),
                        PodBlocks.hasBlock(pod)
                                && PodBlocks.annotation(pod, PodBlocks.SURVIVOR).isPresent(),
                        template.hasStopHook(),
                        template.startMax(),
                        StatefulSetApi.kubectl(spec));
        return new NodeFacts(
                settings(seen, template),
                new NodeFacts.Service(
                        activity,
                        activity == Activity.BLOCKED ? Optional.empty() : process.age(),
                        activity == Activity.BLOCKED || fails
                                ? failure(template, pod)
                                : MemberFailure.NONE),
                volume.data()
                        .map(NodeReport.Data::storage)
                        .orElse(NodeFacts.Storage.unread(volumeClaims(template))),
                volume.data().map(data -> logOf(pod, data.log())).orElse(NodeFacts.Log.UNREAD),
                Optional.empty(),
                process.isStopping(),
                false,
                Optional.of(view));
    }

    /// The index of a pod that a restore has left out says nothing about the restored cluster.
    private static NodeFacts.Log logOf(JsonNode pod, NodeFacts.Log log) {
        if (PodBlocks.annotation(pod, PodBlocks.LEFT_OUT).isEmpty()) {
            return log;
        }
        return new NodeFacts.Log(log.writer(), log.lastIndex(), 0, log.restored());
    }

    private NodeFacts.Settings settings(PodSurvey seen, EtcdPod template) {
        try {
            return seen.settings(template);
        } catch (IllegalArgumentException hidden) {
            throw unusable(hidden);
        }
    }

    private List<String> volumeClaims(EtcdPod template) {
        try {
            return template.mounts().stream().map(EtcdPod.Mount::volumeClaim).distinct().toList();
        } catch (IllegalArgumentException hidden) {
            throw unusable(hidden);
        }
    }

    private OperatorException unusable(IllegalArgumentException hidden) {
        return api().refusal(
                        String.valueOf(hidden.getMessage()),
                        api().kubectl("get statefulset %s -o yaml".formatted(spec.name())));
    }

    private Optional<Problem> denial(EtcdPod template) throws InterruptedException {
        if (!denials.containsKey(template.name())) {
            try {
                new RestoreRights(api(), survey().set())
                        .requireForBlocking(List.of(template.name()));
                denials.put(template.name(), Optional.empty());
            } catch (OperatorException refused) {
                if (refused.code() != ErrorCode.STATEFULSET_INVALID) {
                    throw refused;
                }
                denials.put(template.name(), Optional.of(Problem.of(refused)));
            }
        }
        return denials.getOrDefault(template.name(), Optional.empty());
    }

    /// The result of reading a volume.
    ///
    /// @param mayPass whether the problem may end once the pod is blocked, or with more time
    private record Volume(
            Optional<NodeReport.Data> data, Optional<Problem> problem, boolean mayPass) {
        static final Volume SKIPPED = new Volume(Optional.empty(), Optional.empty(), true);

        static Volume unread(Problem problem) {
            return new Volume(Optional.empty(), Optional.of(problem), false);
        }

        static Volume notYet(OperatorException cause) {
            return new Volume(Optional.empty(), Optional.of(Problem.of(cause)), true);
        }

        Optional<Problem> obstacle() {
            return mayPass ? Optional.empty() : problem;
        }
    }

    /// @param next whether the pod serves, and is about to be stopped
    private Volume read(EtcdPod template, boolean blocked, boolean next)
            throws IOException, InterruptedException {
        boolean needed = blocked || next;
        var wait =
                new Wait(
                        template.name(),
                        blocked,
                        needed && purpose == Observer.Purpose.CHANGE
                                ? VolumeJobs.START_MAX
                                : BRIEF_WAIT);
        Deadline deadline = waits.computeIfAbsent(wait, _ -> Deadline.after(wait.limit()));
        try {
            if (!requireVolumeClaims(template, blocked) && !blocked) {
                return Volume.notYet(
                        api().refusal(
                                        "the volume of pod %s is ReadWriteOncePod, so it can be read only while the pod is blocked"
                                                .formatted(template.name()),
                                        api().kubectl("logs " + template.name())));
            }
            var _ = jobs().start(template, deadline);
            waits.remove(wait);
            NodeReport report = NodeReport.parse(jobs().call(template, "inspect"));
            return new Volume(
                    Optional.of(report.data(volumeClaims(template))), Optional.empty(), true);
        } catch (OperatorException failed) {
            if (blocked && failed.code() == ErrorCode.HOST_UNREACHABLE) {
                return Volume.unread(
                        Problem.of(failed.withRemedy(failed.remedy().or(giveUpVolume(template)))));
            }
            return deadline.expired() && !needed
                    ? Volume.notYet(failed)
                    : Volume.unread(Problem.of(failed));
        }
    }

    /// Reads nothing, but reports a missing PVC.
    private Volume ofPendingPod(EtcdPod template) throws InterruptedException {
        try {
            var _ = requireVolumeClaims(template, false);
            return Volume.SKIPPED;
        } catch (OperatorException missing) {
            return Volume.notYet(missing);
        }
    }

    /// Returns the steps that give a blocked pod an empty volume. Quorate never deletes a PVC.
    private Remedy giveUpVolume(EtcdPod template) {
        return api().kubectl("delete --wait=false pvc")
                .withAll(volumeClaims(template))
                .comment("only if the volume is lost for good")
                .then(
                        PodView.release(StatefulSetApi.kubectl(spec), template.name())
                                .comment("the next pod gets an empty PVC"))
                .then(Remedy.RETRY);
    }

    /// Returns whether a Job can mount the volumes beside the pod.
    ///
    /// @throws OperatorException if a PVC is gone. The controller creates one only together with a
    ///   pod.
    private boolean requireVolumeClaims(EtcdPod template, boolean blocked)
            throws InterruptedException {
        boolean shareable = true;
        for (String name : volumeClaims(template)) {
            Optional<JsonNode> found =
                    api().get("persistentvolumeclaims", name)
                            .filter(it -> !it.path("metadata").has("deletionTimestamp"));
            if (found.isEmpty()) {
                Remedy renew =
                        blocked
                                ? PodView.release(StatefulSetApi.kubectl(spec), template.name())
                                : api().kubectl("delete pod " + template.name());
                throw api().refusal(
                                "PVC %s is missing or being deleted".formatted(name),
                                renew.comment("the next pod gets an empty PVC").then(Remedy.RETRY));
            }
            shareable &=
                    !found.get().at("/spec/accessModes").toString().contains("ReadWriteOncePod");
        }
        return shareable;
    }

    /// Explains etcd's last exit. Its line is in the current log between two rounds of a crash
    /// loop, and otherwise in the previous one.
    private MemberFailure failure(EtcdPod template, JsonNode pod) throws InterruptedException {
        if (PodBlocks.hasBlock(pod) && PodBlocks.deletion(pod).isPresent()) {
            return FailureClassifier.classify(
                    PodBlocks.annotation(pod, PodBlocks.LAST_ERROR)
                            .map(HostFacts::logLines)
                            .orElse(List.of()));
        }
        MemberFailure current = FailureClassifier.classify(readLog(template, LOG_LINES, false));
        return current.equals(MemberFailure.NONE)
                ? FailureClassifier.classify(readLog(template, LOG_LINES, true))
                : current;
    }

    private List<String> readLog(EtcdPod template, int lines, boolean previous)
            throws InterruptedException {
        String path =
                "%s/log?container=%s&tailLines=%d&previous=%s"
                        .formatted(
                                api().path("pods", template.name()),
                                template.containerName(),
                                lines,
                                previous);
        return PodStartup.lastLines(api().client().text(path).orElse(""), lines);
    }

    @Override
    public void stop(HostSpec host) throws IOException, InterruptedException {
        block(survey().template(host), /* abandon= */ false);
    }

    @Override
    public void stopOrAbandon(HostSpec host) throws IOException, InterruptedException {
        block(survey().template(host), /* abandon= */ true);
    }

    private void block(EtcdPod template, boolean abandon) throws IOException, InterruptedException {
        new RestoreRights(api(), survey().set()).requireForBlocking(List.of(template.name()));
        JsonNode pod = api().get("pods", template.name()).orElse(MissingNode.getInstance());
        var process = new PodProcess(pod, template.containerName(), clock.instant());
        stopped.add(template.name());
        String error = process.fails() ? failure(template, pod).evidence() : "";
        awaitBlock(
                template,
                error.isEmpty() ? Map.of() : Map.of(PodBlocks.LAST_ERROR, error),
                abandon);
        if (api().get("pods", template.name()).filter(PodBlocks::isAbandoned).isPresent()) {
            // An earlier Job waits for the same node.
            jobs().free(template);
        }
    }

    /// Of the member commands, only a replacement can continue without a pod's node.
    private void awaitBlock(EtcdPod template, Map<String, String> annotations, boolean abandon)
            throws InterruptedException {
        try {
            blocks(template).block(template.name(), annotations, abandon);
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.HOST_UNREACHABLE) {
                throw failed;
            }
            throw failed.withRemedy(
                    PodBlocks.withoutNode(
                            failed.remedy().first(),
                            Subcommand.MEMBER_REPLACE.on(cluster).with(template.name())));
        }
    }

    /// Runs a function that changes the volume of a blocked pod.
    private String change(HostSpec host, String... call) throws IOException, InterruptedException {
        EtcdPod template = survey().template(host);
        var _ = jobs().start(template, Deadline.after(VolumeJobs.START_MAX));
        if (api().get("pods", template.name())
                        .map(blocks(template)::activity)
                        .orElse(Activity.RUNNING)
                != Activity.BLOCKED) {
            throw ErrorCode.CONFLICT.error(
                    "pod %s was released after Quorate had blocked it".formatted(template.name()),
                    Remedy.repeat());
        }
        try {
            return jobs().call(template, call);
        } catch (OperatorException failed) {
            throw failed.withUnchanged("The step may be partly done. No data was deleted.")
                    .withRemedy(failed.remedy().then(Remedy.RETRY));
        }
    }

    @Override
    public Optional<String> quarantine(HostSpec host, String reason)
            throws IOException, InterruptedException {
        String directory =
                change(
                        host,
                        "quarantine_member",
                        QuarantineName.of(clock.instant(), reason).toString());
        return directory.isEmpty() ? Optional.empty() : Optional.of(Text.printable(directory));
    }

    @Override
    public void writeLogHeader(HostSpec host, LogHeader header)
            throws IOException, InterruptedException {
        change(
                host,
                "write_header",
                QuarantineName.of(clock.instant(), "replaced").toString(),
                LogHeader.SEGMENT,
                Long.toString(LogHeader.SEGMENT_BYTES),
                Base64.getEncoder().encodeToString(header.bytes()));
    }

    @Override
    public void start(HostSpec host) throws IOException, InterruptedException {
        EtcdPod template = survey().template(host);
        // A pod that has only the finalizer keeps running.
        if (api().get("pods", template.name())
                .filter(PodBlocks::hasBlock)
                .flatMap(PodBlocks::deletion)
                .isPresent()) {
            awaitBlock(template, Map.of(), /* abandon= */ false);
            change(host, "require_log");
            jobs().free(template);
        }
        blocks(template).release(template.name());
    }

    /// Returns the log of the previous run as well. Of a blocked pod, at most its last error
    /// remains.
    @Override
    public List<String> log(HostSpec host, int linesMax) throws InterruptedException {
        EtcdPod template = survey().template(host);
        JsonNode pod = survey().pod(template).orElse(MissingNode.getInstance());
        if (blocks(template).activity(pod) == Activity.BLOCKED) {
            return PodBlocks.annotation(pod, PodBlocks.LAST_ERROR)
                    .map(HostFacts::logLines)
                    .orElse(List.of());
        }
        var lines = new ArrayList<String>();
        if (new PodProcess(pod, template.containerName(), clock.instant()).age().isPresent()) {
            lines.addAll(readLog(template, linesMax, true));
        }
        lines.addAll(readLog(template, linesMax, false));
        return lines.subList(Math.max(0, lines.size() - linesMax), lines.size());
    }

    @Override
    public Optional<FencingToken> token(HostSpec host) {
        return Optional.empty();
    }

    @Override
    public void claim(HostSpec host) {}

    @Override
    public DataFiles files(HostSpec host) throws IOException, InterruptedException {
        return inspect(host).examinableFiles();
    }

    @Override
    public void copy(HostSpec host, Path target) throws IOException, InterruptedException {
        jobs().fetch(survey().template(host), ".", target);
    }

    /// Deletes the Jobs that this object has created, also after an interrupt.
    @Override
    public synchronized void close() {
        boolean interrupted = Thread.interrupted();
        try (var _ = api) {
            if (jobs != null) {
                jobs.remove(false);
            }
        } catch (OperatorException | InterruptedException failed) {
            LOG.atWarn()
                    .addKeyValue("problem", String.valueOf(failed.getMessage()))
                    .log("cannot delete the temporary Jobs, which expire after 6 hours");
        } finally {
            api = null;
            jobs = null;
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
