package dev.quorate.app.status.model;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.NodeView.Problem;

import java.util.Map;
import java.util.Optional;

/// The result of inspecting the pods of a StatefulSet for a status. Only a command inspects them,
/// because reading a volume starts a Job.
public sealed interface PodFacts {
    /// The cluster is no StatefulSet, or this report does not use the Kubernetes API.
    record Skipped() implements PodFacts {}

    /// The pods cannot be listed.
    record Unavailable(Problem problem) implements PodFacts {}

    /// @param view has the pods as its hosts
    /// @param obstacles why the planner would refuse to replace a pod's member, by pod
    /// @param inRepair the pod of an unfinished replacement in the journal
    record Inspected(ClusterView view, Map<String, Problem> obstacles, Optional<String> inRepair)
            implements PodFacts {
        public Inspected {
            obstacles = Map.copyOf(obstacles);
        }
    }
}
