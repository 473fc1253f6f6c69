package dev.quorate.app.backup;

import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;

/// Reads the files that a node of an adopted cluster needs besides etcd's data.
public interface NodeFileSource {
    /// @throws dev.quorate.OperatorException if the files could not rebuild a node of this cluster
    NodeFiles collect(AdoptedCluster cluster, HostSpec host)
            throws IOException, InterruptedException;
}
