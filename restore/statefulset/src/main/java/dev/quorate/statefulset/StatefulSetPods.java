package dev.quorate.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.app.recovery.MemberBlocks;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.spec.value.EtcdVersion;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// The pods of a StatefulSet whose data is replaced: which of them are in a quorum, blocked or
/// unreachable.
public final class StatefulSetPods implements MemberBlocks {
    /// How long the volume of a pod without a node gets, once the operator has given it up.
    private static final Duration UNSCHEDULED_MAX = Duration.ofSeconds(30);

    private final StatefulSetApi api;
    private final StatefulSetMembers set;
    private final PodBlocks blocks;
    private final boolean abandons;

    /// @param abandons whether the operator has overridden unreachable hosts
    StatefulSetPods(
            StatefulSetApi api, StatefulSetMembers set, InstantSource clock, boolean abandons) {
        this.api = api;
        this.set = set;
        this.blocks = new PodBlocks(api, set.pods().getFirst().containerName(), clock);
        this.abandons = abandons;
    }

    @Override
    public List<String> names() {
        return set.pods().stream().map(EtcdPod::name).toList();
    }

    private Optional<MemberView> member(String pod, ClusterView view) {
        return view.memberAt(set.peer(pod).peerUrl());
    }

    /// Returns the pods that have no healthy member.
    public List<String> outsideQuorum(ClusterView view) {
        return names().stream()
                .filter(pod -> member(pod, view).filter(MemberView::healthy).isEmpty())
                .toList();
    }

    @Override
    public boolean mayHaveStartedEmpty(ClusterView view) {
        return outsideQuorum(view).stream()
                .anyMatch(pod -> view.hasUnservedMemberAt(set.peer(pod).peerUrl()));
    }

    /// Returns the ready pods on nodes that report.
    RunningMembers running(ClusterView view) throws InterruptedException {
        var ready = new ArrayList<RunningMembers.Member>();
        for (JsonNode pod : existing()) {
            String name = StatefulSetApi.name(pod);
            if (PodStatus.of(pod, blocks.container()).ready()) {
                boolean responds = member(name, view).flatMap(MemberView::answered).isPresent();
                String url =
                        set.pod(name).flag("advertise-client-urls").orElse("http://localhost:2379");
                ready.add(new RunningMembers.Member(name, url.split(",", -1)[0], responds));
            }
        }
        return new RunningMembers(names().size(), ready);
    }

    private List<JsonNode> existing() throws InterruptedException {
        return api.pods().stream()
                .filter(pod -> names().contains(StatefulSetApi.name(pod)))
                .toList();
    }

    private List<String> select(Predicate<JsonNode> condition) throws InterruptedException {
        return existing().stream().filter(condition).map(StatefulSetApi::name).sorted().toList();
    }

    private boolean isBlocked(JsonNode pod) {
        return blocks.activity(pod) == Activity.BLOCKED;
    }

    /// Returns the pods that are blocked, and in which etcd has stopped.
    List<String> blocked() throws InterruptedException {
        return select(this::isBlocked);
    }

    @Override
    public List<String> unblocked(List<String> pods) throws InterruptedException {
        List<String> blocked = blocked();
        return blockable(pods).stream().filter(pod -> !blocked.contains(pod)).toList();
    }

    /// Leaves out the pods that Kubernetes will not create. With `OrderedReady`, it creates none
    /// after a blocked pod.
    private List<String> blockable(List<String> pods) throws InterruptedException {
        if (isParallel() && api.statefulSet().at("/spec/replicas").asInt(1) > 0) {
            return pods;
        }
        return pods.stream().filter(select(_ -> true)::contains).toList();
    }

    private boolean isParallel() {
        return set.object().at("/spec/podManagementPolicy").asString("").equals("Parallel");
    }

    @Override
    public List<String> survivors() throws InterruptedException {
        return select(pod ->
                PodBlocks.hasBlock(pod)
                        && PodBlocks.annotation(pod, PodBlocks.SURVIVOR).isPresent());
    }

