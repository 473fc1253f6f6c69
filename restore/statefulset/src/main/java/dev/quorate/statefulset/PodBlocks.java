package dev.quorate.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.restore.kubernetes.KubeClient;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Keeps single pods stopped, without changing their StatefulSet. A blocked pod has a finalizer and
/// is deleted. Its name stays taken, so no successor starts, even after an eviction or a forced
/// deletion. The pod itself records everything about its block, because Quorate's state may vanish.
/// See ADR 7.
///
/// @param container the name of etcd's container
record PodBlocks(StatefulSetApi api, String container, InstantSource clock) {
    /// Marks a pod that a quorum recovery has blocked. The value is the etcd version, which a
    /// stopped member no longer reports.
    static final String SURVIVOR = "quorate.dev/survivor";

    /// Marks a pod that a restore has left out. The operator has given up its data.
    static final String LEFT_OUT = "quorate.dev/left-out";

    /// Keeps the log line that explains why etcd failed, because the kubelet deletes the log.
    static final String LAST_ERROR = "quorate.dev/last-error";

    /// Marks a pod that counts as stopped on the operator's word.
    private static final String ABANDONED = "quorate.dev/abandoned";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    /// The time that a kubelet has to report a stop, after the pod's grace period.
    static final Duration REPORT_MAX = Duration.ofSeconds(60);

    /// The shortest wait for a kubelet, whatever the clocks say.
    private static final Duration WAIT_MIN = Duration.ofSeconds(15);

    static boolean hasBlock(JsonNode pod) {
        return finalizers(pod).contains(PodView.FINALIZER);
    }

    private static List<String> finalizers(JsonNode pod) {
        return pod.at("/metadata/finalizers").valueStream().map(name -> name.asString("")).toList();
    }

    static Optional<String> annotation(JsonNode pod, String key) {
        return pod.at("/metadata/annotations").path(key).stringValueOpt();
    }

    static boolean isAbandoned(JsonNode pod) {
        return hasBlock(pod) && annotation(pod, ABANDONED).isPresent();
    }

    /// Returns the end of a deleted pod's grace period.
    static Optional<Instant> deletion(JsonNode pod) {
        return pod.at("/metadata/deletionTimestamp").stringValueOpt().map(Instant::parse);
    }

    /// Returns the activity of a pod. Kubernetes starts any pod without a block again.
    Activity activity(JsonNode pod) {
        return activity(pod, container);
    }

    static Activity activity(JsonNode pod, String container) {
        if (!hasBlock(pod)) {
            return Activity.RUNNING;
        }
        return hasStopped(pod, container) ? Activity.BLOCKED : Activity.PARTLY_BLOCKED;
    }

    /// Returns whether etcd has ended in a deleted pod. The phase is no proof, because Kubernetes
    /// also fails the pods of a dead node (`pkg/controller/podgc`, 1.34). Only the kubelet reports
    /// a terminated container.
    private static boolean hasStopped(JsonNode pod, String container) {
        return isAbandoned(pod) ? deletion(pod).isPresent() : isConfirmedStopped(pod, container);
    }

    /// Returns whether etcd may run in a pod whose node has stopped reporting. The operator's
    /// earlier word does not count here.
    boolean isOnSilentNode(JsonNode pod) {
        return isOnSilentNode(pod, container, clock.instant());
    }

    static boolean isOnSilentNode(JsonNode pod, String container, Instant now) {
        if (isConfirmedStopped(pod, container)) {
            return false;
        }
        return isAbandoned(pod)
                || new PodProcess(pod, container, now).nodeIsSilent()
                || (deletion(pod).isPresent() && isOverdue(pod, now));
    }

    private static boolean isConfirmedStopped(JsonNode pod, String container) {
        if (deletion(pod).isEmpty()) {
            return false;
        }
        if (!pod.path("spec").has("nodeName")) {
            return true;
        }
        JsonNode status = PodStatus.container(pod, container);
        boolean ended = pod.at("/status/phase").asString("").matches("Failed|Succeeded");
        boolean neverRan =
                status.at("/state/waiting").isObject()
                        && !status.at("/lastState/terminated").isObject();
        return ended && (status.at("/state/terminated").isObject() || neverRan);
    }

    /// Blocks a pod, and waits until etcd has ended. A pod that is already being deleted takes no
    /// finalizer, so its successor is blocked.
    ///
    /// @param annotations are added with the finalizer
    /// @param abandon whether the pod counts as stopped if its node does not confirm that in time
    /// @throws dev.quorate.OperatorException `HOST_UNREACHABLE` if the node does not confirm the
    ///   stop; any finalizer stays
    void block(String name, Map<String, String> annotations, boolean abandon)
            throws InterruptedException {
        Deadline shortestWait = Deadline.after(WAIT_MIN);
        Deadline creation = Deadline.after(REPORT_MAX);
        try (var _ = Waiting.on("the stop of pod " + name)) {
            while (true) {
                Optional<JsonNode> found = api.get("pods", name);
                if (found.isEmpty()) {
                    requireInTime(name, creation);
                } else if (activity(found.get()) == Activity.BLOCKED) {
                    return;
                } else {
                    creation = Deadline.after(REPORT_MAX);
                    if (!begin(found.get(), annotations)
                            && shortestWait.expired()
                            && isOverdue(found.get(), clock.instant())) {
                        giveUp(found.get(), abandon);
                        shortestWait = Deadline.after(WAIT_MIN);
                    }
                }
                Deadline.pause(POLL_INTERVAL);
            }
        }
    }

