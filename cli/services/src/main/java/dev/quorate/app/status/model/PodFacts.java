package dev.quorate.app.status.model;

import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.NodeProblem;

import java.util.Map;
import java.util.Optional;

/// The result of inspecting the pods of a StatefulSet for a status. Only a command inspects them,
/// because reading a volume starts a Job.
public sealed interface PodFacts {
    /// Returns whether Kubernetes confirms that each silent member is down, so that its timeout is
    /// no fault of this machine.
    default boolean explainSilence() {
        return this instanceof Inspected pods
                && !pods.view().members().isEmpty()
                && pods.view().members().stream()
                        .allMatch(member ->
                                member.healthy()
                                        || member.host()
                                                .map(HostView::requireNode)
                                                .filter(PodFacts::isDown)
                                                .isPresent());
    }

    private static boolean isDown(NodeView node) {
        return node.blocked() || !node.contents().lastExit().equals(MemberFailure.NONE);
    }

    /// The cluster is no StatefulSet, or this report does not use the Kubernetes API.
    record Skipped() implements PodFacts {}

    /// The pods cannot be listed.
    record Unavailable(NodeProblem problem) implements PodFacts {}

    /// @param view has the pods as its hosts
    /// @param obstacles why the planner would refuse to replace a pod's member, by pod
    /// @param inRepair the pod of an unfinished replacement in the journal
    record Inspected(
            ClusterView view, Map<String, NodeProblem> obstacles, Optional<String> inRepair)
            implements PodFacts {
        public Inspected {
            obstacles = Map.copyOf(obstacles);
        }
    }
}
