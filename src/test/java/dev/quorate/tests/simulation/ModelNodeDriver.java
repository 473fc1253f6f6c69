package dev.quorate.tests.simulation;

import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.app.recovery.MemberRestarts;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.simulation.ModelRestoreScripts;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.adopted.MarkedData;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Models `NodeDriver` and `Nodes` for systemd units. The marks on the data are the only record of
/// a restore.
final class ModelNodeDriver extends ModelDriver implements MemberRestarts {
    ModelNodeDriver(
            Deployment deployment,
            ModelRestoreScripts scripts,
            AdoptedCluster cluster,
            ManagedDriver.Options options,
            NoticeListener notes) {
        super(deployment, scripts, cluster, options, notes);
    }

    @Override
    String host(int node) {
        return "h" + node;
    }

    /// Models `Nodes.catchUp`.
    void endFinishedRestore() throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        if (record.state() != State.RESTORING
                || cluster.state().awaitsVerification(record.incarnation())) {
            return;
        }
        try {
            var _ = DataReplacement.catchUp(cluster.state(), report(), this::report, Set.of());
        } catch (OperatorException unreachable) {
            // A node that cannot be inspected shows nothing.
        }
    }

    @Override
    DataReport report(boolean quorum) throws IOException {
        var members = new ArrayList<MarkedData>();
        for (int node : owner.installed()) {
            List<Directory> directories = scripts.directories(node);
            // A unit that is not blocked can start at any time.
            Activity activity = Activity.of(quorum && isActive(node), !isBlocked(node));
            members.add(new MarkedData(placement(node), activity, directories));
        }
        return MarkedData.report(members, cluster.record(), cluster.record().createdAt());
    }

    private boolean isActive(int node) {
        return owner.node(node).activity() == NodeView.Activity.RUNNING;
    }

    private boolean isBlocked(int node) {
        return owner.node(node).activity() == NodeView.Activity.BLOCKED;
    }

    @Override
    public RunningMembers running(ClusterView seen) {
        return running(owner.installed().stream().filter(scripts::inUse).toList(), seen);
    }

    @Override
    public List<Stopped> restartable() {
        List<Integer> intact =
                owner.installed().stream()
                        .filter(node -> scripts.memberId(node).isPresent())
                        .toList();
        if (2 * intact.size() <= owner.installed().size()) {
            return List.of();
        }
        return intact.stream()
                .filter(node -> !isBlocked(node) && !isActive(node))
                .<Stopped>map(node -> new Unit(scripts, node, owner.name(node)))
                .toList();
    }

    private record Unit(ModelRestoreScripts scripts, int node, String member) implements Stopped {
        @Override
        public String restart() throws IOException, InterruptedException {
            scripts.restart(node);
            return "Started etcd on node h" + node;
        }
    }

    @Override
    void stop(Incarnation incarnation) throws IOException, InterruptedException {
        for (int node : owner.installed()) {
            scripts.stop(node);
        }
    }

    @Override
    void swap(Incarnation incarnation) throws IOException, InterruptedException {
        swapAll(incarnation);
    }

    @Override
    void start(List<Integer> nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            scripts.progress(node, "started");
            scripts.start(node);
        }
    }

    @Override
    void publish(List<Integer> nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            scripts.progress(node, "finished");
        }
    }
}
