package dev.quorate.statefulset;

import dev.quorate.Text;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The state of one of etcd's pods, as its kubelet reports it.
///
/// @param ready whether Services send clients to the pod
/// @param fault present if more waiting is unlikely to start the pod
record PodStatus(String name, boolean ready, Optional<Fault> fault) {
    /// A start script may fail once or twice until the names of the other pods resolve.
    private static final int EXITS_MAX = 3;

    private static final Set<String> CANNOT_START =
            Set.of(
                    "ErrImagePull",
                    "ImagePullBackOff",
                    "ErrImageNeverPull",
                    "InvalidImageName",
                    "CreateContainerConfigError");

    /// A container that keeps exiting, or that Kubernetes cannot start.
    ///
    /// @param hasLog whether the container has run
    record Fault(String pod, String container, String reason, boolean hasLog) {
        String describe() {
            return Text.printable("container %s of pod %s %s".formatted(container, pod, reason));
        }
    }

    /// @param etcd the name of etcd's container. A failing sidecar does not keep etcd from serving.
    static PodStatus of(JsonNode pod, String etcd) {
        String name = StatefulSetApi.name(pod);
        if (pod.path("metadata").has("deletionTimestamp")) {
            return new PodStatus(name, false, Optional.empty());
        }
        boolean ready =
                pod.at("/status/conditions")
                        .valueStream()
                        .filter(condition -> condition.path("type").asString("").equals("Ready"))
                        .anyMatch(
                                condition -> condition.path("status").asString("").equals("True"));
        List<JsonNode> etcdStatus =
                pod.at("/status/containerStatuses")
                        .valueStream()
                        .filter(container -> container.path("name").asString("").equals(etcd))
                        .toList();
        if (etcdStatus.stream().anyMatch(container -> container.path("state").has("running"))) {
            return new PodStatus(name, ready, Optional.empty());
        }
        Optional<Fault> fault =
                Stream.concat(
                                pod.at("/status/initContainerStatuses").valueStream(),
                                etcdStatus.stream())
                        .flatMap(container -> faultOf(name, container).stream())
                        .findFirst();
        return new PodStatus(name, ready, fault);
    }

    /// Returns the status of one container, or a missing node.
    static JsonNode container(JsonNode pod, String name) {
        return pod.at("/status/containerStatuses")
                .valueStream()
                .filter(container -> container.path("name").asString("").equals(name))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private static Optional<Fault> faultOf(String pod, JsonNode container) {
        String name = container.path("name").asString("");
        JsonNode state = container.path("state");
        // An init container that has succeeded counts as ready.
        if (state.has("running") || container.path("ready").asBoolean(false)) {
            return Optional.empty();
        }
        String waiting = state.at("/waiting/reason").asString("");
        if (CANNOT_START.contains(waiting)) {
            String reason =
                    "cannot start: %s: %s"
                            .formatted(waiting, state.at("/waiting/message").asString(""));
            return Optional.of(new Fault(pod, name, reason, false));
        }
        JsonNode exit =
                state.has("terminated")
                        ? state.path("terminated")
                        : container.at("/lastState/terminated");
        int exits = container.path("restartCount").asInt(0) + 1;
        if (exit.isMissingNode() || exits < EXITS_MAX) {
            return Optional.empty();
        }
        String reason =
                "has exited %d times, last with code %d (%s)"
                        .formatted(
                                exits,
                                exit.path("exitCode").asInt(0),
                                exit.path("reason").asString("unknown"));
        return Optional.of(new Fault(pod, name, reason, true));
    }

    /// Returns a fault if the pods without one are no majority. A missing pod does not count,
    /// because with `OrderedReady` it waits for the failing one.
    static Optional<Fault> preventingQuorum(List<PodStatus> pods, int members) {
        List<Fault> faults = pods.stream().flatMap(pod -> pod.fault().stream()).toList();
        if (pods.size() - faults.size() > members / 2) {
            return Optional.empty();
        }
        return faults.stream().findFirst();
    }
}
