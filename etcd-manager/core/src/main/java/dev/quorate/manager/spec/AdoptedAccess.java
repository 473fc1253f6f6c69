package dev.quorate.manager.spec;

import dev.quorate.manager.spec.value.HostPath;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Describes how to connect to a cluster that Quorate backs up but does not manage. Credentials are
/// referenced by path and read again when needed, because the cluster's owner renews them.
///
/// @param endpoints at least one client URL, all `https` or all `http`, each with a host and a
///   port; the other members come from the member list
/// @param caFile the CAs that sign the server certificates; empty for the CAs of this machine
/// @param client the client certificate, if etcd requires one
/// @param login the etcd user, if authentication is enabled
/// @param installation selects the restore procedure in the runbook
/// @param hosts the nodes on which Quorate may run commands; see [#host]
/// @param statefulSet present if the installation is `STATEFULSET`
/// @param unit the systemd unit that runs etcd, if the spec names it; see [#systemdUnit]
public record AdoptedAccess(
        List<URI> endpoints,
        Optional<Path> caFile,
        Optional<ClientCertificate> client,
        Optional<Login> login,
        InstallationKind installation,
        List<HostSpec> hosts,
        Optional<StatefulSetSpec> statefulSet,
        Optional<String> unit,
        NodeLayout layout) {
    /// The name of the file, in the cluster's state, with a client certificate and key from a node.
    public static final String COPIED_CLIENT_FILE = "etcd-client.pem";

    public AdoptedAccess {
        endpoints = List.copyOf(endpoints);
        hosts = List.copyOf(hosts);
    }

    /// Creates settings that were not discovered.
    public AdoptedAccess(
            List<URI> endpoints,
            Optional<Path> caFile,
            Optional<ClientCertificate> client,
            Optional<Login> login,
            InstallationKind installation,
            List<HostSpec> hosts,
            Optional<StatefulSetSpec> statefulSet,
            Optional<String> unit) {
        this(
                endpoints,
                caFile,
                client,
                login,
                installation,
                hosts,
                statefulSet,
                unit,
                NodeLayout.UNKNOWN);
    }

    /// Creates the settings of a cluster that is not a StatefulSet.
    public AdoptedAccess(
            List<URI> endpoints,
            Optional<Path> caFile,
            Optional<ClientCertificate> client,
            Optional<Login> login,
            InstallationKind installation,
            List<HostSpec> hosts) {
        this(
                endpoints,
                caFile,
                client,
                login,
                installation,
                hosts,
                Optional.empty(),
                Optional.empty());
    }

    /// Creates settings without hosts.
    public AdoptedAccess(
            List<URI> endpoints,
            Optional<Path> caFile,
            Optional<ClientCertificate> client,
            Optional<Login> login,
            InstallationKind installation) {
        this(endpoints, caFile, client, login, installation, List.of());
    }

    /// Returns a node of an adopted cluster. Its ports and data directory are placeholders: only
    /// etcd's configuration on the node has the real values.
    ///
    /// @param ssh empty for this machine
    public static HostSpec host(String name, String address, Optional<SshTarget> ssh) {
        return new HostSpec(
                name, address, "", ssh, 2379, 2380, new HostPath("/var/lib/etcd"), false);
    }

    /// Returns only the settings that a connection to etcd needs.
    public AdoptedAccess withoutHosts() {
        return withHosts(List.of()).withLayout(NodeLayout.UNKNOWN);
    }

    public AdoptedAccess withHosts(List<HostSpec> wanted) {
        return new AdoptedAccess(
                endpoints, caFile, client, login, installation, wanted, statefulSet, unit, layout);
    }

    public AdoptedAccess withEndpoints(List<URI> wanted) {
        return new AdoptedAccess(
                wanted, caFile, client, login, installation, hosts, statefulSet, unit, layout);
    }

    public AdoptedAccess withCredentials(
            Optional<Path> ca, Optional<ClientCertificate> certificate, Optional<Login> user) {
        return new AdoptedAccess(
                endpoints, ca, certificate, user, installation, hosts, statefulSet, unit, layout);
    }

    public AdoptedAccess withStatefulSet(Optional<StatefulSetSpec> wanted) {
        return new AdoptedAccess(
                endpoints, caFile, client, login, installation, hosts, wanted, unit, layout);
    }

    /// @param service ignored unless systemd runs this installation
    public AdoptedAccess withInstallation(InstallationKind wanted, Optional<String> service) {
        return new AdoptedAccess(
                endpoints,
                caFile,
                client,
                login,
                wanted,
                hosts,
                wanted == InstallationKind.STATEFULSET ? statefulSet : Optional.empty(),
                wanted.usesSystemd() ? service : Optional.empty(),
                layout);
    }

    public AdoptedAccess withLayout(NodeLayout wanted) {
        return new AdoptedAccess(
                endpoints, caFile, client, login, installation, hosts, statefulSet, unit, wanted);
    }

    /// Returns the server that runs etcd, if that is k3s or RKE2.
    public Optional<RancherServer> rancher() {
        if (installation != InstallationKind.K3S && installation != InstallationKind.RKE2) {
            return Optional.empty();
        }
        return Optional.of(new RancherServer(installation, layout));
    }

    /// Takes the layout from a discovery, the installation unless this one is more specific, and
    /// the unit unless it is known.
    public AdoptedAccess completedBy(AdoptedAccess found) {
        boolean lessSpecific =
                found.installation == InstallationKind.OTHER
                        || (found.installation == InstallationKind.SYSTEMD
                                && installation.usesSystemd());
        return withInstallation(
                        lessSpecific ? installation : found.installation, unit.or(found::unit))
                .withLayout(found.layout);
    }

    /// Returns the unit that runs etcd, if systemd runs this installation.
    public Optional<String> systemdUnit() {
        if (!installation.usesSystemd()) {
            return Optional.empty();
        }
        return Optional.of(unit.orElse("etcd.service"));
    }

    /// Returns whether Quorate can replace the data of this installation, if the spec has its
    /// hosts.
    public boolean restorableOnHosts() {
        return installation == InstallationKind.KUBEADM || installation.usesSystemd();
    }

    /// Returns whether Quorate replaces the data of this cluster over SSH.
    public boolean restoresOnHosts() {
        return restorableOnHosts() && !hosts.isEmpty();
    }

    /// Replaces the path of every credential file.
    public AdoptedAccess withFiles(UnaryOperator<Path> change) {
        return new AdoptedAccess(
                endpoints,
                caFile.map(change),
                client.map(files ->
                        new ClientCertificate(
                                change.apply(files.certFile()), change.apply(files.keyFile()))),
                login.map(user -> new Login(user.user(), change.apply(user.passwordFile()))),
                installation,
                hosts,
                statefulSet,
                unit,
                layout);
    }

    /// A PEM certificate and its private key.
    public record ClientCertificate(Path certFile, Path keyFile) {}

    /// An etcd user and the file whose first line is the password.
    public record Login(String user, Path passwordFile) {}

    /// The software that installed etcd and owns its membership.
    public enum InstallationKind {
        KUBEADM,
        KUBESPRAY,
        K3S,
        RKE2,
        DEBIAN,
        SYSTEMD,
        STATEFULSET,
        OTHER;

        /// Returns whether etcd is a systemd unit of its own.
        public boolean usesSystemd() {
            return this == KUBESPRAY || this == DEBIAN || this == SYSTEMD;
        }

        /// Returns whether the installation adds and removes members by itself.
        public boolean managesMembers() {
            return this == K3S || this == RKE2 || this == STATEFULSET;
        }

        /// Returns the name used in specs and output.
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// Returns whether the endpoints use TLS.
    public boolean usesTls() {
        return endpoints.getFirst().getScheme().equals("https");
    }
}
