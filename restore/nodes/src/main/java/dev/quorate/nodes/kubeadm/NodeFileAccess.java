package dev.quorate.nodes.kubeadm;

import static dev.quorate.nodes.kubeadm.KubeadmNode.MANIFESTS;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.RancherServer;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads and writes the files that a kubeadm node needs besides etcd's data. It also reads those of
/// a k3s or RKE2 server.
public record NodeFileAccess(AdoptedNode shell) {
    /// A setting or a flag that names another file, as in an admission configuration or a drop-in.
    private static final Pattern REFERENCE =
            Pattern.compile(
                    "(?:\\bpath|[fF]ile|config|certificate|client-key|authority)\"?\\s*[:=]\\s*[\"']?-?(/[\\w./@-]+|[\\w./-]+\\.\\w+)");

    /// A setting of k3s or RKE2 that names an input file, such as `token-file`.
    private static final Pattern SERVER_REFERENCE =
            Pattern.compile(
                    "(?:(?<!log-)file|_FILE|config|conf|registry)[\\s:=\\\\'\"]+(/(?!(?:var/)?(?:run|proc|sys|dev)/)[\\w./@-]+)");

    /// Returns the files to save.
    ///
    /// @throws OperatorException if they could not rebuild a node of this cluster
    public NodeFiles collect(AdoptedSpec spec) throws IOException, InterruptedException {
        Optional<RancherServer> server = spec.access().rancher();
        if (server.isPresent()) {
            return collectServer(server.get());
        }
        var files = read();
        var manifests = KubeadmNode.manifests(files);
        if (!manifests.containsKey(MANIFESTS + "/etcd.yaml")
                || manifests.keySet().stream().anyMatch(at -> at.startsWith(KubeadmNode.STOPPED))) {
            throw incomplete("it is empty, or a restore has stopped its control plane");
        }
        var etcd = KubeadmNode.check(shell.host(), manifests);
        KubeadmNode.requireCa(shell, spec.access(), etcd, files.text(etcd.caFile()).orElse(""));
        var required = new ArrayList<String>();
        // The kubelet of an external etcd runs without an API server.
        if (manifests.containsKey(MANIFESTS + "/kube-apiserver.yaml")) {
            required.add(KubeadmNode.KUBELET_CONFIG);
        }
        pods(files).forEach(pod -> required.addAll(pod.flagPaths(".*(file|config)")));
        for (var path : required) {
            if (files.text(path).isEmpty()) {
                throw incomplete(path + " is missing");
            }
        }
        return files;
    }

    /// Reads the files that a k3s or RKE2 server needs for a restore, and fails without the server
    /// token. The CA keys are in etcd, encrypted with the server token. A manager on the server
    /// needs the client certificate, and a drill needs the keys of Secrets.
    private NodeFiles collectServer(RancherServer server) throws IOException, InterruptedException {
        var call =
                new ArrayList<>(
                        List.of(
                                "pack_server_files",
                                server.unit() + ".service",
                                server.configFile().toString(),
                                "/etc/rancher/node/password",
                                "/etc/rancher/%s/registries.yaml".formatted(server.program())));
        for (String name :
                List.of(
                        "token",
                        "cred/encryption-config.json",
                        "tls/etcd/server-ca.crt",
                        "tls/etcd/client.crt",
                        "tls/etcd/client.key")) {
            call.add(server.directory().resolve(name).toString());
        }
        NodeFiles standard =
                unpack(shell.call("read the server's files", call.toArray(String[]::new)));
        String token = server.tokenFile().toString();
        if (standard.text(token).orElse("").isBlank()) {
            throw ErrorCode.CONTROL_PLANE_INVALID.error(
                    "the server token %s is missing".formatted(token),
                    AdoptedNode.on(shell.host(), "ls -l").with(token));
        }
        List<String> named =
                standard.entries().values().stream()
                        .flatMap(entry -> SERVER_REFERENCE.matcher(entry.text()).results())
                        .map(found -> Path.of(found.group(1)).normalize().toString())
                        .toList();
        var all = new TreeMap<>(standard.entries());
        if (!named.isEmpty()) {
            all.putAll(read(named).entries());
        }
        return new NodeFiles(all);
    }

    private OperatorException incomplete(String reason) {
        return ErrorCode.CONTROL_PLANE_INVALID.error(
                Text.printable(reason), AdoptedNode.on(shell.host(), "ls -lAR /etc/kubernetes"));
    }

    /// Reads kubeadm's and the kubelet's files, and those that they name.
    NodeFiles read() throws IOException, InterruptedException {
        var standard = unpack(shell.call("read the control plane files", "pack_standard_files"));
        var all = new TreeMap<>(standard.entries());
        // How each file's reader sees the paths in it.
        var named = new HashMap<String, Function<String, Stream<String>>>();
        for (var pod : pods(standard).toList()) {
            Stream.concat(pod.flagPaths(".*").stream(), pod.mountedPaths().stream())
                    .filter(path -> !pod.flagPaths(".*log-(path|file)").contains(path))
                    .forEach(path -> named.put(path, inner -> pod.onNode(inner).stream()));
        }
        all.keySet().stream()
                .filter(path -> path.contains("kubelet"))
                .forEach(path -> named.put(path, Stream::of));
        var asked = new HashSet<>(all.keySet());
        while (true) {
            for (var each : Map.copyOf(named).entrySet()) {
                var text = all.containsKey(each.getKey()) ? all.get(each.getKey()).text() : "";
                var file = Path.of(each.getKey());
                REFERENCE
                        .matcher(text)
                        .results()
                        .map(found -> found.group(1))
                        .flatMap(path ->
                                path.startsWith("/")
                                        ? each.getValue().apply(path)
                                        : Stream.of(path))
                        .map(path -> file.resolveSibling(path).normalize().toString())
                        .forEach(path -> named.putIfAbsent(path, each.getValue()));
            }
            var wanted =
                    named.keySet().stream()
                            .filter(path -> !path.matches("(/var)?/(run|proc|sys|dev)(/.*)?"))
                            .filter(asked::add)
                            .toList();
            if (wanted.isEmpty()) {
                return new NodeFiles(all);
            }
            all.putAll(read(wanted).entries());
        }
    }

    static Stream<StaticPod> pods(NodeFiles files) {
        return KubeadmNode.manifests(files).values().stream()
                .flatMap(text -> StaticPod.parse(text).stream());
    }

    /// Reads those of these files and directories that exist, and the directories above them.
    NodeFiles read(Collection<String> paths) throws IOException, InterruptedException {
        var call = Stream.concat(Stream.of("pack_files"), paths.stream()).toArray(String[]::new);
        return unpack(shell.call("read the control plane files", call));
    }

    private static NodeFiles unpack(String output) throws IOException {
        var entries = new TreeMap<String, NodeFiles.Entry>();
        for (var line : output.lines().toList()) {
            entries.putAll(NodeFiles.unpack(Base64.getDecoder().decode(line)).entries());
        }
        return new NodeFiles(entries);
    }

    /// Writes files, and copies those that exist to a quarantine directory first. etcd's manifest
    /// is last, so that a node that has it has all files.
    void write(NodeFiles files, String quarantine) throws IOException, InterruptedException {
        var order =
                files.entries().keySet().stream()
                        .sorted(Comparator.comparing(KubeadmNode.STOPPED_ETCD::equals));
        shell.send(
                "write the control plane files",
                Stream.concat(Stream.of("install_files", quarantine), order).toList(),
                files.pack());
    }
}
