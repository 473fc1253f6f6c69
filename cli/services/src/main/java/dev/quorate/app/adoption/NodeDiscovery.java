package dev.quorate.app.adoption;

import static dev.quorate.app.adoption.AdoptionErrors.badInput;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.EtcdDiscovery.Found;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs [EtcdDiscovery] on the nodes of a cluster, and combines the results with each other and
/// with the settings in force.
public final class NodeDiscovery {
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");

    private final Clusters clusters;
    private final String cluster;
    private final StoredClusterState state;
    private final boolean active;
    private final Optional<AdoptedAccess> adopted;
    private final List<Node> nodes = new ArrayList<>();

    /// @param ssh empty for this machine
    private record Node(Optional<SshTarget> ssh, MachineFiles files, Found found) {
        URI url() {
            return found.advertised().orElse(found.spec().endpoints().getFirst());
        }

        String label() {
            return ssh.map(SshTarget::host).orElse("this machine");
        }

        /// Returns the node's name, derived from its member's name. k3s and RKE2 append a random
        /// suffix, which changes whenever the member joins.
        private Optional<String> nodeName() {
            if (found.spec().rancher().isEmpty()) {
                return found.member();
            }
            return found.member().map(name -> name.replaceFirst("-[0-9a-f]{8}$", ""));
        }

        HostSpec host() {
            var address = Endpoint.of(url()).address().toLowerCase(Locale.ROOT);
            try {
                var _ = HostAddress.parse(address);
            } catch (IllegalArgumentException invalid) {
                throw badInput(
                        ErrorCode.DISCOVERY_FAILED,
                        "etcd on %s advertises an unusable client URL: %s"
                                .formatted(label(), invalid.getMessage()),
                        Remedy.check(
                                "correct --advertise-client-urls there, or adopt the cluster with"
                                        + " --endpoints only"));
            }
            var name =
                    Stream.concat(nodeName().stream(), Stream.of(address))
                            .map(text -> text.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-"))
                            .filter(DnsLabel::isValid)
                            .findFirst();
            return AdoptedAccess.host(name.orElse("node"), address, ssh);
        }
    }

    public NodeDiscovery(Clusters clusters, Baseline baseline) throws IOException {
        this(clusters, baseline.name(), baseline.active(), baseline.connection());
    }

    private NodeDiscovery(
            Clusters clusters, String cluster, boolean active, Optional<AdoptedAccess> adopted)
            throws IOException {
        this.clusters = clusters;
        this.cluster = cluster;
        this.active = active;
        this.state = clusters.managerState().clusterDirectory(cluster);
        this.adopted = adopted;
    }

    /// Reads the settings of etcd on the nodes.
    ///
    /// @param local whether this machine is a node
    /// @param remote the nodes to reach over SSH
    public void discover(boolean local, List<SshTarget> remote) throws IOException {
        // An earlier call may have failed halfway.
        nodes.clear();
        if (local) {
            var found = new EtcdDiscovery(Path.of("/")).discover();
            nodes.add(new Node(Optional.empty(), new MachineFiles.Local(), found));
        }
        var known = remote.stream().map(this::adoptedHost).flatMap(Optional::stream).toList();
        for (var target : remote) {
            // `host trust` selects hosts by these names, and records keys where the spec says.
            nodes.add(
                    known.size() == remote.size()
                            ? discover(
                                    target,
                                    adoptedHost(target).orElseThrow().name(),
                                    Subcommand.HOST_TRUST.on(cluster))
                            : discover(
                                    target,
                                    target.host(),
                                    Subcommand.HOST_TRUST.with("--ssh", SshTarget.list(remote))));
        }
    }

    /// Returns the settings for all nodes, or empty if there are none. The hosts and endpoints in
    /// force stay, unless their node has moved.
    public Optional<Found> found() throws IOException {
        if (nodes.isEmpty()) {
            return Optional.empty();
        }
        Node first = nodes.getFirst();
        AdoptedAccess spec = first.found().spec();
        if (nodes.size() == 1
                && first.ssh().isEmpty()
                && !spec.restorableOnHosts()
                && spec.rancher().isEmpty()) {
            return Optional.of(first.found());
        }
        return Optional.of(combined());
    }

    /// Like [#found], but as if no settings were in force.
    public Optional<Found> foundAlone() throws IOException {
        var alone = new NodeDiscovery(clusters, cluster, false, Optional.empty());
        alone.nodes.addAll(nodes);
        return alone.found();
    }

