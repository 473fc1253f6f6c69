package dev.quorate.restore.kubeadm;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.certs.Tls;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.ssh.KubeadmNode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// The nodes of a kubeadm cluster with stacked etcd, as their manifests describe them. Reading them
/// does not need etcd.
public record ControlPlane(List<Node> nodes) {
    private static final List<String> COMPONENTS =
            List.of("kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd");

    /// A control plane node and its etcd member.
    public record Node(KubeadmNode shell, EtcdManifest etcd) {
        public String name() {
            return shell.host().name();
        }

        private boolean hasAddress(String address) {
            return shell.host().address().equals(address)
                    || etcd.peerUrl().contains("//" + address + ":");
        }
    }

    Node node(String name) {
        return nodes.stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
    }

    /// Reads the manifests of every node in the spec.
    ///
    /// @throws OperatorException if this is not a kubeadm cluster with hosts, a node is
    ///   unreachable, or a manifest is missing, unusable or duplicated
    public static ControlPlane read(Cluster cluster, Path stateRoot)
            throws IOException, InterruptedException {
        var external = cluster.spec().external().orElseThrow();
        if (external.installation() != Installation.KUBEADM) {
            cluster.requireManaged();
        }
        if (external.hosts().isEmpty()) {
            throw incomplete(cluster, "the spec lists no hosts");
        }
        var nodes = new ArrayList<Node>();
        for (var host : external.hosts()) {
            nodes.add(read(cluster, stateRoot, host));
        }
        return new ControlPlane(List.copyOf(nodes));
    }

    /// Reads one node.
    static Node read(Cluster cluster, Path stateRoot, HostSpec host)
            throws IOException, InterruptedException {
        var shell = new KubeadmNode(host, stateRoot, cluster.name());
        var etcd = check(host, shell.manifests());
        if (!hasAny(shell.read(etcd.caFile()), cluster.spec().external().orElseThrow().caFile())) {
            throw incomplete(
                    cluster,
                    "node %s belongs to another cluster: its etcd CA %s is not the CA in the spec"
                            .formatted(host.name(), etcd.caFile()));
        }
        return new Node(shell, etcd);
    }

    /// The CA identifies a cluster. Its addresses, member names and etcd IDs do not, because two
    /// clusters in separate networks can have the same ones.
    private static boolean hasAny(String pem, Optional<Path> caFile) throws IOException {
        var theirs = pem.replaceAll("\\s", "");
        try {
            for (var ca :
                    caFile.isEmpty()
                            ? List.<X509Certificate>of()
                            : Tls.certificates(caFile.get())) {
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
        for (var component : COMPONENTS) {
            var running = "%s/%s.yaml".formatted(KubeadmNode.MANIFESTS, component);
            var stopped = "%s/%s.yaml".formatted(KubeadmNode.STOPPED, component);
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
                            on(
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
                "cannot restore in place: %s on node %s %s".formatted(path, host.name(), reason),
                on(host, "ls -lA " + KubeadmNode.MANIFESTS));
    }

    /// Returns a command for the operator to run as root on a node.
    public static String on(HostSpec host, String command) {
        return "sudo %s  # on node %s".formatted(command, host.name());
    }

    /// Requires that the nodes are the members of the cluster: an omitted voter would keep its old
    /// data, and any other node may belong to another cluster.
    ///
    /// A first node that lost its data bootstraps a cluster of its own, with the same cluster ID.
    /// The other members then vanish from the member list, but still have their data.
    ///
    /// @param formerAreOff whether the operator has confirmed that vanished members cannot return
    public void requireMembers(Cluster cluster, ClusterView view, boolean formerAreOff)
            throws IOException, InterruptedException {
        for (var former : cluster.knownMembers().former()) {
            var address = URI.create(former.endpoint()).getHost();
            if (!formerAreOff && nodes.stream().noneMatch(node -> node.hasAddress(address))) {
                var refusal =
                        incomplete(
                                cluster,
                                "no host in the spec runs the member at %s, which vanished from the member list and may still have its data"
                                        .formatted(former.endpoint()));
                throw refusal.withRemedy(
                        refusal.remedy()
                                + "\n"
                                + "if that node is lost, check that it is powered off or cut off"
                                + " from the clients, then run:\n"
                                + "run the same command with --override unreachable-hosts --reason"
                                + " REASON");
            }
        }
        var members =
                view.membership().filter(Membership::confirmed).isPresent()
                        ? view.members().stream()
                                .map(MemberView::member)
                                .map(at ->
                                        new Member(
                                                at.id().toString(),
                                                at.name(),
                                                at.peerUrls(),
                                                at.learner()))
                                .toList()
                        : cluster.knownMembers().members().stream().map(Member::new).toList();
        var ids = new HashMap<Node, String>();
        for (var node : nodes) {
            node.shell()
                    .memberId(node.etcd().dataDir())
                    .ifPresent(id -> ids.put(node, id.toString()));
        }
        for (var member : members) {
            if (!member.learner() && nodes.stream().noneMatch(node -> member.runsOn(node, ids))) {
                throw incomplete(
                        cluster,
                        "no host in the spec runs member %s (%s)"
                                .formatted(member.name(), String.join(", ", member.peerUrls())));
            }
        }
        for (var node : nodes) {
            if (members.stream()
                    .noneMatch(member -> member.runsOn(node, ids) || member.wasJoinedBy(node))) {
                throw incomplete(
                        cluster,
                        "etcd on node %s (%s) is not a known member of the cluster"
                                .formatted(node.name(), node.etcd().peerUrl()));
            }
        }
        if (nodes.stream().map(node -> node.etcd().member()).distinct().count() < nodes.size()) {
            throw incomplete(cluster, "two hosts in the spec have the same etcd member name");
        }
    }

    private record Member(String id, String name, List<String> peerUrls, boolean learner) {
        Member(KnownMembers.Member known) {
            this(known.id(), known.name(), known.peerUrls(), false);
        }

        /// A restore without `--initial-advertise-peer-urls` leaves etcd's default peer URL in the
        /// member list. Only the name identifies such a member once its data is lost.
        ///
        /// @param ids the member ID in each node's data
        boolean runsOn(Node node, Map<Node, String> ids) {
            return id.equals(ids.get(node))
                    || peerUrls.contains(node.etcd().peerUrl())
                    || (peerUrls.equals(List.of("http://localhost:2380"))
                            && name.equals(node.etcd().member()));
        }

        boolean wasJoinedBy(Node node) {
            return peerUrls.stream()
                    .anyMatch(url -> node.etcd().initialCluster().contains(name + "=" + url));
        }
    }

    private static OperatorException incomplete(Cluster cluster, String reason) {
        return ErrorCode.CONTROL_PLANE_INVALID.error(
                "cannot restore cluster \"%s\" in place: %s"
                        .formatted(cluster.name(), Text.printable(reason)),
                "quorate cluster adopt %1$s --ssh USER@HOST,...  # adds hosts; while etcd is down, edit `hosts` in %2$s\nquorate dr runbook -c %1$s  # or restore by hand"
                        .formatted(cluster.name(), cluster.state().specFile()));
    }

    public List<Placement> placements() {
        return nodes.stream()
                .map(node -> new Placement(node.name(), node.etcd().member()))
                .toList();
    }

    /// Returns the lowest version, whose data every member can read.
    public EtcdVersion version() {
        return nodes.stream()
                .map(node -> node.etcd().version())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /// Returns the value of `--initial-cluster`.
    public String initialCluster() {
        return nodes.stream()
                .map(node -> node.etcd().member() + "=" + node.etcd().peerUrl())
                .collect(Collectors.joining(","));
    }
}
