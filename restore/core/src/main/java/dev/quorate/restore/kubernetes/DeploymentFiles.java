package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.Optional;

/// Reads the files that a container of a Deployment gets from ConfigMaps and Secrets. It needs no
/// running pod, and reads nothing outside the Deployment's namespace.
public final class DeploymentFiles {
    private final KubeClient client;
    private final String namespace;
    private final String name;
    private final JsonNode pod;

    private DeploymentFiles(KubeClient client, String namespace, String name)
            throws InterruptedException {
        this.client = client;
        this.namespace = namespace;
        this.name = name;
        this.pod = get("apps/v1", "deployments", name).at("/spec/template/spec");
    }

    /// A file in the container.
    ///
    /// @param secret whether it comes from a Secret
    public record File(String content, boolean secret) {
        @Override
        public String toString() {
            return "File[content redacted]";
        }
    }

    /// Reads the Deployment. The caller closes the client.
    ///
    /// @throws OperatorException if the Deployment is missing, or access is denied
    public static DeploymentFiles open(KubeClient client, String namespace, String name)
            throws InterruptedException {
        return new DeploymentFiles(client, namespace, name);
    }

    /// Returns the path in an argument of the form `OPTION=PATH`.
    ///
    /// @throws OperatorException if the container has no such argument
    public Path argument(String option) {
        String prefix = option + "=";
        for (JsonNode argument : container().path("args")) {
            if (argument.asString("").startsWith(prefix)) {
                return Path.of(argument.asString().substring(prefix.length()));
            }
        }
        throw invalid(
                "it has no container \"quorate\" with the argument " + option,
                kubectl("get deployments -l app.kubernetes.io/name=quorate"));
    }

    /// Returns Quorate's container. Admission webhooks and users may add other containers.
    private JsonNode container() {
        return named(pod.path("containers"), "quorate");
    }

    /// Returns the file at a path in the container, or empty if no ConfigMap or Secret has it.
    ///
    /// @throws OperatorException if the ConfigMap or Secret is missing, or access is denied
    public Optional<File> read(Path file) throws InterruptedException {
        Optional<JsonNode> mount =
                container()
                        .path("volumeMounts")
                        .valueStream()
                        .filter(each -> file.startsWith(mountPath(each)))
                        .max(Comparator.comparingInt(each -> mountPath(each).getNameCount()));
        if (mount.isEmpty()) {
            return Optional.empty();
        }
        String inVolume =
                Path.of(mount.get().path("subPath").asString(""))
                        .resolve(mountPath(mount.get()).relativize(file))
                        .toString();
        JsonNode volume = named(pod.path("volumes"), mount.get().path("name").asString(""));
        if (volume.has("configMap")) {
            JsonNode source = volume.path("configMap");
            JsonNode object = get("v1", "configmaps", source.path("name").asString(""));
            return value(object, source, inVolume).map(text -> new File(text, false));
        }
        if (volume.has("secret")) {
            JsonNode source = volume.path("secret");
            JsonNode object = get("v1", "secrets", source.path("secretName").asString(""));
            return value(object, source, inVolume).map(base64 -> new File(decode(base64), true));
        }
        return Optional.empty();
    }

    private static Path mountPath(JsonNode mount) {
        return Path.of(mount.path("mountPath").asString(""));
    }

    /// Returns the content of a file in a volume from a Secret or a ConfigMap. A volume with
    /// `items` has only those keys, under the paths that they name.
    private static Optional<String> value(JsonNode object, JsonNode source, String path) {
        if (source.path("items").isEmpty()) {
            return object.path("data").path(path).stringValueOpt();
        }
        for (JsonNode item : source.path("items")) {
            if (item.path("path").asString("").equals(path)) {
                return object.path("data").path(item.path("key").asString("")).stringValueOpt();
            }
        }
        return Optional.empty();
    }

    private static String decode(String base64) {
        return new String(Base64.getMimeDecoder().decode(base64), StandardCharsets.UTF_8);
    }

    private static JsonNode named(JsonNode list, String wanted) {
        return list.valueStream()
                .filter(item -> item.path("name").asString("").equals(wanted))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private JsonNode get(String apiVersion, String resource, String object)
            throws InterruptedException {
        KubeClient.Response response =
                client.get(KubeClient.path(apiVersion, namespace, resource, object));
        if (response.notFound()) {
            throw invalid(
                    response.message() + " at " + client.server(), kubectl("get " + resource));
        }
        if (!response.ok()) {
            throw ErrorCode.KUBE_API_UNAVAILABLE.error(
                    problem(response.message()),
                    Remedy.check(
                            "check that you may get the Deployment and its ConfigMaps and Secrets,"
                                    + " then run the same command again"));
        }
        return response.body();
    }

    private Remedy kubectl(String arguments) {
        return Remedy.shell("kubectl " + arguments).with("-n", namespace);
    }

    /// Returns the error for a Deployment whose files cannot be used.
    public OperatorException invalid(String reason, Remedy remedy) {
        return ErrorCode.CONFIG_INVALID.error(problem(reason), remedy);
    }

    private String problem(String reason) {
        return "cannot use Deployment %s/%s: %s".formatted(namespace, name, Text.printable(reason));
    }
}
