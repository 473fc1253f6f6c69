package dev.quorate.manager.spec;

import dev.quorate.ShellText;

import java.nio.file.Path;
import java.util.Optional;

/// Names the StatefulSet that runs an adopted cluster.
///
/// @param image a Quorate image that the nodes can pull; it runs on etcd's volumes in a restore
/// @param dataDir etcd's data directory, if a script or a configuration file hides it
/// @param walDir etcd's separate log directory, if it is hidden in the same way
/// @param clusterToken etcd's `--initial-cluster-token`, if it is hidden in the same way
/// @param kubeconfig empty for the file that kubectl would use, or the pod's service account
public record StatefulSetSpec(
        String namespace,
        String name,
        Optional<String> image,
        Optional<Path> dataDir,
        Optional<Path> walDir,
        Optional<String> clusterToken,
        Optional<Path> kubeconfig,
        Optional<String> context) {
    /// Returns a copy that uses a context in the default kubeconfig.
    public StatefulSetSpec inContext(Optional<String> wanted) {
        return new StatefulSetSpec(
                namespace, name, image, dataDir, walDir, clusterToken, Optional.empty(), wanted);
    }

    /// Returns `NAMESPACE/NAME`.
    public String label() {
        return namespace + "/" + name;
    }

    /// Returns the start of a kubectl command for the StatefulSet's namespace.
    public String kubectl() {
        return "kubectl%s%s -n %s"
                .formatted(
                        kubeconfig()
                                .map(file -> " --kubeconfig " + ShellText.quoted(file.toString()))
                                .orElse(""),
                        context().map(name -> " --context " + ShellText.quoted(name)).orElse(""),
                        namespace());
    }
}
