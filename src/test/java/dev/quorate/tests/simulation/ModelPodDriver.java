package dev.quorate.tests.simulation;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.recovery.MemberBlocks;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.simulation.ModelPod;
import dev.quorate.manager.simulation.ModelRestoreScripts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.restore.adopted.MarkedData;
import dev.quorate.statefulset.RestoreAnnotation;
import dev.quorate.statefulset.VolumeMarks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// Models `StatefulSetDriver` and `StatefulSetPods` for the policy `Parallel`. The annotation of
/// the StatefulSet records a restore, and scaling stops and starts the members.
final class ModelPodDriver extends ModelDriver implements MemberBlocks {
    private static final Duration STOP_MAX = Duration.ofSeconds(90);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    ModelPodDriver(
            Deployment deployment,
            ModelRestoreScripts scripts,
            AdoptedCluster cluster,
            ManagedDriver.Options options,
            NoticeListener notes) {
        super(deployment, scripts, cluster, options, notes);
    }

    @Override
    String host(int node) {
        return owner.name(node);
    }

    private ModelPod pod(int node) {
        return owner.node(node).pod();
    }

    private boolean isScaledUp() {
        return owner.statefulSet.replicas > 0;
    }

    private boolean isBlocked(int node) {
        return owner.node(node).activity() == NodeView.Activity.BLOCKED;
    }

    /// Models `RestoreAnnotation.catchUp` for commands other than a restore.
    static void catchUp(Deployment deployment, AdoptedCluster cluster)
            throws IOException, InterruptedException {
        Optional<RestoreAnnotation> last = deployment.annotation;
        if (last.isPresent() && (last.get().finished() || !last.get().started())) {
            last.get().catchUp(cluster);
        }
    }

    @Override
    public void catchUp(boolean resuming) throws IOException, InterruptedException {
        Optional<RestoreAnnotation> last = deployment.annotation;
        if (last.isEmpty()) {
            return;
        }
        if (!resuming && !last.get().finished()) {
            throw ErrorCode.UNFINISHED.error(
                    "the in-place restore has not finished",
                    Remedy.rerun(last.get().restore().command()));
        }
        last.get().catchUp(cluster);
    }

    @Override
    DataReport report(boolean quorum) throws IOException {
        var found = new HashMap<String, List<Directory>>();
        for (int node : owner.installed()) {
            found.put(host(node), scripts.directories(node));
        }
        var marks = new VolumeMarks(found, found.size(), deployment.annotation);
        var members = new ArrayList<MarkedData>();
        for (int node : owner.installed()) {
            members.add(
                    new MarkedData(
                            placement(node),
                            Activity.of(quorum && isScaledUp(), pod(node).exists()),
                            marks.directories(host(node))));
        }
        return MarkedData.report(members, cluster.record(), Instant.EPOCH);
    }

    /// A pod is ready while its member serves.
    @Override
    public RunningMembers running(ClusterView seen) {
        return running(deployment.serving(), seen);
    }

