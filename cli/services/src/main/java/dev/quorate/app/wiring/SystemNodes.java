package dev.quorate.app.wiring;

import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.restore.node.Nodes;
import dev.quorate.restore.node.ScriptedNodes;
import dev.quorate.restore.statefulset.PodHosts;
import dev.quorate.restore.statefulset.RestoreAnnotation;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;

/// Reaches the nodes of an adopted cluster over SSH, or its pods through the Kubernetes API.
///
/// @param variables the environment, which may name a kubeconfig
record SystemNodes(Map<String, String> variables, InstantSource clock)
        implements ClusterConnector.NodesPort {
    @Override
    public NodeHosts connect(SshHost.Owner owner, AdoptedAccess access) {
        if (access.statefulSet().isPresent()) {
            return new PodHosts(owner.cluster(), access.statefulSet().get(), variables, clock);
        }
        return new ScriptedNodes(owner, access);
    }

    @Override
    public void catchUp(AdoptedCluster cluster) throws IOException, InterruptedException {
        Nodes.catchUp(cluster);
        RestoreAnnotation.catchUp(cluster, variables);
    }
}
