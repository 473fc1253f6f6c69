package dev.quorate.manager.spec;

import dev.quorate.Text;
import dev.quorate.manager.spec.value.HostPath;

import java.nio.file.Path;
import java.util.Optional;

/// A host on which one member can run.
///
/// @param name unique within the cluster; letters, digits and hyphens
/// @param address the IP address or DNS name that peers and clients connect to
/// @param zone the failure domain; empty if unknown
/// @param ssh empty if the member runs on this machine
/// @param peerPort must differ from `clientPort`
/// @param dataDir etcd's data directory
/// @param draining whether the host was removed from the spec and remains only until its member has
///   moved
public record HostSpec(
        String name,
        String address,
        String zone,
        Optional<SshTarget> ssh,
        int clientPort,
        int peerPort,
        HostPath dataDir,
        boolean draining) {

    /// Creates a host that is this machine, or is reached with OpenSSH's defaults.
    public HostSpec(
            String name,
            String address,
            String zone,
            boolean local,
            int clientPort,
            int peerPort,
            Path dataDir) {
        this(
                name,
                address,
                zone,
                local ? Optional.empty() : Optional.of(SshTarget.of(address)),
                clientPort,
                peerPort,
                new HostPath(dataDir.toString()),
                false);
    }

    /// Returns whether the member runs on this machine.
    public boolean local() {
        return ssh.isEmpty();
    }

    /// Returns the data directory of a member on this machine.
    ///
    /// @throws IllegalStateException if the host is another machine
    public Path localDataDir() {
        if (!local()) {
            throw new IllegalStateException("host %s is not this machine".formatted(name));
        }
        return Path.of(dataDir.text());
    }

    /// Returns the URL that identifies this host in etcd's member list.
    public String peerUrl() {
        return "https://" + Text.hostPort(address, peerPort);
    }

    public String clientUrl() {
        return "https://" + Text.hostPort(address, clientPort);
    }

    /// Returns true if both hosts would listen on the same address and port.
    public boolean sharesPort(HostSpec other) {
        return address.equals(other.address)
                && (listensOn(other.clientPort) || listensOn(other.peerPort));
    }

    /// Returns whether a member of this host can stay where it is. The zone and the SSH settings
    /// may differ.
    public boolean samePlaceAs(HostSpec other) {
        return local() == other.local()
                && clientUrl().equals(other.clientUrl())
                && peerPort == other.peerPort
                && dataDir.equals(other.dataDir);
    }

    /// Returns this server with another file of trusted host keys.
    public HostSpec withKnownHosts(Path file) {
        Optional<SshTarget> login =
                ssh.map(to ->
                        new SshTarget(
                                to.host(),
                                to.port(),
                                to.user(),
                                to.identityFile(),
                                Optional.of(file)));
        return new HostSpec(name, address, zone, login, clientPort, peerPort, dataDir, draining);
    }

    /// Returns a copy that takes no new member, and whose member is to be moved.
    public HostSpec asDraining() {
        return new HostSpec(name, address, zone, ssh, clientPort, peerPort, dataDir, true);
    }

    private boolean listensOn(int port) {
        return clientPort == port || peerPort == port;
    }
}
