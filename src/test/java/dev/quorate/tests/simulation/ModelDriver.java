package dev.quorate.tests.simulation;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.simulation.ModelRestoreScripts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.AdoptedSteps.Step;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The part of an [InPlaceDriver] that model nodes and model pods share. The restored members keep
/// the owner's cluster token, and therefore their IDs, as those of a StatefulSet and of most units
/// do.
abstract sealed class ModelDriver implements InPlaceDriver permits ModelNodeDriver, ModelPodDriver {
    private static final Step STOP = new Step(Phase.STOP, "stop etcd", "Stopped etcd");
    private static final Step START = new Step(Phase.START, "start etcd", "Started etcd");

    final Deployment deployment;
    final ModelOwner owner;
    final ModelRestoreScripts scripts;
    final AdoptedCluster cluster;

    private final AdoptedSteps steps;
    private final Duration timeout;

    ModelDriver(
            Deployment deployment,
            ModelRestoreScripts scripts,
            AdoptedCluster cluster,
            ManagedDriver.Options options,
            NoticeListener notes) {
        this.deployment = deployment;
        this.owner = deployment.owner.orElseThrow();
        this.scripts = scripts;
        this.cluster = cluster;
        this.steps = new AdoptedSteps(cluster, options, cluster.clock(), notes);
        this.timeout = options.timeout();
    }

    /// Returns the name of a node's host.
    abstract String host(int node);

    /// @param quorum whether any member has been seen to serve
    abstract DataReport report(boolean quorum) throws IOException;

    abstract void stop(Incarnation incarnation) throws IOException, InterruptedException;

    abstract void swap(Incarnation incarnation) throws IOException, InterruptedException;

    /// Starts the members that have the restored data, and does not wait.
    abstract void start(List<Integer> nodes) throws IOException, InterruptedException;

    abstract void publish(List<Integer> nodes) throws IOException, InterruptedException;

    final int node(String host) {
        return owner.installed().stream()
                .filter(node -> host(node).equals(host))
                .findFirst()
                .orElseThrow();
    }

    final Placement placement(int node) {
        return new Placement(host(node), owner.name(node));
    }

    final List<Peer> peers() {
        return owner.installed().stream()
                .map(node -> new Peer(owner.name(node), owner.peerUrl(node)))
                .toList();
    }

    final Optional<MemberView> member(int node, ClusterView view) {
        return view.memberAt(owner.peerUrl(node));
    }

    @Override
    public final DataReport report() throws IOException, InterruptedException {
        return report(cluster.observe(AdoptedSteps.PROBE_TIMEOUT));
    }

    @Override
    public final DataReport report(ClusterView seen) throws IOException {
        return report(seen.voters().stream().anyMatch(MemberView::healthy));
    }

    @Override
    public final List<String> outsideQuorum(ClusterView view) {
        return owner.installed().stream()
                .filter(node -> member(node, view).filter(MemberView::healthy).isEmpty())
                .map(owner::name)
                .toList();
    }

    final RunningMembers running(List<Integer> nodes, ClusterView seen) {
        var running = new ArrayList<RunningMembers.Member>();
        for (int node : nodes) {
            boolean responds = member(node, seen).flatMap(MemberView::answered).isPresent();
            running.add(new RunningMembers.Member(host(node), "http://localhost:2379", responds));
        }
        return new RunningMembers(owner.installed().size(), running);
    }

    @Override
    public final EtcdVersion version() {
        return deployment.version;
    }

    @Override
    public Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView seen)
            throws IOException {
        owner.installed().forEach(scripts::check);
        steps.requireVersion(version, version());
        var request =
                new Intent.Restore(
                        incarnation, owner.installed().stream().map(this::placement).toList());
        return new Layout(request, List.of(), remaining(request, Phase.STAGE), List.of());
    }

    @Override
    public final List<Prerequisite> prerequisites(Intent.Restore request) {
        return List.of();
    }

    @Override
    public final Prerequisite space(List<Placement> members, long bytes) {
        return Prerequisite.readOnly(
                "the disks", () -> members.forEach(at -> scripts.check(node(at.host()))));
    }

    @Override
    public final List<String> remaining(Intent.Restore request, Phase next) {
        return Step.from(next, STOP, AdoptedSteps.SWAP, START);
    }

    @Override
    public final void apply(
            Phase phase, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        List<Integer> nodes = request.placements().stream().map(at -> node(at.host())).toList();
        switch (phase) {
            case STAGE -> stage(request, source, lock);
            case STOP -> steps.run(STOP, lock, () -> stop(request.incarnation()));
            case SWAP -> steps.run(AdoptedSteps.SWAP, lock, () -> swap(request.incarnation()));
            case START -> steps.run(START, lock, () -> startAndWait(nodes));
            case PUBLISH -> {
                lock.check();
                publish(nodes);
                steps.close(lock, "%d members restored".formatted(nodes.size()));
            }
            case VERIFY, DONE, LOST -> throw new IllegalArgumentException(phase.name());
        }
    }

    private void stage(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        List<Placement> members = report(false).unstaged(request);
        lock.check();
        Path work = ScratchDirectory.at(cluster.state().scratch()).newFile();
        List<RestoredData.Target> targets =
                members.stream()
                        .map(at -> new RestoredData.Target(at.member(), work, /* uploaded= */ true))
                        .toList();
        List<Path> prepared =
                source.prepareAll(
                        targets,
                        new NewCluster(peers(), request.incarnation(), ModelOwner.DEFAULT_TOKEN));
        for (int i = 0; i < members.size(); i++) {
            int node = node(members.get(i).host());
            scripts.discard(node);
            scripts.stage(node, request.incarnation(), prepared.get(i).resolve("member"));
        }
    }

    /// Moves the staged data into place on every node.
    final void swapAll(Incarnation incarnation) throws IOException, InterruptedException {
        DataReport report = report(false);
        for (int node : owner.installed()) {
            Incarnation old = report.on(host(node)).incarnation();
            scripts.swap(node, incarnation, old.isNone() ? "unknown" : old.text());
        }
    }

    private void startAndWait(List<Integer> nodes) throws IOException, InterruptedException {
        start(nodes);
        Optional<Problem> problem = steps.awaitMembers(Deadline.after(timeout, cluster.clock()));
        if (problem.isPresent()) {
            throw ErrorCode.TIMED_OUT.error(
                    problem.get().text(),
                    "The restored data is installed on every node.",
                    Remedy.repeat());
        }
    }

    @Override
    public final void discard(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        lock.check();
        for (int node : owner.installed()) {
            scripts.discard(node);
        }
    }

    @Override
    public void fetch(DataReport.Copy copy, Path target) throws IOException {
        scripts.copy(node(copy.host()), copy.quarantine(), target);
    }
}
