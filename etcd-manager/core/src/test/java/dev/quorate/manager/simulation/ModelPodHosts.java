package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.simulation.ModelStatefulSet.Access;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// Models `PodHosts` for one process. Each request that changes a pod is a side effect. The
/// functions on a volume are those of `member.sh`.
final class ModelPodHosts implements NodeHosts {
    private static final Duration CALL = Duration.ofMillis(100);
    private static final Duration JOB_START = Duration.ofSeconds(2);
    private static final Duration API_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration KUBELET_TIMEOUT = Duration.ofSeconds(90);
    private static final List<String> CLAIMS = List.of("data");

    private final ModelNodeHosts volumes;
    private final SimulatedProcess program;
    private final ModelOwner owner;
    private final ModelStatefulSet set;

    ModelPodHosts(ModelNodeHosts volumes) {
        this.volumes = volumes;
        program = volumes.program();
        owner = volumes.owner();
        set = owner.statefulSet;
    }

    @Override
    public Survey survey(
            AdoptedAccess access, ClusterView api, Observer.Purpose purpose, Set<String> toStop) {
        requireApi();
        return new Survey(pods(), host -> inspect(host, api, purpose, toStop));
    }

    private List<HostSpec> pods() {
        return IntStream.rangeClosed(1, volumes.world().machines().size())
                .mapToObj(owner::node)
                .filter(node -> !isSurplus(node) || node.activity() != Activity.RUNNING)
                .map(node ->
                        AdoptedAccess.host(
                                node.pod().name(),
                                node.machine().spec().address(),
                                Optional.empty()))
                .toList();
    }