    /// Returns the etcd version that a quorum recovery has seen before it blocked the pods.
    Optional<EtcdVersion> versionOfSurvivors() throws InterruptedException {
        return existing().stream()
                .flatMap(pod ->
                        PodBlocks.annotation(pod, PodBlocks.SURVIVOR)
                                .flatMap(EtcdVersion::reported)
                                .stream())
                .findFirst();
    }

    @Override
    public void requireRights(List<String> pods) throws InterruptedException {
        var rights = new RestoreRights(api, set.object());
        rights.requireForBlocking(pods);
        rights.require();
        rights.requireAdmittedScaling();
    }

    /// Checks the rights for releasing the pods that have a block, and for blocking others.
    void requireRightsForBlocks(List<String> leftOut) throws InterruptedException {
        List<String> pods =
                select(pod ->
                        PodBlocks.hasBlock(pod) || leftOut.contains(StatefulSetApi.name(pod)));
        if (!pods.isEmpty()) {
            new RestoreRights(api, set.object()).requireForBlocking(pods);
        }
    }

    @Override
    public void blockSurvivors(List<String> pods, ClusterView view, EtcdVersion version)
            throws IOException, InterruptedException {
        Map<String, String> annotations = Map.of(PodBlocks.SURVIVOR, version.toString());
        List<String> silentFirst =
                blockable(pods).stream()
                        .sorted(
                                Comparator.comparing(pod ->
                                        member(pod, view)
                                                .flatMap(MemberView::answered)
                                                .isPresent()))
                        .toList();
        for (String pod : silentFirst) {
            blocks.beginOrAnnotate(pod, annotations);
        }
        FanOut.onAll(silentFirst, pod -> blockIfCreated(pod, annotations, abandons));
    }

