package dev.quorate.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.kubernetes.KubeClient;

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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Reaches the members of a StatefulSet. A host is a pod: [PodInspector] reads it, [PodBlocks]
/// stops it, and [PodVolumes] works on its volume. Each method reads what it needs from the
/// Kubernetes API.
///
/// A *block* is a finalizer on a deleted pod: etcd has ended, and the controller cannot recreate
/// the pod. An *abandoned* pod counts as stopped, although its node has not confirmed that.
///
/// Pods record no fencing token. Kubernetes decides who may change them, and no daemon repairs
/// them.
public final class PodHosts implements NodeHosts {
    private static final Logger LOG = LoggerFactory.getLogger(PodHosts.class);

    private final String cluster;
    private final StatefulSetSpec spec;
    private final Map<String, String> variables;
    private final InstantSource clock;

    /// The missing rights for each pod. Asking for them takes a request for each right.
    private final Map<String, Optional<NodeProblem>> denials = new ConcurrentHashMap<>();

    /// The open connections, by their timeout.
    private final Map<Duration, StatefulSetApi> connections = new HashMap<>();

    /// The access to the volumes through each open connection.
    private final Map<StatefulSetApi, PodVolumes> volumes = new HashMap<>();

    private final VolumeJobs.Created jobs = new VolumeJobs.Created();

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

    private synchronized StatefulSetApi connect(Duration timeout)
            throws IOException, InterruptedException {
        StatefulSetApi api = connections.get(timeout);
        if (api == null) {
            api = StatefulSetApi.connect(spec, variables, timeout);
            connections.put(timeout, api);
        }
        return api;
    }

    private StatefulSetApi api() throws IOException, InterruptedException {
        return connect(KubeClient.TIMEOUT);
    }

    private synchronized PodVolumes volumes(StatefulSetApi api) {
        return volumes.computeIfAbsent(api, _ -> new PodVolumes(api, jobs));
    }

    private PodVolumes volumes() throws IOException, InterruptedException {
        return volumes(api());
    }

    @Override
    public Survey survey(
            AdoptedAccess access, ClusterView etcd, Observer.Purpose purpose, Set<String> toStop)
            throws IOException, InterruptedException {
        // A report must not wait long for an API that is down.
        StatefulSetApi api =
                purpose == Observer.Purpose.CHANGE ? api() : connect(AdoptedSteps.PROBE_TIMEOUT);
        PodSurvey found = PodSurvey.read(api, etcd);
        return new Survey(
                found.hosts(),
                new PodInspector(found, volumes(api), purpose, toStop, denials, clock));
    }

    /// Returns a pod's settings, according to the StatefulSet.
    private EtcdPod template(HostSpec host) throws IOException, InterruptedException {
        return PodSurvey.template(api(), host.name());
    }

    private JsonNode pod(EtcdPod template) throws IOException, InterruptedException {
        return api().get("pods", template.name()).orElse(MissingNode.getInstance());
    }

    private PodBlocks blocks(EtcdPod template) throws IOException, InterruptedException {
        return new PodBlocks(api(), template.containerName(), clock);
    }

    @Override
    public void stop(HostSpec host) throws IOException, InterruptedException {
        block(template(host), /* abandon= */ false);
    }

    @Override
    public void stopOrAbandon(HostSpec host) throws IOException, InterruptedException {
        block(template(host), /* abandon= */ true);
    }

    private void block(EtcdPod template, boolean abandon) throws IOException, InterruptedException {
        new RestoreRights(api(), api().statefulSet()).requireForBlocking(List.of(template.name()));
        JsonNode pod = pod(template);
        var process = new PodProcess(pod, template.containerName(), clock.instant());
        String error = process.fails() ? new PodLogs(api()).failure(template, pod).evidence() : "";
        awaitBlock(
                template,
                error.isEmpty() ? Map.of() : Map.of(PodBlocks.LAST_ERROR, error),
                abandon);
        if (api().get("pods", template.name()).filter(PodBlocks::isAbandoned).isPresent()) {
            // An earlier Job waits for the same node.
            volumes().jobs().deleteAndAwaitDetach(template);
        }
    }

