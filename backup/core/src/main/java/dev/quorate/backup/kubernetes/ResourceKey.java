package dev.quorate.backup.kubernetes;

import com.google.common.base.CharMatcher;

import dev.quorate.Text;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The parts of the etcd key of a Kubernetes object.
///
/// @param group empty for most built-in kinds, whose keys omit the group; the value always has it
/// @param resource the plural name in the API, such as `services`
/// @param namespace empty for a cluster-scoped object
public record ResourceKey(String group, String resource, String namespace, String name) {
    /// The default prefix of kube-apiserver, and the two that OpenShift uses.
    private static final List<String> PREFIXES =
            List.of("/registry/", "/kubernetes.io/", "/openshift.io/");

    private static final CharMatcher SLASH = CharMatcher.is('/');

    /// One more than the key of any object has.
    private static final int PARTS_MAX = 6;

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
        for (String start : prefix.isEmpty() ? PREFIXES : List.of(withSlashes(prefix))) {
            if (text.startsWith(start)) {
                return parse(Arrays.asList(text.substring(start.length()).split("/", PARTS_MAX)));
            }
        }
        return Optional.empty();
    }

    private static String withSlashes(String prefix) {
        return "/"
                + SLASH.trimAndCollapseFrom(prefix, '/')
                + (SLASH.matchesAllOf(prefix) ? "" : "/");
    }

    /// Parses `[GROUP/]RESOURCE/[NAMESPACE/]NAME`. A scan calls this for every key.
    private static Optional<ResourceKey> parse(List<String> parts) {
        int next = 0;
        String group = isGroup(parts.getFirst()) ? parts.get(next++) : "";
        if (parts.size() - next < 2 || parts.contains("")) {
            return Optional.empty();
        }
        String resource = parts.get(next++);
        if (resource.equals("services")
                && parts.size() - next > 1
                && RESOURCES.containsKey("services/" + parts.get(next))) {
            resource = "services/" + parts.get(next++);
        }
        if (resource.contains(".") || parts.size() - next > 2) {
            return Optional.empty();
        }
        String namespace = parts.size() - next == 2 ? parts.get(next) : "";
        if (!group.isEmpty()) {
            return Optional.of(new ResourceKey(group, resource, namespace, parts.getLast()));
        }
        if (INTERNAL.contains(resource)) {
            return Optional.empty();
        }
        String served = RESOURCES.getOrDefault(resource, resource);
        return Optional.of(new ResourceKey("", served, namespace, parts.getLast()));
    }

    /// The group of a custom resource always contains a dot, and a resource never does.
    private static boolean isGroup(String part) {
        int dot = part.indexOf('.');
        return dot > 0 && dot < part.length() - 1;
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