    /// Blocks a pod, unless it vanishes and Kubernetes will create no successor.
    private void blockIfCreated(String pod, Map<String, String> annotations, boolean abandon)
            throws InterruptedException {
        try {
            blocks.block(pod, annotations, abandon);
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.TIMED_OUT || !blockable(List.of(pod)).isEmpty()) {
                throw failed;
            }
        }
    }

    /// Returns the pods whose volumes cannot be used: those on a silent node, and those that cannot
    /// be scheduled, if the operator has given them up and no Job can mount their volumes either.
    ///
    /// @param givenUp the pods that an unfinished replacement has left out
    List<String> unreachable(VolumeJobs jobs, List<String> givenUp) throws InterruptedException {
        var unreachable = new ArrayList<String>();
        for (JsonNode pod : existing()) {
            String name = StatefulSetApi.name(pod);
            boolean doubted =
                    !pod.path("spec").has("nodeName") && (abandons || givenUp.contains(name));
            if (blocks.isOnSilentNode(pod) || (doubted && !mounts(jobs, name))) {
                unreachable.add(name);
            }
        }
        return unreachable.stream().sorted().toList();
    }

    /// Returns the steps for a missing pod whose volume is on a lost node. It cannot be left out,
    /// because nothing would keep its successor from starting.
    Remedy ifVolumeOfMissingPodIsLost(String pod) throws InterruptedException {
        if (api.get("pods", pod).isPresent()) {
            return Remedy.NONE;
        }
        return api.kubectl("delete pvc")
                .withAll(volumeClaims(pod))
                .comment("only if the node is lost for good")
                .then(StatefulSetMembers.CREATE_PVC);
    }

    private List<String> volumeClaims(String pod) {
        return set.pod(pod).mounts().stream().map(EtcdPod.Mount::volumeClaim).distinct().toList();
    }

    boolean isUnscheduled(String pod) throws InterruptedException {
        return select(found -> !found.path("spec").has("nodeName")).contains(pod);
    }

    private boolean mounts(VolumeJobs jobs, String pod) throws InterruptedException {
        try {
            var _ = jobs.start(set.pod(pod), Deadline.after(UNSCHEDULED_MAX));
            return true;
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.HOST_UNREACHABLE) {
                throw failed;
            }
            return false;
        }
    }

    /// Refuses to continue without some pods, unless the operator has asked for that and the others
    /// can start.
    void requireOmittable(List<String> unreachable) {
        if (unreachable.isEmpty()) {
            return;
        }
        String pods = String.join(", ", unreachable);
        Remedy check =
                api.kubectl("get pods -o wide")
                        .comment("shows the nodes")
                        .then(Remedy.check("run the same command again when the nodes are back"));
        List<String> first = names().subList(0, names().size() - unreachable.size());
        if (first.isEmpty()) {
            throw refusal("cannot reach the volume of any pod", check);
        }
        if (!isParallel() && first.stream().anyMatch(unreachable::contains)) {
            throw refusal(
                    "cannot continue without %s: with podManagementPolicy OrderedReady, the later pods would not start"
                            .formatted(pods),
                    check.or(giveUpVolumes(unreachable.getFirst())));
        }
        if (!abandons) {
            throw refusal(
                    "cannot confirm that etcd has stopped in %s, because the node does not report"
                            .formatted(pods),
                    check.or(
                            Remedy.repeat()
                                    .overriding(SafetyCheck.UNREACHABLE_HOSTS)
                                    .comment("only if the nodes are powered off")));
        }
    }

    /// Returns the steps that give a pod empty volumes. Quorate never deletes a PVC.
    private Remedy giveUpVolumes(String pod) {
        return api.kubectl("delete --wait=false pvc")
                .withAll(volumeClaims(pod))
                .comment("only if the node is lost for good")
                .then(api.kubectl("delete --wait=false --force pod " + pod))
                .then(
                        NodeView.PodView.release(api.spec().kubectl(), pod)
                                .comment("the next pod gets an empty PVC"))
                .then(Remedy.RETRY);
    }

    private static OperatorException refusal(String problem, Remedy remedy) {
        return ErrorCode.HOST_UNREACHABLE.error(problem, remedy).as(Failure.REFUSED);
    }

    /// Refuses if a Job cannot mount a volume, because a pod that is not blocked has it for itself.
    void requireSharedVolumes() throws InterruptedException {
        for (String pod : select(found -> !isBlocked(found))) {
            for (EtcdPod.Mount mount : set.pod(pod).mounts()) {
                if (api.get("persistentvolumeclaims", mount.volumeClaim())
                        .filter(claim ->
                                claim.at("/spec/accessModes")
                                        .toString()
                                        .contains("ReadWriteOncePod"))
                        .isPresent()) {
                    throw api.refusal(
                            "PVC %s is ReadWriteOncePod, so Quorate cannot use it while pod %s runs"
                                    .formatted(mount.volumeClaim(), pod),
                            api.kubectl(
                                    "scale statefulset %s --replicas 0  # stops etcd; then run the same command again"
                                            .formatted(api.spec().name())));
                }
            }
        }
    }

    /// Blocks the pods that a replacement leaves out, so that they cannot start with their old
    /// data. They are no survivors of the new cluster.
    void leaveOut(List<String> pods) throws IOException, InterruptedException {
        FanOut.onAll(
                blockable(pods),
                pod -> {
                    blockIfCreated(pod, Map.of(), /* abandon= */ true);
                    blocks.markLeftOut(pod);
                });
    }

    /// Releases each blocked pod in which etcd has ended, and returns whether no other pods than
    /// those left out remain. The StatefulSet must be scaled to zero.
    boolean releaseStopped(List<String> leftOut) throws InterruptedException {
        boolean gone = true;
        for (JsonNode pod : api.pods()) {
            if (!leftOut.contains(StatefulSetApi.name(pod))) {
                gone = false;
                if (isBlocked(pod) && !blocks.isOnSilentNode(pod)) {
                    blocks.release(StatefulSetApi.name(pod));
                }
            }
        }
        return gone;
    }
}