    /// Of the member commands, only a replacement can continue without a pod's node.
    private void awaitBlock(EtcdPod template, Map<String, String> annotations, boolean abandon)
            throws IOException, InterruptedException {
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
        EtcdPod template = template(host);
        var _ = volumes().jobs().start(template, Deadline.after(VolumeJobs.START_MAX));
        if (api().get("pods", template.name())
                        .map(blocks(template)::activity)
                        .orElse(Activity.RUNNING)
                != Activity.BLOCKED) {
            throw ErrorCode.CONFLICT.error(
                    "pod %s was released after Quorate had blocked it".formatted(template.name()),
                    Remedy.repeat());
        }
        try {
            return volumes().jobs().call(template, call);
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
        EtcdPod template = template(host);
        // A pod that has only the finalizer keeps running.
        if (api().get("pods", template.name())
                .filter(PodBlocks::hasBlock)
                .flatMap(PodBlocks::deletion)
                .isPresent()) {
            awaitBlock(template, Map.of(), /* abandon= */ false);
            // Without a log, etcd could bootstrap a cluster of its own.
            change(host, "require_log");
            volumes().jobs().deleteAndAwaitDetach(template);
        }
        blocks(template).release(template.name());
    }

    /// Returns the log of the previous run as well. Of a blocked pod, at most its last error
    /// remains.
    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException, InterruptedException {
        EtcdPod template = template(host);
        JsonNode pod = pod(template);
        if (blocks(template).activity(pod) == Activity.BLOCKED) {
            return PodBlocks.annotation(pod, PodBlocks.LAST_ERROR)
                    .map(HostFacts::logLines)
                    .orElse(List.of());
        }
        var logs = new PodLogs(api());
        var lines = new ArrayList<String>();
        if (new PodProcess(pod, template.containerName(), clock.instant()).age().isPresent()) {
            lines.addAll(logs.read(template, linesMax, true));
        }
        lines.addAll(logs.read(template, linesMax, false));
        return lines.subList(Math.max(0, lines.size() - linesMax), lines.size());
    }

    @Override
    public Optional<FencingToken> token(HostSpec host) {
        return Optional.empty();
    }

    @Override
    public void claim(HostSpec host) {}

    @Override
    public void copy(HostSpec host, Path target) throws IOException, InterruptedException {
        volumes().jobs().fetch(template(host), ".", target);
    }

    /// Lists nothing while etcd may be writing, or if the volume cannot be read.
    @Override
    public DataFiles files(HostSpec host) throws IOException, InterruptedException {
        EtcdPod template = template(host);
        JsonNode pod = pod(template);
        boolean blocked = blocks(template).activity(pod) == Activity.BLOCKED;
        var process = new PodProcess(pod, template.containerName(), clock.instant());
        var service = new NodeFacts.Service(Activity.RUNNING, process.age(), MemberFailure.NONE);
        if (!blocked && !(process.fails() && service.mayBeDown())) {
            return DataFiles.NONE;
        }
        return volumes()
                .read(template, blocked, /* aboutToStop= */ false, Observer.Purpose.STATUS)
                .data()
                .map(data -> data.storage().files())
                .orElse(DataFiles.NONE);
    }

    /// Deletes the Jobs that this object has created, also after an interrupt.
    @Override
    public synchronized void close() {
        boolean interrupted = Thread.interrupted();
        try {
            for (PodVolumes used : volumes.values()) {
                used.removeJobs();
            }
        } catch (OperatorException | InterruptedException failed) {
            LOG.atWarn()
                    .addKeyValue("problem", String.valueOf(failed.getMessage()))
                    .log("cannot delete the temporary Jobs, which expire after 6 hours");
        } finally {
            volumes.clear();
            connections.values().forEach(StatefulSetApi::close);
            connections.clear();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
