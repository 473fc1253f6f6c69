package dev.quorate.nodes;

import dev.quorate.BackgroundTask;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.nodes.kubeadm.KubeadmNode;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.NodeReport;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Reaches the members of a kubeadm or systemd cluster with the functions of `member.sh`.
public final class ScriptedNodes implements NodeHosts {
    /// Reading the settings takes several calls, so inspections reuse them. Every change reads them
    /// again.
    private static final Duration SETTINGS_AGE_MAX = Duration.ofSeconds(30);

    private static final Duration INSPECTION_MAX = Duration.ofSeconds(15);
    private static final Duration DISK_CHECK_MAX = Duration.ofSeconds(3);

    private final SshHost.Owner manager;
    private final AdoptedAccess access;
    private final Map<HostSpec, Known> known = new ConcurrentHashMap<>();

    private record Known(EtcdNode node, NodeFacts.Settings settings, Deadline validity) {}

    public ScriptedNodes(SshHost.Owner manager, AdoptedAccess access) {
        this.manager = manager;
        this.access = access;
    }

    private AdoptedNode shell(HostSpec host) {
        return new AdoptedNode(host, manager, access.systemdUnit());
    }

    @Override
    public Survey survey(
            AdoptedAccess spec, ClusterView api, Observer.Purpose purpose, Set<String> toStop) {
        return new Survey(spec.hosts(), this::inspect);
    }

    private NodeFacts inspect(HostSpec host) throws IOException, InterruptedException {
        try (var task = new BackgroundTask<>("inspect-" + host.name(), () -> readFacts(host))) {
            Optional<NodeFacts> facts = task.get(INSPECTION_MAX);
            if (facts.isPresent()) {
                return facts.get();
            }
            String cause = diskHangs(host) ? ": " + Host.DISK_HANGS : "";
            throw ErrorCode.HOST_INSPECTION_FAILED.error(
                    "cannot inspect node %s within %s%s"
                            .formatted(host.name(), Text.duration(INSPECTION_MAX), cause),
                    Subcommand.DOCTOR.on(manager.cluster()));
        }
    }

    /// @see Host#diskHangs
    private boolean diskHangs(HostSpec host) throws InterruptedException {
        Known last = known.get(host);
        if (last == null) {
            return false;
        }
        try (var task =
                new BackgroundTask<>(
                        "disk-" + host.name(),
                        () -> last.node().shell().call("check the disk", "member_disk_hangs"))) {
            return task.get(DISK_CHECK_MAX)
                    .filter(answer -> answer.strip().equals("yes"))
                    .isPresent();
        } catch (IOException | OperatorException _) {
            return false;
        }
    }

    private NodeFacts readFacts(HostSpec host) throws IOException, InterruptedException {
        Known recent = recent(host);
        EtcdNode node = recent.node();
        return NodeReport.parse(node.shell().call("inspect etcd", "inspect_member", node.etcd()))
                .facts(recent.settings());
    }

    private Known recent(HostSpec host) throws IOException, InterruptedException {
        Known recent = known.get(host);
        if (recent == null || recent.validity().expired()) {
            EtcdNode node = read(host);
            recent = new Known(node, settings(node), Deadline.after(SETTINGS_AGE_MAX));
            known.put(host, recent);
        }
        return recent;
    }

    private EtcdNode read(HostSpec host) throws IOException, InterruptedException {
        AdoptedNode shell = shell(host);
        try {
            return shell.unit().isPresent()
                    ? SystemdNode.read(shell, shell.unit().get())
                    : KubeadmNode.readMember(shell, access);
        } catch (OperatorException unusable) {
            known.remove(host);
            throw unusable;
        }
    }

