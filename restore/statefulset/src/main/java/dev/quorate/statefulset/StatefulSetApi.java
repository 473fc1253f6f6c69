package dev.quorate.statefulset;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.KubeClient.Response;
import dev.quorate.restore.kubernetes.KubeStream;
import dev.quorate.restore.kubernetes.Kubeconfig;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reads and changes the objects in the namespace of one StatefulSet.
public record StatefulSetApi(StatefulSetSpec spec, KubeClient client) implements AutoCloseable {
    /// @param variables the environment, which may name a kubeconfig
    /// @param timeout for each request
    public static StatefulSetApi connect(
            StatefulSetSpec spec, Map<String, String> variables, Duration timeout)
            throws IOException, InterruptedException {
        var config =
                Kubeconfig.find(
                        new Kubeconfig.Selection(spec.kubeconfig(), spec.context()),
                        variables,
                        "rbac.restoreStatefulSet");
        // Another Kubernetes cluster may have a StatefulSet with the same name and etcd cluster ID.
        if (config.contexts() > 1 && spec.context().isEmpty()) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "the kubeconfig has several contexts, and the spec does not say which one has"
                            + " StatefulSet "
                            + spec.label(),
                    Remedy.shell("kubectl config get-contexts")
                            .comment(
                                    "register the cluster again with --context, or with one of them"
                                            + " as external.statefulSet.context in the spec"));
        }
        return new StatefulSetApi(spec, new KubeClient(config, timeout));
    }

    /// Returns whether this process runs in a pod whose account may not even read the StatefulSet.
    public static boolean isWithheld(StatefulSetSpec spec, Map<String, String> variables)
            throws IOException, InterruptedException {
        if (spec.kubeconfig().isPresent() || !Kubeconfig.locate(variables).isEmpty()) {
            return false;
        }
        if (!Kubeconfig.hasServiceAccount()) {
            return true;
        }
        try (StatefulSetApi api = connect(spec, variables, KubeClient.TIMEOUT)) {
            return api.client.get(api.path("statefulsets", spec.name())).status() == 403;
        } catch (OperatorException _) {
            // The next request reports the outage of the API.
            return false;
        }
    }

    Remedy kubectl(String arguments) {
        return Remedy.shell("%s %s".formatted(spec.kubectl(), arguments));
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asString("");
    }

    String path(String resource, String name) {
        var version =
                switch (resource) {
                    case "statefulsets" -> "apps/v1";
                    case "jobs" -> "batch/v1";
                    default -> "v1";
                };
        return KubeClient.path(version, spec.namespace(), resource, name);
    }

    Optional<JsonNode> get(String resource, String name) throws InterruptedException {
        var response = client.get(path(resource, name));
        return response.notFound() ? Optional.empty() : Optional.of(require(response));
    }

    JsonNode statefulSet() throws InterruptedException {
        return get("statefulsets", spec.name())
                .orElseThrow(() ->
                        refusal(
                                "it does not exist at " + client.server(),
                                kubectl("get statefulsets")));
    }

    /// Returns a reader of ConfigMaps that reads each of them once.
    EtcdPod.ConfigMaps configMaps() {
        var cache = new HashMap<String, JsonNode>();
        return name -> {
            if (!cache.containsKey(name)) {
                cache.put(
                        name,
                        get("configmaps", name).orElse(MissingNode.getInstance()).path("data"));
            }
            return cache.getOrDefault(name, MissingNode.getInstance());
        };
    }

    /// @param query empty, or a query string
    List<JsonNode> list(String resource, String query) throws InterruptedException {
        return require(client.get(path(resource, "") + query)).path("items").valueStream().toList();
    }

    /// Returns the StatefulSet's pods, including those that are terminating.
    List<JsonNode> pods() throws InterruptedException {
        return list("pods", "?labelSelector=statefulset.kubernetes.io/pod-name").stream()
                .filter(pod -> name(pod).matches(spec.name() + "-\\d+"))
                .toList();
    }

    /// Deletes an object and its dependents.
    Response delete(String resource, String name) throws InterruptedException {
        return client.send(
                "DELETE",
                path(resource, name),
                JsonNodeFactory.instance.objectNode().put("propagationPolicy", "Background"));
    }

    /// Deletes one pod, and not a successor with the same name.
    ///
    /// @param force whether to do without the confirmation of its kubelet
    void deletePod(JsonNode pod, boolean force) throws InterruptedException {
        ObjectNode options = JsonNodeFactory.instance.objectNode();
        options.putObject("preconditions").put("uid", JobOwnership.uid(pod));
        if (force) {
            options.put("gracePeriodSeconds", 0);
        }
        Response response = client.send("DELETE", path("pods", name(pod)), options);
        if (!response.notFound() && response.status() != 409) {
            require(response);
        }
    }

    KubeStream stream(String pod, String subresource, KubeStream.Receiver receiver)
            throws IOException, InterruptedException {
        return client.stream(path("pods", pod) + "/" + subresource, receiver);
    }

    JsonNode require(Response response) {
        if (!response.ok()) {
            throw ErrorCode.KUBE_API_UNAVAILABLE.error(
                    "cannot use StatefulSet %s: %s"
                            .formatted(spec.label(), Text.printable(response.message())),
                    response.status() == 403
                            ? Remedy.check(
                                    "grant this right, as the chart's value rbac.restoreStatefulSet"
                                            + " does, then run the same command again")
                            : Remedy.check("run the same command again"));
        }
        return response.body();
    }

    OperatorException refusal(String reason, Remedy remedy) {
        return ErrorCode.STATEFULSET_INVALID.error(
                "cannot use StatefulSet %s: %s".formatted(spec.label(), Text.printable(reason)),
                remedy);
    }

    @Override
    public void close() {
        client.close();
    }
}