    private Optional<HostSpec> adoptedHost(SshTarget target) {
        return adopted.stream()
                .flatMap(spec -> spec.hosts().stream())
                .filter(host ->
                        host.ssh()
                                .filter(ssh ->
                                        ssh.host().equals(target.host())
                                                && (target.port().isEmpty()
                                                        || target.port().equals(ssh.port())))
                                .isPresent())
                .findFirst();
    }

    private Node discover(SshTarget given, String name, Remedy trust) {
        var target =
                Optional.of(adoptedHost(given).flatMap(HostSpec::ssh).map(given::or).orElse(given));
        var files =
                new SshFiles(
                        new SshConnection(
                                AdoptedAccess.host(name, given.host(), target),
                                clusters.sshRoot(),
                                trust));
        var found = new EtcdDiscovery(Path.of("/"), files, given.host()).discover();
        if (found.advertised().isEmpty()) {
            throw badInput(
                    ErrorCode.DISCOVERY_FAILED,
                    "%s advertises no client URL that other machines can reach"
                            .formatted(found.source()),
                    Subcommand.CLUSTER_ADOPT
                            .on(cluster)
                            .with("--discover", "--store", "ADDRESS")
                            .comment("run it on " + given.host()));
        }
        return new Node(target, files, found);
    }

    private Found combined() throws IOException {
        Node first = nodes.getFirst();
        AdoptedAccess own = first.found().spec();
        Optional<AdoptedAccess> kept = keptNodes();
        List<HostSpec> hosts = hosts(kept.map(AdoptedAccess::hosts).orElse(List.of()));
        var spec =
                new AdoptedAccess(
                                endpoints(
                                        kept.map(AdoptedAccess::endpoints).orElse(List.of()),
                                        kept.map(AdoptedAccess::hosts).orElse(List.of()),
                                        hosts),
                                caFile(first),
                                client(first),
                                Optional.empty(),
                                own.installation(),
                                hosts)
                        .completedBy(own)
                        .withLayout(
                                layout(kept.map(AdoptedAccess::layout).orElse(NodeLayout.UNKNOWN)));
        return new Found(
                spec,
                nodes.stream().map(node -> node.found().source()).collect(Collectors.joining("\n")),
                nodes.stream().flatMap(node -> node.found().notes().stream()).distinct().toList(),
                Optional.empty(),
                Optional.empty());
    }

    private Optional<Path> caFile(Node node) {
        Optional<Path> before = adopted.flatMap(AdoptedAccess::caFile).filter(Files::exists);
        return credential(node, node.found().spec().caFile(), before, state.copiedCaFile());
    }

    private Optional<ClientCertificate> client(Node node) {
        Optional<ClientCertificate> before =
                adopted.flatMap(AdoptedAccess::client)
                        .filter(files -> Files.exists(files.keyFile()));
        var copy = new ClientCertificate(state.copiedClientFile(), state.copiedClientFile());
        return credential(node, node.found().spec().client(), before, copy);
    }

    /// Chooses the file for one credential. A file on this machine is used where it is. That of
    /// another node is copied, unless the operator has supplied one. An existing copy is refreshed.
    private static <T> Optional<T> credential(
            Node node, Optional<T> found, Optional<T> before, T copy) {
        if (node.ssh().isEmpty() && !before.equals(Optional.of(copy))) {
            return found;
        }
        return before.or(() -> found.map(_ -> copy));
    }

    private List<URI> endpoints(List<URI> oldUrls, List<HostSpec> oldHosts, List<HostSpec> hosts) {
        var urls = new ArrayList<>(oldUrls);
        for (HostSpec old : oldHosts) {
            if (hosts.stream().noneMatch(host -> host.address().equals(old.address()))) {
                urls.removeIf(url -> Endpoint.of(url).address().equalsIgnoreCase(old.address()));
            }
        }
        Node first = nodes.getFirst();
        // The owner may have turned TLS on or off.
        urls.removeIf(url -> !url.getScheme().equals(first.url().getScheme()));
        // The spec may reach a recorded node at another URL than the advertised one.
        List<Node> added =
                nodes.stream().filter(node -> urls.isEmpty() || !isRecorded(node)).toList();
        if (added.equals(List.of(first)) && first.ssh().isEmpty()) {
            urls.addAll(first.found().spec().endpoints());
        } else {
            added.forEach(node -> urls.add(node.url()));
        }
        return urls.stream().distinct().toList();
    }

