package dev.quorate.backup.kubernetes;

import dev.quorate.Text;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// The parts of the etcd key of a Kubernetes object.
///
/// @param group empty for most built-in kinds, whose keys omit the group; the value always has it
/// @param resource the plural name in the API, such as `services`
/// @param namespace empty for a cluster-scoped object
public record ResourceKey(String group, String resource, String namespace, String name) {
    /// The default prefix of kube-apiserver, and the two that OpenShift uses.
    private static final List<String> PREFIXES =
            List.of("/registry/", "/kubernetes.io/", "/openshift.io/");

    /// The group of a custom resource always contains a dot, and a resource never does.
    private static final Pattern KEY =
            Pattern.compile(
                    "(?:([^/.]+\\.[^/]+)/)?"
                            + "(services/specs|services/endpoints|[^/.]+)/(?:([^/]+)/)?([^/]+)");

    /// `SpecialDefaultResourcePrefixes` in Kubernetes' `pkg/kubeapiserver`.
    private static final Map<String, String> RESOURCES =
            Map.of(
                    "minions", "nodes",
                    "services/specs", "services",
                    "services/endpoints", "endpoints",
                    "controllers", "replicationcontrollers",
                    "ingress", "ingresses");

    /// The API server's own records, which the API does not serve.
    private static final Set<String> INTERNAL =
            Set.of("masterleases", "peerserverleases", "ranges");

    /// Parses an etcd key that has a usual prefix. Returns empty if the key is not an object's.
    public static Optional<ResourceKey> parse(byte[] key) {
        return parse(key, "");
    }

    /// @param prefix the `--etcd-prefix` of kube-apiserver, or empty for the usual prefixes
    static Optional<ResourceKey> parse(byte[] key, String prefix) {
        var text = new String(key, StandardCharsets.UTF_8);
        var prefixes =
                prefix.isEmpty() ? PREFIXES : List.of(("/" + prefix + "/").replaceAll("/+", "/"));
        var start = prefixes.stream().filter(text::startsWith).findFirst();
        var parts = KEY.matcher(start.map(found -> text.substring(found.length())).orElse(""));
        if (!parts.matches()) {
            return Optional.empty();
        }
        var resource = parts.group(2);
        var namespace = parts.group(3) == null ? "" : parts.group(3);
        if (parts.group(1) != null) {
            return Optional.of(
                    new ResourceKey(parts.group(1), resource, namespace, parts.group(4)));
        }
        return INTERNAL.contains(resource)
                ? Optional.empty()
                : Optional.of(
                        new ResourceKey(
                                "",
                                RESOURCES.getOrDefault(resource, resource),
                                namespace,
                                parts.group(4)));
    }

    /// Returns `RESOURCE` or `RESOURCE.GROUP`, as kubectl accepts it.
    public String qualifiedResource() {
        return group.isEmpty() ? resource : resource + "." + group;
    }

    /// Returns the object's name for messages, such as `secrets/db in namespace shop`.
    public String text() {
        return Text.printable(
                qualifiedResource()
                        + "/"
                        + name
                        + (namespace.isEmpty() ? "" : " in namespace " + namespace));
    }
}