    private static NodeFacts.Settings settings(EtcdNode node)
            throws IOException, InterruptedException {
        EtcdNode.Member member = node.member();
        var setup =
                new NodeView.Setup(
                        member.version(),
                        node.shell().layout().data(),
                        node instanceof KubeadmNode,
                        node.runsApi(),
                        node.startsAtBoot());
        Optional<NodeFacts.Certificate> certificate = Optional.empty();
        if (node.peerCertificate().isPresent() && member.peerUrl().startsWith("https:")) {
            String file = node.peerCertificate().get();
            certificate =
                    Optional.of(
                            new NodeFacts.Certificate(
                                    file,
                                    notAfter(
                                            node.shell()
                                                    .call("read " + file, "certificate", file))));
        }
        return new NodeFacts.Settings(
                member.name(),
                member.peerUrl(),
                member.initialPeerUrl(),
                node.clientUrls(),
                setup,
                certificate,
                ifAny(node.shell().call("inspect the installation", "membership_owner")));
    }

    private static Optional<Instant> notAfter(String pem) {
        try {
            var input = new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8));
            var certificate =
                    (X509Certificate)
                            CertificateFactory.getInstance("X.509").generateCertificate(input);
            return Optional.of(certificate.getNotAfter().toInstant());
        } catch (CertificateException _) {
            return Optional.empty();
        }
    }

    private static Optional<String> ifAny(String output) {
        return output.isEmpty() ? Optional.empty() : Optional.of(Text.printable(output));
    }

    /// Runs a function that changes the node, unless the decision was based on other settings.
    private String change(HostSpec host, String action, String function, String... arguments)
            throws IOException, InterruptedException {
        Known decided = known.get(host);
        EtcdNode node = read(host);
        if (decided != null && !decided.node().settings().equals(node.settings())) {
            known.remove(host);
            throw ErrorCode.CONFLICT.error(
                    "cannot %s on node %s: etcd's settings have just changed there"
                            .formatted(action, host.name()),
                    Remedy.repeat());
        }
        String[] call =
                Stream.concat(Stream.of(function, node.etcd()), Stream.of(arguments))
                        .toArray(String[]::new);
        try {
            return node.shell().call(action, call);
        } catch (OperatorException failed) {
            throw failed.withUnchanged("The step may be partly done. No data was deleted.")
                    .withRemedy(failed.remedy().then(Remedy.RETRY));
        }
    }

    @Override
    public void stop(HostSpec host) throws IOException, InterruptedException {
        change(host, "stop etcd", "stop_member");
    }

    @Override
    public Optional<String> quarantine(HostSpec host, String reason)
            throws IOException, InterruptedException {
        String name = QuarantineName.of(manager.clock().instant(), reason).toString();
        return ifAny(change(host, "quarantine the data", "quarantine_member", name));
    }

    @Override
    public void writeLogHeader(HostSpec host, LogHeader header)
            throws IOException, InterruptedException {
        change(
                host,
                "create the log",
                "write_header",
                LogHeader.SEGMENT,
                Long.toString(LogHeader.SEGMENT_BYTES),
                Base64.getEncoder().encodeToString(header.bytes()));
    }

    @Override
    public void start(HostSpec host) throws IOException, InterruptedException {
        change(host, "start etcd", "start_member");
    }

    /// Reads etcd's log on the node. It needs no settings, because those may be the reason to read
    /// the log.
    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException, InterruptedException {
        AdoptedNode shell = shell(host);
        return HostFacts.logLines(
                shell.call(
                        "read etcd's log",
                        "member_log",
                        shell.unit().orElse(""),
                        Integer.toString(linesMax)));
    }

    @Override
    public Optional<FencingToken> token(HostSpec host) throws IOException, InterruptedException {
        return shell(host).token();
    }

    @Override
    public void claim(HostSpec host) throws IOException, InterruptedException {
        shell(host).claim();
    }

    @Override
    public DataFiles files(HostSpec host) throws IOException, InterruptedException {
        return inspect(host).examinableFiles();
    }

    @Override
    public void copy(HostSpec host, Path target) throws IOException, InterruptedException {
        recent(host).node().shell().copyData(Optional.empty(), target);
    }
}
