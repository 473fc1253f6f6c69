package dev.quorate.app.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.Clusters;
import dev.quorate.ShellText;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.codec.SpecReader;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The hosts of a spec that are reached over SSH.
///
/// @param file the file that the spec was read from, or null for the stored spec of a cluster
public record Servers(ClusterSpec spec, @Nullable Path file) {
    /// Reads a spec file, or else the spec of a cluster.
    ///
    /// @throws OperatorException if the spec has no servers
    public static Servers read(Clusters clusters, @Nullable Path file, @Nullable String cluster)
            throws IOException {
        Servers servers;
        if (file != null) {
            servers =
                    new Servers(
                            new SpecReader(clusters.managerState().store())
                                    .readStored(file)
                                    .orThrow(),
                            file);
        } else {
            try (var opened = clusters.open(cluster)) {
                servers = new Servers(opened.spec(), null);
            }
        }
        if (servers.hosts().isEmpty()
                && (servers.spec.can(Capability.PROVISION)
                        || servers.spec.accessibleHosts().isEmpty())) {
            throw ErrorCode.USAGE.error(
                    "cluster \"%s\" has no hosts that are reached over SSH"
                            .formatted(servers.spec.name()),
                    !servers.spec.can(Capability.PROVISION)
                            ? "quorate cluster adopt %s --ssh USER@HOST  # adds hosts"
                                    .formatted(servers.spec.name())
                            : "quorate doctor  # checks this machine");
        }
        return servers;
    }

    public List<HostSpec> hosts() {
        return spec.accessibleHosts().stream().filter(host -> !host.local()).toList();
    }

    /// Returns the option that selects this spec in a `host` command.
    public String option() {
        return file == null ? "-c " + spec.name() : "-f " + ShellText.quoted(file.toString());
    }

    SshConnection connect(Clusters clusters, HostSpec host) {
        return new SshConnection(host, clusters.sshRoot(), option());
    }
}