    private NodeLayout layout(NodeLayout before) {
        if (nodes.getFirst().found().spec().rancher().isPresent()) {
            return commonServerLayout();
        }
        NodeLayout layout = before;
        for (Node node : nodes) {
            layout =
                    layout.with(
                            node.found().member().orElse("default"), node.found().spec().layout());
        }
        return layout;
    }

    /// Returns the servers' layout, and fails if they differ. The escrow and the runbook of k3s and
    /// RKE2 use the same paths on every server.
    private NodeLayout commonServerLayout() {
        Node first = nodes.getFirst();
        RancherServer expected = first.found().spec().rancher().orElseThrow();
        for (Node node : nodes) {
            var server = new RancherServer(expected.installation(), node.found().spec().layout());
            if (!describe(server).equals(describe(expected))) {
                throw badInput(
                        ErrorCode.DISCOVERY_FAILED,
                        "the servers differ: %s has %s, but %s has %s"
                                .formatted(
                                        first.label(),
                                        describe(expected),
                                        node.label(),
                                        describe(server)),
                        Remedy.check(
                                "list only servers with the same unit and paths in --ssh; one is"
                                        + " enough for backups"));
            }
        }
        return expected.layout();
    }

    private static String describe(RancherServer server) {
        return "unit %s with %s and %s"
                .formatted(server.unit(), server.dataDir(), server.configFile());
    }

    private boolean isRecorded(Node node) {
        var found = node.host();
        return adopted.stream()
                .flatMap(spec -> spec.hosts().stream())
                .anyMatch(host ->
                        host.address().equals(found.address())
                                && host.ssh()
                                        .map(SshTarget::host)
                                        .equals(found.ssh().map(SshTarget::host)));
    }

    /// Returns the recorded host with what was discovered, and fails if its SSH host differs. A
    /// node of another cluster can advertise the same private address, so the address alone never
    /// redirects a recorded host to another machine.
    private HostSpec updated(HostSpec old, HostSpec found) {
        if (old.local() || found.local()) {
            return old;
        }
        SshTarget known = old.ssh().orElseThrow();
        var before = known.host();
        var after = found.ssh().orElseThrow().host();
        if (!before.equals(after)) {
            throw badInput(
                    ErrorCode.DISCOVERY_FAILED,
                    "%s advertises %s, which is the address of host %s (SSH: %s)"
                            .formatted(after, old.address(), old.name(), before),
                    Remedy.changeSpec(
                            cluster, "set the new SSH host, if both are the same machine"));
        }
        return AdoptedAccess.host(
                old.name(), old.address(), found.ssh().map(given -> given.or(known)));
    }

    /// Returns whether a node is a recorded host at another address. The connection check then
    /// shows whether it is still a member of the same cluster.
    private static boolean hasMoved(HostSpec old, HostSpec found) {
        boolean sameMachine =
                old.ssh()
                        .map(NodeDiscovery::destination)
                        .equals(found.ssh().map(NodeDiscovery::destination));
        return !old.address().equals(found.address())
                && (sameMachine || old.name().equals(found.name()));
    }

    /// Returns the SSH host with its port. Nodes behind one gateway differ only in the port.
    private static String destination(SshTarget target) {
        return Text.hostPort(target.host(), target.port().orElse(22));
    }

    /// Returns a recorded host at the address that its node now has. It keeps the SSH settings that
    /// were not given.
    private HostSpec afterMove(HostSpec old, List<HostSpec> before) {
        List<HostSpec> found = nodes.stream().map(Node::host).toList();
        if (found.stream().anyMatch(host -> host.address().equals(old.address()))) {
            return old;
        }
        for (HostSpec host : found) {
            boolean recorded =
                    before.stream().anyMatch(other -> other.address().equals(host.address()));
            if (!recorded && hasMoved(old, host)) {
                Optional<SshTarget> ssh =
                        host.ssh().map(given -> given.or(old.ssh().orElse(given)));
                // A recovered state may name another node as this machine.
                return AdoptedAccess.host(
                        host.local() ? host.name() : old.name(), host.address(), ssh);
            }
        }
        return old;
    }

