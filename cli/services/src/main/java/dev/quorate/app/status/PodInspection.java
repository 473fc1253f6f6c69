package dev.quorate.app.status;

import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.app.status.model.PodFacts;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Inspects the pods of a StatefulSet, and asks the planner whether it would repair them.
record PodInspection(AdoptedCluster cluster) {
    /// @param api the cluster according to etcd's API, just observed
    PodFacts inspect(ClusterView api) throws IOException, InterruptedException {
        ClusterView view;
        try {
            view = cluster.withNodesForStatus(api);
        } catch (OperatorException | IOException failed) {
            return new PodFacts.Unavailable(NodeProblem.of(Errors.toOperatorException(failed)));
        }
        var obstacles = new HashMap<String, NodeProblem>();
        if (view.hosts().stream().allMatch(pod -> isFine(pod, view))) {
            return new PodFacts.Inspected(view, obstacles, Optional.empty());
        }
        for (HostView pod : view.hosts()) {
            if (!isFine(pod, view)) {
                obstacle(pod, view).ifPresent(problem -> obstacles.put(pod.name(), problem));
            }
        }
        Optional<Intent> open = cluster.state().journal().open().map(Journal.Operation::intent);
        return new PodFacts.Inspected(view, obstacles, open.flatMap(Intent::joiningHost));
    }

    private static boolean isFine(HostView pod, ClusterView view) {
        return !pod.requireNode().hasBlock()
                && view.memberAt(pod.peerUrl()).filter(MemberView::healthy).isPresent();
    }

    private Optional<NodeProblem> obstacle(HostView pod, ClusterView view) throws IOException {
        MemberId old =
                view.memberAt(pod.peerUrl())
                        .filter(seen -> !seen.member().learner())
                        .map(seen -> seen.member().id())
                        .orElse(MemberId.NONE);
        var replace = new Intent.Replace(old, Optional.of(pod.name()));
        PlanPreview plan =
                PlanPreview.of(cluster.spec(), view, cluster.history(replace, Map.of()), view.at());
        if (plan.end() instanceof Refuse refusal) {
            return Optional.of(
                    new NodeProblem(refusal.code(), refusal.problem(), refusal.remedy()));
        }
        return Optional.empty();
    }
}
