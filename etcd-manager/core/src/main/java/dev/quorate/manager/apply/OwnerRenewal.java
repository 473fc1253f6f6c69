package dev.quorate.manager.apply;

import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.etcd.CopiedCertificate;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.RancherServer;

import java.util.ArrayList;
import java.util.Optional;

/// Chooses the commands with which the owner of an adopted cluster renews a certificate. etcd reads
/// its certificates for each handshake, so it needs no restart.
public record OwnerRenewal(String cluster, AdoptedAccess access) {
    public static OwnerRenewal of(AdoptedSpec spec) {
        return new OwnerRenewal(spec.name(), spec.access());
    }

    public Remedy remedy(Usable certificate) {
        if (certificate.kind() == Kind.CA) {
            return caRemedy();
        }
        Remedy renew =
                command(certificate)
                        .orElse(Remedy.check("renew the certificate with the tool that issued it"));
        if (certificate.kind() == Kind.CLIENT) {
            return renew.then(
                    CopiedCertificate.refreshCommand(cluster, access).orElse(Remedy.NONE));
        }
        return renew;
    }

    /// No installation replaces its CA with one command. Quorate's file may also be an outdated
    /// copy.
    private Remedy caRemedy() {
        Remedy update =
                Remedy.check("put the new CA certificate into " + access.caFile().orElseThrow());
        return Remedy.check("renew the CA on all members")
                .then(CopiedCertificate.refreshCommand(cluster, access).orElse(update));
    }

    /// Returns empty if the issuer is unknown, and for a CA.
    public Optional<Remedy> command(Usable certificate) {
        if (certificate.kind() == Kind.CA) {
            return Optional.empty();
        }
        if (certificate.kind() == Kind.CLIENT) {
            return clientCommand();
        }
        String node = "on the node of " + certificate.owner();
        return switch (access.installation()) {
            case KUBEADM ->
                    Optional.of(
                            kubeadm(certificate.kind() == Kind.PEER ? "etcd-peer" : "etcd-server")
                                    .comment(node));
            case KUBESPRAY ->
                    Optional.of(
                            Remedy.shell(
                                            "ansible-playbook -b -i INVENTORY cluster.yml -e"
                                                    + " '{\"force_etcd_cert_refresh\": true}'")
                                    .comment("in Kubespray"));
            case K3S, RKE2 -> access.rancher().map(server -> rancher(server, node));
            case DEBIAN, SYSTEMD, STATEFULSET, OTHER -> Optional.empty();
        };
    }

    /// Returns the kubeadm command that renews the client certificate, if kubeadm has issued it.
    /// The operator may have issued the client certificate, unless it is the one that discovery
    /// finds.
    private Optional<Remedy> clientCommand() {
        boolean discovered =
                CopiedCertificate.refreshCommand(cluster, access).isPresent()
                        || access.client()
                                .orElseThrow()
                                .certFile()
                                .endsWith("healthcheck-client.crt");
        if (access.installation() != AdoptedAccess.InstallationKind.KUBEADM || !discovered) {
            return Optional.empty();
        }
        return Optional.of(kubeadm("etcd-healthcheck-client").comment("on each node"));
    }

    private static Remedy kubeadm(String certificate) {
        return Remedy.shell("sudo kubeadm certs renew " + certificate);
    }

    private static Remedy rancher(RancherServer server, String node) {
        var flags = new ArrayList<String>();
        server.layout().data().usual().ifPresent(path -> flags.add("--data-dir=" + path));
        server.layout().configFile().ifPresent(path -> flags.add("--config=" + path));
        String script =
                "systemctl stop %s && %s certificate rotate --service etcd%s; systemctl start %s"
                        .formatted(
                                server.unit(),
                                server.program(),
                                ShellText.arguments(flags),
                                server.unit());
        return Remedy.shell("sudo sh -c " + ShellText.quoted(script))
                .comment(node + ", while the other members are healthy");
    }
}