    private void requireApi() {
        program.spend(CALL);
        if (set.access == Access.NO_TOKEN) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use the Kubernetes API: this pod has no service account token",
                    Remedy.check("upgrade the Helm release with rbac.restoreStatefulSet=true"));
        }
        if (set.access == Access.API_DOWN) {
            program.spend(API_TIMEOUT);
            throw ErrorCode.KUBE_API_UNAVAILABLE.error(
                    "cannot reach the Kubernetes API: timed out",
                    Remedy.check("check the API server"));
        }
    }

    private boolean isSurplus(ModelNode node) {
        return node.machine().index() >= set.replicas;
    }

    private ModelNode node(HostSpec host) {
        return owner.node(Integer.parseInt(host.name().substring("etcd-".length())));
    }

    private HostSpec volume(HostSpec host) {
        return node(host).machine().spec();
    }

    private NodeFacts inspect(
            HostSpec host, ClusterView etcd, Observer.Purpose purpose, Set<String> toStop) {
        requireApi();
        ModelNode node = node(host);
        ModelPod pod = node.pod();
        NodeFacts before = node.facts();
        NodeFacts.Service service = before.service();
        PodView.Phase phase = pod.phase(service.processAge());
        boolean responds =
                etcd.memberAt(node.configuredPeerUrl).flatMap(MemberView::answered).isPresent();
        boolean blocked = service.activity() == Activity.BLOCKED;
        boolean down = blocked || (phase == PodView.Phase.FAILING && !responds);
        boolean next = responds && toStop.contains(host.name()) && etcd.learners().isEmpty();
        boolean wanted = (down || next) && purpose != Observer.Purpose.MONITOR;
        Optional<NodeProblem> problem =
                wanted ? denial().or(() -> pod.volumeProblem) : Optional.empty();
        boolean read = wanted && problem.isEmpty();
        if (read) {
            set.volumeReads++;
            program.spend(JOB_START);
        }
        owner.invariants().inspected(program, node);
        NodeFacts files = node.facts();
        var view =
                new PodView(
                        pod.name(),
                        isSurplus(node) ? PodView.Phase.SURPLUS : phase,
                        pod.describe(phase),
                        read,
                        problem,
                        denial().or(() -> unfit(node))
                                .or(() -> blocked || next ? problem : Optional.empty()),
                        pod.survivor,
                        pod.stopHook,
                        pod.startMax,
                        ModelStatefulSet.KUBECTL);
        return new NodeFacts(
                settings(node, before.settings()),
                new NodeFacts.Service(
                        service.activity(),
                        service.processAge(),
                        down ? node.lastExit() : MemberFailure.NONE),
                read ? storage(files.storage()) : NodeFacts.Storage.unread(CLAIMS),
                read ? log(node, files.log()) : NodeFacts.Log.UNREAD,
                Optional.empty(),
                false,
                false,
                Optional.of(view));
    }

    private static NodeFacts.Settings settings(ModelNode node, NodeFacts.Settings flags) {
        return new NodeFacts.Settings(
                node.pod().name(),
                flags.peerUrl(),
                Optional.empty(),
                flags.clientUrls(),
                new NodeView.Setup(node.version, "/data", false, false, true),
                Optional.empty(),
                flags.membershipOwner());
    }

    private static NodeFacts.Storage storage(NodeFacts.Storage disk) {
        return new NodeFacts.Storage(
                disk.data(),
                disk.files(),
                CLAIMS,
                disk.freeBytes(),
                disk.logFreeBytes(),
                disk.writable());
    }

    private static NodeFacts.Log log(ModelNode node, NodeFacts.Log log) {
        long committed = node.machine().data().map(DataDir::appliedIndex).orElse(0L);
        return new NodeFacts.Log(log.writer(), log.lastIndex(), committed, false, log.blank());
    }

    private Optional<NodeProblem> denial() {
        return set.access == Access.NO_PATCH
                ? Optional.of(NodeProblem.of(missingRight()))
                : Optional.empty();
    }

    private static OperatorException missingRight() {
        return refusal(
                "Quorate's account may not patch pods",
                Remedy.check("grant these rights").then(Remedy.RETRY));
    }

    private Optional<NodeProblem> unfit(ModelNode node) {
        if (isSurplus(node)) {
            String pod = node.pod().name();
            return Optional.of(
                    NodeProblem.of(
                            refusal(
                                    "it no longer has the replica " + pod,
                                    PodView.release(ModelStatefulSet.KUBECTL, pod))));
        }
        if (set.rollsOut) {
            Remedy pause = Remedy.shell(ModelStatefulSet.KUBECTL + " patch statefulset etcd");
            return Optional.of(
                    NodeProblem.of(refusal("a rollout is in progress", pause.then(Remedy.RETRY))));
        }
        return Optional.empty();
    }

    private static OperatorException refusal(String reason, Remedy remedy) {
        return ErrorCode.STATEFULSET_INVALID.error(
                "cannot use StatefulSet db/etcd: " + reason, remedy);
    }

    private void request(HostSpec host, Runnable change) throws IOException, InterruptedException {
        var _ =
                program.<HostSpec, IOException>effect(
                        "change " + host.name(),
                        () -> {
                            requireApi();
                            volumes.world().invariants().beforeHostChange(program);
                            change.run();
                            return host;
                        });
    }

    @Override
    public void stop(HostSpec host) throws IOException, InterruptedException {
        if (!block(host)) {
            throw ErrorCode.HOST_UNREACHABLE.error(
                    "the node does not confirm that pod %s has stopped".formatted(host.name()),
                    "The pod is being deleted. No data was changed.",
                    Remedy.check("run the same command again when the node is back")
                            .or(Remedy.repeat().overriding(SafetyCheck.UNREACHABLE_HOSTS)));
        }
    }

    @Override
    public void stopOrAbandon(HostSpec host) throws IOException, InterruptedException {
        if (!block(host)) {
            request(host, node(host).pod()::abandon);
        }
    }

    /// Returns whether the kubelet has confirmed the stop.
    private boolean block(HostSpec host) throws IOException, InterruptedException {
        if (set.access == Access.NO_PATCH) {
            throw missingRight();
        }
        ModelNode node = node(host);
        owner.invariants().beforeStop(program, node);
        request(host, node.pod()::addFinalizer);
        request(host, node.pod()::delete);
        if (node.activity() != Activity.BLOCKED) {
            program.spend(KUBELET_TIMEOUT);
        }
        return node.activity() == Activity.BLOCKED;
    }

    @Override
    public Optional<String> quarantine(HostSpec host, String reason)
            throws IOException, InterruptedException {
        requireApi();
        return volumes.quarantine(volume(host), reason);
    }

    @Override
    public void writeLogHeader(HostSpec host, LogHeader header)
            throws IOException, InterruptedException {
        requireApi();
        volumes.writeLogHeader(volume(host), header);
    }

    @Override
    public void start(HostSpec host) throws IOException, InterruptedException {
        ModelNode node = node(host);
        if (node.pod().isDeleted()) {
            owner.invariants().beforeStart(program, node);
            if (node.machine().data().isEmpty()) {
                throw ErrorCode.HOST_COMMAND_FAILED.error("there is no log", Remedy.repeat());
            }
        }
        request(host, node.pod()::release);
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) {
        return node(host).lastExit().evidence().lines().toList();
    }

    @Override
    public Optional<FencingToken> token(HostSpec host) {
        return Optional.empty();
    }

    @Override
    public void claim(HostSpec host) {}

    @Override
    public DataFiles files(HostSpec host) {
        requireApi();
        ModelPod pod = node(host).pod();
        NodeFacts.Service service = node(host).facts().service();
        boolean fails = pod.phase(service.processAge()) == PodView.Phase.FAILING;
        boolean down = service.activity() == Activity.BLOCKED || (fails && service.mayBeDown());
        if (!down || pod.volumeProblem.isPresent()) {
            return DataFiles.NONE;
        }
        set.volumeReads++;
        program.spend(JOB_START);
        return node(host).facts().storage().files();
    }

    @Override
    public void copy(HostSpec host, Path target) throws IOException {
        volumes.copy(volume(host), target);
    }
}
