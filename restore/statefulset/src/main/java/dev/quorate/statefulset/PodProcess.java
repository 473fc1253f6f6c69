package dev.quorate.statefulset;

import dev.quorate.Text;
import dev.quorate.manager.observe.NodeView.PodView.Phase;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// etcd's process in a pod, as Kubernetes reports it.
///
/// @param pod a missing node if the pod does not exist
/// @param container the name of etcd's container
record PodProcess(JsonNode pod, String container, Instant now) {
    /// A process that has never exited gets this long to respond before its pod counts as failing.
    private static final Duration FIRST_START_MAX = Duration.ofMinutes(1);

    private JsonNode status() {
        return PodStatus.container(pod, container);
    }

    private JsonNode condition(String type) {
        return pod.at("/status/conditions")
                .valueStream()
                .filter(it -> it.path("type").asString("").equals(type))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    boolean isReady() {
        return PodStatus.of(pod, container).ready();
    }

    /// Returns how long the container has been running, or empty if it is not.
    Optional<Duration> age() {
        return status().at("/state/running/startedAt")
                .stringValueOpt()
                .map(Instant::parse)
                .map(start -> Duration.between(start, now))
                .map(age -> age.isNegative() ? Duration.ZERO : age);
    }

    /// Returns whether the pod is within the grace period of its deletion. Its member may still
    /// look healthy.
    boolean isStopping() {
        return age().isPresent() && PodBlocks.deletion(pod).filter(now::isBefore).isPresent();
    }

    /// Returns whether the status is probably stale. For a silent node, the control plane marks the
    /// pods as not ready, but not their containers (`MarkPodsNotReady` in
    /// `pkg/controller/util/node`, 1.34).
    boolean nodeIsSilent() {
        return condition("Ready").path("status").asString("").equals("False")
                && condition("ContainersReady").path("status").asString("").equals("True")
                && !pod.path("spec").has("readinessGates");
    }

    /// Returns whether etcd has had its chance on a working node, and the pod is not ready.
    boolean fails() {
        if (isReady() || nodeIsSilent() || PodBlocks.deletion(pod).isPresent()) {
            return false;
        }
        return restarts() > 0
                || status().at("/state/terminated").isObject()
                || status().at("/lastState/terminated").isObject()
                || age().filter(age -> age.compareTo(FIRST_START_MAX) > 0).isPresent();
    }

    /// Returns whether the node has not confirmed a deletion in time, as after an eviction from a
    /// dead node.
    private boolean deletionIsOverdue() {
        return age().isPresent()
                && PodBlocks.deletion(pod)
                        .filter(end -> end.plus(PodBlocks.REPORT_MAX).isBefore(now))
                        .isPresent();
    }

    private boolean isOnSilentNode() {
        return PodBlocks.deletion(pod).isPresent() ? deletionIsOverdue() : nodeIsSilent();
    }

    Phase phase() {
        if (pod.isMissingNode()) {
            return Phase.NOT_CREATED;
        }
        if (isOnSilentNode()) {
            return Phase.NODE_SILENT;
        }
        if (fails()) {
            return Phase.FAILING;
        }
        return age().isEmpty() && PodBlocks.deletion(pod).isEmpty() ? Phase.PENDING : Phase.STARTED;
    }

    private int restarts() {
        return status().path("restartCount").asInt(0);
    }

    /// Returns the state in the words of `kubectl`, such as `CrashLoopBackOff after 7 restarts`.
    String describe() {
        return Text.printable(state());
    }

    private String state() {
        if (pod.isMissingNode()) {
            return "not created";
        }
        if (isOnSilentNode()) {
            return "on node %s, which does not report"
                    .formatted(pod.at("/spec/nodeName").asString(""));
        }
        if (PodBlocks.deletion(pod).isPresent()) {
            return "Terminating";
        }
        if (!pod.path("spec").has("nodeName")) {
            return "Pending: "
                    + condition("PodScheduled").path("message").asString("it has no node yet");
        }
        String restarted = restarts() == 0 ? "" : " after " + Text.count(restarts(), "restart");
        if (age().isPresent()) {
            return (isReady() ? "Running" : "Running but not ready") + restarted;
        }
        JsonNode state = status().path("state");
        return state.at("/waiting/reason")
                        .asString(state.at("/terminated/reason").asString("Pending"))
                + restarted;
    }
}
