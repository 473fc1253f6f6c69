package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.certs.Tls;
import dev.quorate.io.UserText;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;

/// The server and the credentials of one context of a kubeconfig.
///
/// @param cluster the name of the cluster in the kubeconfig
/// @param contexts the number of contexts in all of its files
/// @param source reads the credentials again, after a bearer token has expired
public record Kubeconfig(
        String cluster,
        String server,
        SSLContext tls,
        Optional<String> token,
        int contexts,
        Source source) {
    private static final Path SERVICE_ACCOUNT =
            Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

    /// Reads a configuration.
    public interface Source {
        Kubeconfig read() throws IOException, InterruptedException;
    }

    /// Returns the files that kubectl would merge. If none exists, returns the first for the error
    /// to name, or nothing in a pod without `KUBECONFIG`.
    ///
    /// @param variables the environment
    public static List<Path> locate(Map<String, String> variables) {
        List<Path> listed =
                Stream.of(variables.getOrDefault("KUBECONFIG", "").split(":"))
                        .filter(name -> !name.isEmpty())
                        .map(Path::of)
                        .distinct()
                        .toList();
        if (!listed.isEmpty()) {
            // To skip a file that is only inaccessible could select another cluster.
            List<Path> present = listed.stream().filter(file -> !Files.notExists(file)).toList();
            return present.isEmpty() ? List.of(listed.getFirst()) : present;
        }
        var usual = Path.of(variables.getOrDefault("HOME", ""), ".kube", "config");
        if (variables.containsKey("KUBERNETES_SERVICE_HOST")
                && !Files.exists(usual, LinkOption.NOFOLLOW_LINKS)) {
            return List.of();
        }
        return List.of(usual);
    }

    /// Reads the given file, or else those from [#locate], or else the pod's service account.
    ///
    /// @param rights the chart's value that gives the pod a service account for this purpose
    public static Kubeconfig find(Selection wanted, Map<String, String> variables, String rights)
            throws IOException, InterruptedException {
        List<Path> files = wanted.file().map(List::of).orElseGet(() -> locate(variables));
        if (!files.isEmpty() && Files.notExists(files.getFirst())) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use the Kubernetes API: the kubeconfig %s does not exist"
                            .formatted(files.getFirst()),
                    Remedy.check(
                            wanted.file().isPresent()
                                    ? "correct the path, then run the same command again"
                                    : "set KUBECONFIG, on a kubeadm node to"
                                            + " /etc/kubernetes/admin.conf, then run the same"
                                            + " command again"));
        }
        if (!files.isEmpty()) {
            return wanted.context().isPresent()
                    ? KubeconfigReader.read(files, wanted.context().get())
                    : KubeconfigReader.read(files);
        }
        if (wanted.context().isPresent()) {
            throw ErrorCode.CONFIG_INVALID.error(
                    Text.printable(
                            "cannot use the Kubernetes context \"%s\": this pod has no kubeconfig"
                                    .formatted(wanted.context().get())),
                    Remedy.check(
                            "set KUBECONFIG, or name no context to use the pod's service account,"
                                    + " then run the same command again"));
        }
        var token = SERVICE_ACCOUNT.resolve("token");
        if (!Files.exists(token)) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use the Kubernetes API: this pod has no service account token and no"
                            + " kubeconfig",
                    Remedy.check(
                            "upgrade the Helm release with --reuse-values --set %s=true, then run the same command again"
                                    .formatted(rights)));
        }
        var host = variables.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        var ca = SERVICE_ACCOUNT.resolve("ca.crt");
        return new Kubeconfig(
                "in-cluster",
                "https://%s:%s"
                        .formatted(
                                host.contains(":") ? "[" + host + "]" : host,
                                variables.getOrDefault("KUBERNETES_SERVICE_PORT", "443")),
                Tls.context(
                        ca,
                        Optional.of(KubeconfigReader.pem(UserText.bytes(ca))),
                        Optional.empty()),
                Optional.of(UserText.read(token).strip()),
                1,
                () -> find(wanted, variables, rights));
    }

    /// The file and the context that the operator has named. The defaults are those of kubectl.
    public record Selection(Optional<Path> file, Optional<String> context) {}

    @Override
    public String toString() {
        return "Kubeconfig[%s, credentials redacted]".formatted(server);
    }

    /// Returns whether this process runs in a pod that has a service account token.
    public static boolean hasServiceAccount() {
        return Files.exists(SERVICE_ACCOUNT.resolve("token"));
    }
}
