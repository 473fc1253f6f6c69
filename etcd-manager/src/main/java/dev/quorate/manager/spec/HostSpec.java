package dev.quorate.manager.spec;

import java.nio.file.Path;

/// A host on which one member can run.
///
/// @param name unique within the cluster; letters, digits and hyphens
/// @param address the IP address, or `localhost`, that peers and clients connect to
/// @param zone the failure domain; empty if unknown
/// @param local true if the member runs on this machine
/// @param peerPort must differ from `clientPort`
/// @param dataDir the absolute path of etcd's data directory
public record HostSpec(
        String name,
        String address,
        String zone,
        boolean local,
        int clientPort,
        int peerPort,
        Path dataDir) {
    /// Returns the URL that identifies this host in etcd's member list.
    public String peerUrl() {
        return "https://" + bracketed() + ":" + peerPort;
    }

    public String clientUrl() {
        return "https://" + bracketed() + ":" + clientPort;
    }

    /// Returns true if both hosts would listen on the same address and port.
    public boolean sharesPort(HostSpec other) {
        return address.equals(other.address)
                && (listensOn(other.clientPort) || listensOn(other.peerPort));
    }

    private boolean listensOn(int port) {
        return clientPort == port || peerPort == port;
    }

    private String bracketed() {
        return address.indexOf(':') < 0 ? address : "[" + address + "]";
    }
}