    /// Begins to block a pod, if it exists, and does not wait. A pod that is already blocked gets
    /// only the annotations.
    void beginOrAnnotate(String name, Map<String, String> annotations) throws InterruptedException {
        while (true) {
            Optional<JsonNode> found =
                    api.get("pods", name).filter(pod -> hasBlock(pod) || deletion(pod).isEmpty());
            if (found.isEmpty()) {
                return;
            }
            if (patch(found.get(), true, annotations)) {
                if (deletion(found.get()).isEmpty()) {
                    api.deletePod(found.get(), /* force= */ false);
                }
                return;
            }
        }
    }

    /// Marks a pod, if it exists, as left out of a restored cluster. It is no survivor of that one.
    void markLeftOut(String name) throws InterruptedException {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        patch.withObject("/metadata/annotations").put(LEFT_OUT, "true").putNull(SURVIVOR);
        KubeClient.Response response = api.client().send("PATCH", api.path("pods", name), patch);
        if (!response.notFound()) {
            api.require(response);
        }
    }

    /// Adds the finalizer and deletes the pod. Returns false if it was already deleted.
    private boolean begin(JsonNode pod, Map<String, String> annotations)
            throws InterruptedException {
        if (deletion(pod).isPresent()) {
            return false;
        }
        if (patch(pod, true, annotations)) {
            api.deletePod(pod, /* force= */ false);
        }
        return true;
    }

    private static boolean isOverdue(JsonNode pod, Instant now) {
        return deletion(pod).orElseThrow().plus(REPORT_MAX).isBefore(now);
    }

    private void requireInTime(String name, Deadline creation) {
        if (creation.expired()) {
            throw ErrorCode.TIMED_OUT.error(
                    "cannot block pod %s: Kubernetes does not create it".formatted(name),
                    api.kubectl("describe statefulset " + api.spec().name()));
        }
    }

    private void giveUp(JsonNode pod, boolean abandon) throws InterruptedException {
        String name = StatefulSetApi.name(pod);
        boolean forced = pod.at("/metadata/deletionGracePeriodSeconds").asInt(1) == 0;
        if (!hasBlock(pod) && forced) {
            throw ErrorCode.TIMED_OUT.error(
                    "cannot block pod %s: it is deleted, and the finalizers of other software keep it: %s"
                            .formatted(name, Text.printable(String.join(", ", finalizers(pod)))),
                    api.kubectl("describe pod " + name));
        }
        if (!abandon) {
            String node = Text.printable(pod.at("/spec/nodeName").asString(""));
            throw ErrorCode.HOST_UNREACHABLE.error(
                    "node %s does not confirm that pod %s has stopped, so etcd may still run there"
                            .formatted(node, name),
                    "The pod is being deleted. No data was changed.",
                    withoutNode(api.kubectl("get node").with(node), Remedy.repeat()));
        }
        // Without the kubelet's confirmation, the pod would outlast its release.
        api.deletePod(pod, /* force= */ true);
        Optional<JsonNode> kept =
                api.get("pods", name)
                        .filter(now ->
                                hasBlock(now)
                                        && JobOwnership.uid(now).equals(JobOwnership.uid(pod)));
        if (kept.isPresent()) {
            var _ = patch(kept.get(), true, Map.of(ABANDONED, "true"));
        }
    }

    /// Returns the steps for a node that does not confirm a stop.
    ///
    /// @param continuing a command that has the override
    static Remedy withoutNode(Remedy inspect, Remedy continuing) {
        return inspect.then(Remedy.check("run the same command again when the node is back"))
                .or(
                        continuing
                                .overriding(SafetyCheck.UNREACHABLE_HOSTS)
                                .comment("only if the node is powered off"));
    }

    /// Removes the block of a pod, if it has one. Kubernetes then replaces a deleted pod.
    void release(String name) throws InterruptedException {
        while (true) {
            Optional<JsonNode> pod = api.get("pods", name).filter(PodBlocks::hasBlock);
            if (pod.isEmpty() || patch(pod.get(), false, Map.of())) {
                return;
            }
            Deadline.pause(POLL_INTERVAL);
        }
    }

    /// Returns false if the pod has changed since it was read. A merge patch replaces the whole
    /// list of finalizers.
    private boolean patch(JsonNode pod, boolean blocked, Map<String, String> annotations)
            throws InterruptedException {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        ObjectNode metadata = patch.putObject("metadata");
        metadata.set("resourceVersion", pod.at("/metadata/resourceVersion"));
        ArrayNode finalizers = metadata.putArray("finalizers");
        finalizers(pod).stream()
                .filter(name -> !name.equals(PodView.FINALIZER))
                .forEach(finalizers::add);
        ObjectNode notes = metadata.putObject("annotations");
        if (blocked) {
            finalizers.add(PodView.FINALIZER);
            annotations.forEach(notes::put);
        } else {
            List.of(SURVIVOR, LEFT_OUT, LAST_ERROR, ABANDONED).forEach(notes::putNull);
        }
        KubeClient.Response response =
                api.client().send("PATCH", api.path("pods", StatefulSetApi.name(pod)), patch);
        if (response.status() == 409 || response.notFound()) {
            return false;
        }
        api.require(response);
        return true;
    }
}