    /// Keeps the name of a host that is already recorded.
    private List<HostSpec> hosts(List<HostSpec> before) {
        var hosts = new LinkedHashMap<String, HostSpec>();
        before.stream()
                .map(old -> afterMove(old, before))
                .forEach(host -> hosts.put(host.address(), host));
        for (var node : nodes) {
            var host = node.host();
            hosts.merge(host.address(), host, this::updated);
        }
        if (hosts.values().stream().map(HostSpec::name).distinct().count() < hosts.size()
                || hosts.values().stream().filter(HostSpec::local).count() > 1
                || nodes.stream().map(node -> node.host().address()).distinct().count()
                        < nodes.size()) {
            throw badInput(
                    ErrorCode.DISCOVERY_FAILED,
                    "two nodes have the same name, address or machine: "
                            + Stream.concat(before.stream(), nodes.stream().map(Node::host))
                                    .map(host -> "%s (%s)".formatted(host.name(), host.address()))
                                    .collect(Collectors.joining(", ")),
                    Remedy.check(
                            "list each node of one cluster once, and remove former nodes from the"
                                    + " spec with quorate cluster apply"));
        }
        return List.copyOf(hosts.values());
    }

    /// Returns the settings whose hosts and endpoints stay. A cluster that is not registered may
    /// have been rebuilt on other nodes.
    private Optional<AdoptedAccess> keptNodes() throws IOException {
        if (adopted.isEmpty() || includesKnownNode(adopted.get())) {
            return adopted;
        }
        if (!active) {
            return Optional.empty();
        }
        throw badInput(
                ErrorCode.ENDPOINTS_DIFFER,
                "cluster \"%s\" is already adopted, and %s is not one of its known members"
                        .formatted(cluster, nodes.getFirst().url()),
                Subcommand.CLUSTER_STATUS
                        .on(cluster)
                        .comment(
                                "lists the members; include one in --ssh, or use another cluster"
                                        + " name")
                        .or(
                                Subcommand.CLUSTER_ADOPT
                                        .on(cluster)
                                        .with("--endpoints", nodes.getFirst().url())
                                        .comment(
                                                "if the whole cluster has moved; then add its"
                                                        + " nodes")));
    }

    /// Catches a command that names the wrong cluster. The connection check compares only the
    /// endpoints that respond, so a restore in place must check each node again.
    private boolean includesKnownNode(AdoptedAccess spec) throws IOException {
        var known = new ArrayList<>(spec.endpoints());
        state.knownMembers()
                .members()
                .forEach(member -> member.endpoint().map(URI::create).ifPresent(known::add));
        return nodes.stream()
                .anyMatch(node ->
                        isRecorded(node)
                                || spec.hosts().stream().anyMatch(old -> hasMoved(old, node.host()))
                                || known.contains(node.url())
                                || (node.ssh().isEmpty()
                                        && known.containsAll(node.found().spec().endpoints())));
    }

    /// Reads the credentials that the final settings expect in the state directory.
    ///
    /// @param progress receives a sentence about each copy
    /// @return the content by destination
    public Map<Path, String> copies(AdoptedAccess spec, ProgressListener progress) {
        var copies = new HashMap<Path, String>();
        for (var node : nodes.stream().limit(1).toList()) {
            var own = node.found().spec();
            boolean expectsCa = spec.caFile().equals(Optional.of(state.copiedCaFile()));
            if (expectsCa && own.caFile().isPresent()) {
                Path file = own.caFile().get();
                copies.put(state.copiedCaFile(), certificates(read(node, file)));
                progress.remark(
                        Text.printable(
                                "the CA certificate is copied from %s on %s"
                                        .formatted(file, node.label())));
            }
            boolean expectsClient =
                    spec.client()
                            .map(ClientCertificate::keyFile)
                            .equals(Optional.of(state.copiedClientFile()));
            if (expectsClient && own.client().isPresent()) {
                ClientCertificate client = own.client().get();
                // One file, so that a certificate and its key are replaced together.
                copies.put(
                        state.copiedClientFile(),
                        certificates(read(node, client.certFile())) + read(node, client.keyFile()));
                progress.remark(
                        Text.printable(
                                "the client certificate and its key are copied from %s on %s"
                                        .formatted(client.certFile(), node.label())));
                progress.remark("after they are renewed there, run this command again");
            }
        }
        return copies;
    }

    /// Returns the certificates in a PEM text, without any private key in it.
    static String certificates(String pem) {
        return CERTIFICATE
                .matcher(pem)
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining("\n", "", "\n"));
    }

    private static String read(Node node, Path file) {
        try {
            return node.files().read(file);
        } catch (IOException e) {
            throw AdoptionErrors.unreadable("on %s the file".formatted(node.label()), file, e);
        }
    }
}