    @Override
    public Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView seen)
            throws IOException {
        requireNoNewerRestore();
        return super.plan(incarnation, version, seen);
    }

    private void requireNoNewerRestore() throws IOException {
        ClusterRecord record = cluster.record();
        if (deployment.annotation.filter(last -> last.newerThan(record)).isPresent()) {
            throw DataReplacement.changed(cluster.name());
        }
    }

    /// Scales the StatefulSet and writes the annotation in one request.
    private void save(boolean up, boolean finished) throws IOException, InterruptedException {
        patch(up, finished, () -> owner.scale(up));
    }

    private void patch(boolean started, boolean finished, Runnable scaling)
            throws IOException, InterruptedException {
        requireNoNewerRestore();
        ClusterRecord record = cluster.record();
        var annotation =
                new RestoreAnnotation(
                        record.incarnation(),
                        record.origin(),
                        started,
                        finished,
                        record.inPlace().orElseThrow(),
                        peers());
        scripts.request(
                "patch the StatefulSet",
                () -> {
                    deployment.annotation = Optional.of(annotation);
                    scaling.run();
                });
    }

    @Override
    void stop(Incarnation incarnation) throws IOException, InterruptedException {
        stop();
        long generation = owner.statefulSet.generation;
        scripts.request(
                "record the stop",
                () -> deployment.stoppedGenerations.put(incarnation, generation));
        requireScaledDown();
    }

    @Override
    public boolean mayHaveRunSinceStop(Incarnation incarnation) {
        long generation = owner.statefulSet.generation;
        return deployment.stoppedGenerations.getOrDefault(incarnation, generation) != generation;
    }

    private void stop() throws IOException, InterruptedException {
        save(/* up= */ false, /* finished= */ false);
        Deadline deadline = Deadline.after(STOP_MAX, cluster.clock());
        while (owner.installed().stream().anyMatch(node -> pod(node).exists())) {
            requireScaledDown();
            if (deadline.expired()) {
                throw ErrorCode.TIMED_OUT.error("the pods did not stop in time", Remedy.repeat());
            }
            for (int node : owner.installed()) {
                if (isBlocked(node)) {
                    scripts.request("release " + host(node), pod(node)::release);
                }
            }
            cluster.clock().pause(POLL_INTERVAL);
        }
    }

    private void requireScaledDown() {
        if (isScaledUp()) {
            throw ErrorCode.STATEFULSET_INVALID.error(
                    "another client has scaled the StatefulSet up during the restore",
                    Remedy.repeat());
        }
    }

    @Override
    void swap(Incarnation incarnation) throws IOException, InterruptedException {
        patch(/* started= */ false, /* finished= */ false, () -> {});

        requireScaledDown();
        try {
            swapAll(incarnation);
        } catch (OperatorException failed) {

            // If a controller has started the pods, old and restored members would join each other.
            stop();
            throw failed;
        }
    }

    @Override
    void start(List<Integer> nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            scripts.progress(node, "started");
        }
        save(/* up= */ true, /* finished= */ false);
    }

    @Override
    void publish(List<Integer> nodes) throws IOException, InterruptedException {
        save(/* up= */ true, /* finished= */ true);
    }

    @Override
    public List<String> names() {
        return owner.installed().stream().map(this::host).toList();
    }

    @Override
    public boolean mayHaveStartedEmpty(ClusterView view) {
        return outsideQuorum(view).stream()
                .anyMatch(pod -> view.hasUnservedMemberAt(owner.peerUrl(node(pod))));
    }

    @Override
    public List<String> unblocked(List<String> members) {
        return members.stream()
                .filter(pod -> pod(node(pod)).exists() && !isBlocked(node(pod)))
                .toList();
    }

    @Override
    public List<String> survivors() {
        return names().stream().filter(pod -> pod(node(pod)).survivor).toList();
    }

    @Override
    public void requireRights(List<String> members) {}

    @Override
    public void blockSurvivors(List<String> members, ClusterView view, EtcdVersion version)
            throws IOException, InterruptedException {
        List<Integer> silentFirst =
                members.stream()
                        .map(this::node)
                        .filter(node -> pod(node).exists())
                        .sorted(
                                Comparator.comparing(node ->
                                        member(node, view)
                                                .flatMap(MemberView::answered)
                                                .isPresent()))
                        .toList();
        for (int node : silentFirst) {
            scripts.request(
                    "block " + host(node),
                    () -> {
                        pod(node).block();
                        pod(node).survivor = true;
                    });
        }
        for (int node : silentFirst) {
            if (!unblocked(List.of(host(node))).isEmpty()) {
                throw ErrorCode.HOST_UNREACHABLE.error(
                        "the node does not confirm that pod %s has stopped".formatted(host(node)),
                        Remedy.repeat());
            }
        }
    }
}
