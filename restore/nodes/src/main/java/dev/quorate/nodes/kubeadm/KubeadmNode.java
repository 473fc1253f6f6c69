package dev.quorate.nodes.kubeadm;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.certs.Tls;
import dev.quorate.http.HttpRoute;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.net.Urls;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.EtcdNode;

import java.io.IOException;
import java.lang.reflect.Member;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A node on which the kubelet runs etcd as a static pod, with or without a control plane.
///
/// @param empty whether the node lacks its files, so that the manifest is the saved one
public record KubeadmNode(AdoptedNode shell, EtcdManifest manifest, boolean runsApi, boolean empty)
        implements EtcdNode {
    /// The directory from which the kubelet runs static pods.
    public static final String MANIFESTS = "/etc/kubernetes/manifests";

    /// The directory that has the manifests while their pods are stopped.
    public static final String STOPPED = MANIFESTS + "/.quorate-stopped";

    /// Prints the command with which a control plane node joins.
    public static final String PRINT_JOIN_COMMAND =
            "sh -c 'kubeadm token create --print-join-command --certificate-key $(kubeadm init"
                    + " phase upload-certs --upload-certs | tail -n 1)'";

    private static final String RUNNING_ETCD = MANIFESTS + "/etcd.yaml";
    static final String KUBELET_CONFIG = "/etc/kubernetes/kubelet.conf";
    static final String STOPPED_ETCD = STOPPED + "/etcd.yaml";

    static final List<String> COMPONENTS =
            List.of("kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd");

    /// Reads the manifests of a node, or its saved ones if it is empty.
    ///
    /// @throws OperatorException if the node is unreachable or belongs to another cluster, or a
    ///   manifest is missing, unusable or duplicated
    public static KubeadmNode read(AdoptedCluster cluster, HostSpec host, SavedFiles backups)
            throws IOException, InterruptedException {
        AdoptedNode shell = cluster.node(host);
        return ofManifests(shell, cluster.spec().access(), manifestsOn(shell), backups);
    }

    /// Reads a node in order to change only its member. If the owner has written etcd's manifest
    /// again while it was stopped, that one counts.
    public static KubeadmNode readMember(AdoptedNode shell, AdoptedAccess access)
            throws IOException, InterruptedException {
        HostSpec host = shell.host();
        Map<String, String> files = manifestsOn(shell);
        if (files.containsKey(RUNNING_ETCD)) {
            files.remove(STOPPED_ETCD);
        } else if (!files.containsKey(STOPPED_ETCD)) {
            Remedy putBack =
                    AdoptedNode.on(host, "install -D -m 600 FILE " + STOPPED_ETCD)
                            .comment(
                                    "on node %s, if you have moved it to FILE; move the other manifests back too"
                                            .formatted(host.name()));
            Remedy join =
                    Remedy.shell("sudo " + PRINT_JOIN_COMMAND)
                            .comment(
                                    "on a healthy node, if this one is new or was reset; first"
                                            + " remove its old member");
            throw ErrorCode.NODE_EMPTY.error(
                    "node %s has no %s".formatted(host.name(), RUNNING_ETCD), putBack.or(join));
        }
        return ofManifests(shell, access, files, SavedFiles.NONE);
    }

    /// Finds the saved files of a node that is empty.
    public interface SavedFiles {
        SavedFiles NONE = _ -> Optional.empty();

        Optional<NodeFiles> of(HostSpec host) throws IOException, InterruptedException;
    }

    private static Map<String, String> manifestsOn(AdoptedNode shell)
            throws IOException, InterruptedException {
        var files = new TreeMap<String, String>();
        for (var line :
                shell.call("inspect the control plane", "list_manifests").lines().toList()) {
            var fields = line.split(" ", -1);
            files.put(
                    AdoptedNode.decoded(fields[0]),
                    fields.length > 1 ? AdoptedNode.decoded(fields[1]) : "");
        }
        return files;
    }

    private static KubeadmNode ofManifests(
            AdoptedNode shell, AdoptedAccess access, Map<String, String> files, SavedFiles backups)
            throws IOException, InterruptedException {
        HostSpec host = shell.host();
        var empty =
                !files.containsKey(STOPPED_ETCD)
                        && files.keySet().stream().allMatch(path -> whenStopped(path).equals(path));
        var saved = empty ? backups.of(host) : Optional.<NodeFiles>empty();
        if (empty && saved.isEmpty()) {
            throw ErrorCode.NODE_EMPTY.error(
                    "node %s has no control plane manifests in %s, and none were saved"
                            .formatted(host.name(), MANIFESTS),
                    Remedy.check(
                            "put the files of %s back, if you have a copy".formatted(host.name())));
        }
        saved.ifPresent(found -> files.putAll(manifests(found)));
        var etcd = check(host, files);
        var ca =
                saved.isPresent()
                        ? saved.get().text(etcd.caFile()).orElse("")
                        : shell.read(etcd.caFile());
        requireCa(shell, access, etcd, ca);
        return new KubeadmNode(
                shell.with(new AdoptedNode.Layout(etcd.dataDir(), "", "")),
                etcd,
                hasApi(files),
                empty);
    }

    static void requireCa(AdoptedNode shell, AdoptedAccess access, EtcdManifest etcd, String pem)
            throws IOException {
        if (access.caFile().isEmpty() || !hasAny(pem, access.caFile().get())) {
            throw ErrorCode.CONTROL_PLANE_INVALID.error(
                    Text.printable(
                            "node %s belongs to another cluster: its etcd CA %s is not the CA in the spec"
                                    .formatted(shell.host().name(), etcd.caFile())),
                    Subcommand.CLUSTER_APPLY
                            .on(shell.manager().cluster())
                            .with("-f", "FILE")
                            .comment("after correcting the hosts in FILE")
                            .or(
                                    Subcommand.DR_RUNBOOK
                                            .on(shell.manager().cluster())
                                            .comment("shows the manual procedure")));
        }
    }

    /// Returns the path of a running component's manifest.
    static String manifestPath(String component) {
        return "%s/%s.yaml".formatted(MANIFESTS, component);
    }

    /// Returns a running component's manifest among a node's files.
    static Optional<StaticPod> pod(NodeFiles files, String component) {
        return files.text(manifestPath(component)).flatMap(StaticPod::parse);
    }

    /// Returns where a file is while the control plane is stopped.
    static String whenStopped(String path) {
        return COMPONENTS.stream().anyMatch(name -> path.equals(manifestPath(name)))
                ? path.replace(MANIFESTS, STOPPED)
                : path;
    }

    /// Returns the text of the running and the stopped manifests, by path.
    static Map<String, String> manifests(NodeFiles files) {
        return files.files().stream()
                .filter(path -> path.startsWith(MANIFESTS + "/"))
                .collect(Collectors.toMap(path -> path, path -> files.text(path).orElseThrow()));
    }

    /// Returns the first value of a setting in a kubeconfig that kubeadm wrote.
    static Optional<String> setting(String kubeconfig, String name) {
        return Pattern.compile("(?m)^ +" + name + ": (\\S+)$")
                .matcher(kubeconfig)
                .results()
                .map(found -> found.group(1))
                .findFirst();
    }

    static Optional<String> embedded(String kubeconfig, String name) {
        return setting(kubeconfig, name + "-data").map(AdoptedNode::decoded);
    }

    @Override
    public Object settings() {
        return List.of(shell, manifest, runsApi);
    }

    /// Returns whether the files declare a control plane component besides etcd. The nodes of
    /// kubeadm's external etcd have none of the other components.
    private static boolean hasApi(Map<String, String> files) {
        return COMPONENTS.stream()
                .filter(component -> !component.equals("etcd"))
                .anyMatch(component ->
                        files.values().stream().anyMatch(text -> declares(text, component)));
    }

    /// Returns whether the PEM text contains any certificate of the CA file. The CA identifies a
    /// cluster. Its addresses, member names and etcd IDs do not, because two clusters in separate
    /// networks can have the same ones.
    private static boolean hasAny(String pem, Path caFile) throws IOException {
        var theirs = pem.replaceAll("\\s", "");
        try {
            for (var ca : Tls.certificates(caFile)) {
                if (theirs.contains(Base64.getEncoder().encodeToString(ca.getEncoded()))) {
                    return true;
                }
            }
            return false;
        } catch (CertificateEncodingException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /// Requires exactly one manifest for each component, and returns etcd's.
    ///
    /// @param files the content of each file, by path
    static EtcdManifest check(HostSpec host, Map<String, String> files) {
        var path = "";
        for (var component : hasApi(files) ? COMPONENTS : List.of("etcd")) {
            var running = manifestPath(component);
            var stopped = "%s/%s.yaml".formatted(STOPPED, component);
            path = files.containsKey(stopped) ? stopped : running;
            if (!declares(files.getOrDefault(path, ""), component)) {
                throw unusable(
                        host,
                        path,
                        files.containsKey(path)
                                ? "does not declare the pod kube-system/" + component
                                : "is missing");
            }
            for (var file : files.entrySet()) {
                if (!file.getKey().equals(path) && declares(file.getValue(), component)) {
                    throw ErrorCode.CONTROL_PLANE_INVALID.error(
                            "%s on node %s is a second manifest for %s, so the kubelet would keep that pod running"
                                    .formatted(
                                            Text.printable(file.getKey()), host.name(), component),
                            AdoptedNode.on(
                                    host,
                                    "mv --backup=numbered %s /etc/kubernetes/"
                                            .formatted(ShellText.quoted(file.getKey()))));
                }
            }
        }
        try {
            return EtcdManifest.parse(files.getOrDefault(path, ""));
        } catch (IllegalArgumentException invalid) {
            throw unusable(host, path, String.valueOf(invalid.getMessage()));
        }
    }

    private static boolean declares(String text, String component) {
        return StaticPod.parse(text).filter(pod -> pod.declares(component)).isPresent();
    }

    private static OperatorException unusable(HostSpec host, String path, String reason) {
        return ErrorCode.CONTROL_PLANE_INVALID.error(
                "Quorate cannot change the control plane: %s on node %s %s"
                        .formatted(path, host.name(), reason),
                AdoptedNode.on(host, "ls -lA " + MANIFESTS));
    }

    @Override
    public Member member() {
        return manifest.member();
    }

    @Override
    public String etcd() {
        return member().peerUrl();
    }

    @Override
    public List<String> clientUrls() {
        return pod().flag("advertise-client-urls")
                .map(urls -> List.of(urls.split(",")))
                .orElse(List.of());
    }

    @Override
    public Optional<String> peerCertificate() {
        return pod().flagPaths("peer-cert-file").stream().findFirst();
    }

    /// Returns the TLS files that etcd needs on the node, or none if the node is empty. An empty
    /// node gets its files from the escrow.
    @Override
    public List<String> tlsFiles() {
        return empty ? List.of() : pod().flagPaths("(%s)".formatted(String.join("|", TLS_FLAGS)));
    }

    private StaticPod pod() {
        return StaticPod.parse(manifest.text()).orElseThrow();
    }

    @Override
    public void stopApi() throws IOException, InterruptedException {
        shell.call("stop the API server", "stop_api");
    }

    @Override
    public void startEtcd(String initialCluster) throws IOException, InterruptedException {
        shell.call("start etcd", "start_etcd", manifest.joining(initialCluster));
    }

    @Override
    public Optional<Problem> startApi(Deadline deadline) throws IOException, InterruptedException {
        shell.call("start the API server", "start_api");
        while (runsApi) {
            var why = shell.call("probe the API server", "readiness");
            why = why.equals("no kubectl") ? probeFromHere() : why;
            if (why.isEmpty() || deadline.expired()) {
                return Optional.of(why).filter(text -> !text.isEmpty()).map(Problem::new);
            }
            Deadline.pause(AdoptedSteps.POLL_INTERVAL);
        }
        return Optional.empty();
    }

    /// Returns why `/readyz` fails for this machine, or an empty string.
    private String probeFromHere() throws IOException, InterruptedException {
        var file = Path.of("/etc/kubernetes/scheduler.conf");
        var text = shell.read(file.toString());
        var client =
                embedded(text, "client-certificate")
                        .map(pem -> pem + embedded(text, "client-key").orElse(""));
        var tls = Tls.context(file, embedded(text, "certificate-authority"), client);
        var server = setting(text, "server").orElse("");
        if (server.isEmpty()) {
            return "the node has no kubectl, and Quorate finds no server in " + file;
        }
        if (!Urls.isStandard(Urls.host(URI.create(server)))) {
            return "the node has no kubectl, and Quorate cannot use the host name in " + server;
        }
        var request =
                HttpRequest.newBuilder(URI.create(server + "/readyz"))
                        .timeout(AdoptedSteps.PROBE_TIMEOUT);
        try (var http = HttpRoute.directClient(tls)) {
            int status =
                    http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
            return status == 200 ? "" : "/readyz returns HTTP status " + status;
        } catch (IOException failed) {
            return "the node has no kubectl, and this machine cannot reach %s: %s"
                    .formatted(server, ErrorText.of(failed));
        }
    }

    @Override
    public Remedy logCommand(String component) {
        return AdoptedNode.on(
                shell.host(),
                "sh -c 'tail -n 50 /var/log/pods/kube-system_%1$s-*/%1$s/*.log'"
                        .formatted(component));
    }
}
