package dev.quorate.manager.node;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.Optional;

/// Checks that a new member would work on a node, before the old one is removed.
record JoinRequirements(String cluster, HostSpec host, NodeFacts facts, ClusterView api) {
    /// etcd keeps the next segment allocated too, and allocates a third before it releases one.
    private static final long LOG_BYTES = 3 * LogHeader.SEGMENT_BYTES;

    /// @param hasClientUrl whether the node advertises a client URL that this machine may use
    Optional<NodeProblem> firstUnmet(boolean hasClientUrl) {
        return facts.pod()
                .flatMap(NodeView.PodView::unfit)
                .or(this::version)
                .or(this::peerUrl)
                .or(() -> observable(hasClientUrl))
                .or(this::certificate)
                .or(this::disk)
                .or(this::space);
    }

    private Optional<NodeProblem> unmet(ErrorCode code, String cause, Remedy remedy) {
        return Optional.of(
                new NodeProblem(
                        code,
                        Text.printable(
                                "a new member cannot join on %s %s: %s"
                                        .formatted(
                                                facts.pod().isPresent() ? "pod" : "node",
                                                host.name(),
                                                cause)),
                        remedy));
    }

    private Remedy byHand() {
        return Subcommand.DR_RUNBOOK.on(cluster).comment("shows the manual procedure");
    }

    /// Requires a tested etcd version, of the same minor version as the voters. A join with a
    /// [LogHeader] skips etcd's own comparison of the versions.
    private Optional<NodeProblem> version() {
        EtcdVersion version = facts.settings().setup().version();
        if (!version.known()) {
            return unmet(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "it has etcd %s, and Quorate's method is tested only with %s"
                            .formatted(version, String.join(", ", EtcdVersion.knownLines())),
                    byHand());
        }
        for (MemberView voter : api.voters()) {
            Optional<EtcdVersion> other =
                    voter.answered().flatMap(status -> EtcdVersion.reported(status.version()));
            if (other.isPresent() && !other.get().sameLineAs(version)) {
                return unmet(
                        ErrorCode.UNSUPPORTED_VERSION,
                        "it has etcd %s, but %s runs %s"
                                .formatted(version, voter.member().label(), other.get()),
                        Remedy.check(
                                        facts.pod().isPresent()
                                                ? "give all pods the same image"
                                                : "install the same etcd version on the node")
                                .then(Remedy.RETRY)
                                .or(byHand()));
            }
        }
        return Optional.empty();
    }

    private Optional<NodeProblem> peerUrl() {
        String url = facts.settings().peerUrl();
        if (url.equals("http://localhost:2380") && api.memberAt(url).isEmpty()) {
            return unmet(
                    ErrorCode.NOT_APPLICABLE,
                    "etcd has its default peer URL there, " + url,
                    Remedy.check(
                                    "configure etcd on the node like the other members, with its"
                                            + " own name and URLs")
                            .then(Remedy.RETRY));
        }
        return Optional.empty();
    }

    private Optional<NodeProblem> observable(boolean hasClientUrl) {
        if (hasClientUrl) {
            return Optional.empty();
        }
        return unmet(
                ErrorCode.NOT_APPLICABLE,
                "it advertises no client URL at which this machine could check it",
                byHand());
    }

    private Optional<NodeProblem> certificate() {
        if (facts.settings().peerCertificate().isEmpty()) {
            return Optional.empty();
        }
        NodeFacts.Certificate certificate = facts.settings().peerCertificate().get();
        if (certificate.notAfter().isEmpty()) {
            return unmet(
                    ErrorCode.HOST_CHECK_FAILED,
                    "its peer certificate %s is missing or unreadable"
                            .formatted(certificate.file()),
                    Remedy.check("install the certificate").then(Remedy.RETRY));
        }
        if (certificate.notAfter().get().isAfter(api.at())) {
            return Optional.empty();
        }
        Remedy renew =
                facts.settings().setup().staticPod()
                        ? AdoptedNode.on(host, "kubeadm certs renew etcd-peer")
                        : Remedy.check("renew the certificate");
        return unmet(
                ErrorCode.CERT_EXPIRED,
                "its peer certificate %s expired at %s"
                        .formatted(certificate.file(), Text.time(certificate.notAfter().get())),
                renew.then(Remedy.RETRY));
    }

    private Optional<NodeProblem> disk() {
        if (facts.storage().writable() && facts.storage().data() != HostView.Data.UNREADABLE) {
            return Optional.empty();
        }
        return unmet(
                ErrorCode.HOST_NOT_WRITABLE,
                "etcd cannot read or write " + dataDir(),
                Remedy.check("repair or mount the disk, and give the directory to etcd's user")
                        .then(Remedy.RETRY));
    }

    /// Requires free space for the new member's data. The old data stays on the disk, in
    /// quarantine.
    private Optional<NodeProblem> space() {
        NodeFacts.Storage storage = facts.storage();
        long database =
                api.answers().stream().mapToLong(ProbeResult.Answered::dbSize).max().orElse(0);
        long needed = storage.mounts().size() == 1 ? database + LOG_BYTES : database;
        Remedy inspect =
                facts.pod()
                        .map(pod ->
                                pod.kubectl("edit pvc")
                                        .withAll(storage.mounts())
                                        .comment("enlarge the volume"))
                        .orElseGet(() -> AdoptedNode.on(host, "df -h").withAll(storage.mounts()));
        if (storage.freeBytes() < needed) {
            return unmet(
                    ErrorCode.HOST_CHECK_FAILED,
                    "%s has less than the %s of free space that it needs"
                            .formatted(dataDir(), Text.size(needed)),
                    inspect);
        }
        if (storage.logFreeBytes() < LOG_BYTES) {
            return unmet(
                    ErrorCode.HOST_CHECK_FAILED,
                    "its log directory has less than %s of free space"
                            .formatted(Text.size(LOG_BYTES)),
                    inspect);
        }
        return Optional.empty();
    }

    private String dataDir() {
        return facts.settings().setup().dataDir();
    }
}
