package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.observe.NodeView;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Checks and lists Quorate's changes to an adopted cluster.
///
/// The owner can act between an inspection and a step. A step is therefore judged by the node's
/// actual state at the last inspection of that process.
final class NodeInvariants {
    private final World world;
    private final List<ModelNode> nodes;
    private final List<String> changes = new ArrayList<>();
    private final Map<Inspection, NodeState> inspected = new HashMap<>();
    private boolean outageAccepted;

    private record Inspection(SimulatedProcess program, ModelNode node) {}

    private record NodeState(boolean mayRun, boolean hasLog, boolean stoppedByOwner) {
        static NodeState of(ModelNode node) {
            return new NodeState(
                    node.mayRun(),
                    node.machine().data().isPresent(),
                    node.activity() == NodeView.Activity.STOPPED);
        }
    }

    NodeInvariants(World world, List<ModelNode> nodes) {
        this.world = world;
        this.nodes = nodes;
    }

    List<String> changes() {
        return List.copyOf(changes);
    }

    void acceptOutage() {
        outageAccepted = true;
    }

    void inspected(SimulatedProcess program, ModelNode node) {
        inspected.put(new Inspection(program, node), NodeState.of(node));
    }

    private NodeState seen(SimulatedProcess program, ModelNode node) {
        return inspected.getOrDefault(new Inspection(program, node), NodeState.of(node));
    }

    void beforeRequest(SimulatedProcess program, MembershipChange change) {
        switch (change) {
            case MembershipChange.AddLearner add -> record(program, "add", at(add.peerUrl()));
            case MembershipChange.Remove(var id) ->
                    world.config().peer(id.value()).ifPresent(peer -> beforeRemoval(program, peer));
            case MembershipChange.Promote(var id) ->
                    world.config()
                            .peer(id.value())
                            .ifPresent(peer -> beforePromotion(program, peer));
            case MembershipChange.MoveLeader _ -> changes.add("move leader");
            case MembershipChange.Downgrade _ -> changes.add("downgrade");
        }
    }

    private ModelNode at(String peerUrl) {
        return nodes.stream()
                .filter(node -> node.machine().spec().peerUrl().equals(peerUrl))
                .findFirst()
                .orElseThrow();
    }

    private void beforeRemoval(SimulatedProcess program, Peer peer) {
        ModelNode node = at(peer.peerUrl());
        record(program, "remove", node);
        require(!peer.started() || !seen(program, node).mayRun(), "stop-before-removal");
        requireQuorumWithout(program, peer.id(), true);
    }

    private void beforePromotion(SimulatedProcess program, Peer peer) {
        record(program, "promote", at(peer.peerUrl()));
        require(
                !isDaemon(program) || !peer.addedBy().equals("external"),
                "unknown-learner-not-promoted");
    }

    void beforeStop(SimulatedProcess program, ModelNode node) {
        record(program, "stop", node);
        node.machine()
                .process()
                .ifPresent(member -> requireQuorumWithout(program, member.id(), false));
    }

    void beforeQuarantine(SimulatedProcess program, ModelNode node) {
        record(program, "quarantine", node);
        node.machine()
                .data()
                .ifPresent(data ->
                        require(
                                !world.config().votes(data.memberId()),
                                "no-quarantine-of-members"));
    }

    void beforeHeader(SimulatedProcess program, ModelNode node, LogHeader header) {
        record(program, "header", node);
        require(!node.hasRunAs(header.member().value()), "no-restart-after-data-loss");
    }

    void beforeStart(SimulatedProcess program, ModelNode node) {
        record(program, "start", node);
        require(seen(program, node).hasLog(), "log-before-start");
    }

    private void requireQuorumWithout(SimulatedProcess program, long id, boolean removed) {
        require(
                outageAccepted
                        || world.quorumState().survives(id, removed)
                        || program.seen().survives(id, removed),
                "quorum-preserved");
    }

    private void record(SimulatedProcess program, String action, ModelNode node) {
        changes.add(action + " " + node.machine().name());
        require(!isDaemon(program) || !seen(program, node).stoppedByOwner(), "stop-respected");
    }

    private static boolean isDaemon(SimulatedProcess program) {
        return program.name().startsWith("daemon");
    }

    /// Fails the run, even from inside a command that catches the error.
    private void require(boolean holds, String invariant) {
        if (!holds) {
            var violation = new Violation(invariant, "the last change of " + changes);
            world.timeline().fail(violation);
            throw violation;
        }
    }
}
