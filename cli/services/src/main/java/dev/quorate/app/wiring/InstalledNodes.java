package dev.quorate.app.wiring;

import dev.quorate.app.recovery.Installation;
import dev.quorate.app.recovery.Installations;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.spec.AdoptedAccess;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// Lets the manager reach the members of an adopted cluster through their [Installation].
///
/// @param variables the environment, which may name a kubeconfig
public record InstalledNodes(
        Installations installations, Map<String, String> variables, InstantSource clock)
        implements ClusterConnector.NodesPort {
    @Override
    public NodeHosts connect(SshHost.Owner owner, AdoptedAccess access) {
        return installations.require(access).hosts(owner, access, variables, clock);
    }

    @Override
    public void catchUp(AdoptedCluster cluster) throws IOException, InterruptedException {
        Optional<Installation> installation = installations.find(cluster.spec().access());
        if (installation.isPresent()) {
            installation.get().catchUp(cluster, variables);
        }
    }
}
