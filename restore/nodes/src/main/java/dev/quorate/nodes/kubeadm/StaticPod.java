package dev.quorate.nodes.kubeadm;

import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.YamlInput;
import dev.quorate.restore.adopted.ServerSettings;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// A parsed static pod manifest.
record StaticPod(Map<?, ?> fields) {
    /// Returns empty unless the text declares a pod. Like the kubelet, reads only the first
    /// document.
    static Optional<StaticPod> parse(String text) {
        try {
            return YamlInput.firstDocument(text) instanceof Map<?, ?> fields
                            && "Pod".equals(fields.get("kind"))
                    ? Optional.of(new StaticPod(fields))
                    : Optional.empty();
        } catch (InvalidYamlException _) {
            return Optional.empty();
        }
    }

    /// Returns whether this is the pod of a control plane component.
    boolean declares(String component) {
        var metadata = fields.get("metadata");
        return component.equals(get(metadata, "name"))
                && "kube-system".equals(get(metadata, "namespace"));
    }

    String image() {
        return String.valueOf(get(container(), "image"));
    }

    /// Returns the value of the last `--name=value` in the container's command and arguments.
    Optional<String> flag(String name) {
        var prefix = "--" + name + "=";
        return words().stream()
                .filter(word -> word.startsWith(prefix))
                .reduce((_, last) -> last)
                .map(word -> word.substring(prefix.length()));
    }

    /// Returns the directory on the node that is mounted at exactly this path.
    Optional<String> hostPath(String mountPath) {
        return list(container(), "volumeMounts").stream()
                .filter(mount ->
                        mountPath.equals(get(mount, "mountPath")) && get(mount, "subPath") == null)
                .flatMap(mount ->
                        list(fields.get("spec"), "volumes").stream()
                                .filter(volume ->
                                        String.valueOf(get(mount, "name"))
                                                .equals(get(volume, "name"))))
                .map(volume -> String.valueOf(get(get(volume, "hostPath"), "path")))
                .filter(path -> path.matches("/.+"))
                .findFirst();
    }

    /// Returns the container's flags as `name=value`, in their order.
    List<String> flags() {
        List<String> words = words();
        var flags = new ArrayList<String>();
        for (int i = 0; i < words.size(); i++) {
            if (!words.get(i).startsWith("--")) {
                continue;
            }
            String flag = words.get(i).substring(2);
            if (flag.contains("=")) {
                flags.add(flag);
            } else if (i + 1 < words.size() && !ServerSettings.isFlag(words.get(i + 1))) {
                flags.add(flag + "=" + words.get(i + 1));
            } else {
                flags.add(flag + "=true");
            }
        }
        return flags;
    }

    private List<String> words() {
        return Stream.of("command", "args")
                .flatMap(key -> list(container(), key).stream())
                .map(String::valueOf)
                .toList();
    }

    /// Returns the paths on the node that the flags with matching names refer to.
    List<String> flagPaths(String names) {
        return flagValues(names).flatMap(path -> onNode(path).stream()).toList();
    }

    /// Returns the mount paths in the container that cover the files of the flags with matching
    /// names.
    List<String> flagMounts(String names) {
        return flagValues(names)
                .flatMap(path -> mountOf(Path.of(path)).stream())
                .map(Path::toString)
                .distinct()
                .toList();
    }

    private Stream<String> flagValues(String names) {
        return flags().stream()
                .map(flag -> flag.split("=", 2))
                .filter(flag -> flag[0].matches(names))
                .flatMap(flag -> Stream.of(flag[1].split("[,:]")));
    }

    /// Returns the mounted paths that may be configuration, or directories that must exist.
    List<String> mountedPaths() {
        return list(fields.get("spec"), "volumes").stream()
                .map(volume -> get(volume, "hostPath"))
                .filter(at ->
                        String.valueOf(get(at, "type")).startsWith("Directory")
                                || String.valueOf(get(at, "path")).matches("/etc/.+/.+"))
                .map(at -> Path.of(String.valueOf(get(at, "path"))).normalize().toString())
                .toList();
    }

    /// Returns where a path in the container is on the node, if a hostPath mount covers it.
    Optional<String> onNode(String path) {
        var inner = Path.of(path);
        return mountOf(inner)
                .map(mount ->
                        Path.of(source(mount).orElseThrow())
                                .resolve(mount.relativize(inner))
                                .normalize()
                                .toString());
    }

    /// Returns the innermost hostPath mount that covers a path in the container.
    private Optional<Path> mountOf(Path inner) {
        for (var mount = inner; mount != null; mount = mount.getParent()) {
            if (source(mount).isPresent()) {
                return Optional.of(mount);
            }
        }
        return Optional.empty();
    }

    private Optional<String> source(Path mount) {
        return hostPath(mount.toString()).or(() -> hostPath(mount + "/"));
    }

    private @Nullable Object container() {
        var containers = list(fields.get("spec"), "containers");
        return containers.isEmpty() ? null : containers.getFirst();
    }

    private static @Nullable Object get(@Nullable Object mapping, String key) {
        return mapping instanceof Map<?, ?> map ? map.get(key) : null;
    }

    private static List<?> list(@Nullable Object mapping, String key) {
        return get(mapping, key) instanceof List<?> list ? list : List.of();
    }
}
