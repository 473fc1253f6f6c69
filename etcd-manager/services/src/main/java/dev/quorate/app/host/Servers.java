package dev.quorate.app.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The hosts of a spec that are reached over SSH.
///
/// @param trustCommand records the keys of these hosts
public record Servers(ClusterSpec spec, Remedy trustCommand) {

    /// @param file the file that the spec was read from, or null for the stored spec of a cluster
    public Servers(ClusterSpec spec, @Nullable Path file) {
        this(spec, trustCommand(spec, file));
    }

    /// Reads a spec file, or else the spec of a cluster.
    ///
    /// @throws OperatorException if the spec has no servers
    public static Servers read(Clusters clusters, @Nullable Path file, @Nullable String cluster)
            throws IOException {
        Servers servers = readAny(clusters, file, cluster);
        if (servers.isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "cluster \"%s\" has no hosts that are reached over SSH"
                            .formatted(servers.spec.name()),
                    switch (servers.spec) {
                        case ManagedSpec _ ->
                                Subcommand.DOCTOR.run().comment("checks this machine");
                        case AdoptedSpec adopted when adopted.isStatefulSet() ->
                                Subcommand.CLUSTER_STATUS
                                        .on(adopted.name())
                                        .comment("inspects the pods");
                        case AdoptedSpec adopted ->
                                Subcommand.CLUSTER_ADOPT
                                        .on(adopted.name())
                                        .with("--ssh", "USER@HOST")
                                        .comment("adds hosts");
                    });
        }
        return servers;
    }

    /// Like [#read], but accepts a spec without servers.
    public static Servers readAny(Clusters clusters, @Nullable Path file, @Nullable String cluster)
            throws IOException {
        if (file != null) {
            var reader = new SpecReader(clusters.managerState().store());
            return new Servers(reader.readStored(file).orThrow(), file);
        }
        try (var opened = clusters.open(cluster)) {
            return new Servers(opened.spec(), Subcommand.HOST_TRUST.on(opened.name()));
        }
    }

    /// Returns whether there is no server to check. This machine counts if it is an adopted node.
    public boolean isEmpty() {
        return switch (spec) {
            case ManagedSpec _ -> hosts().isEmpty();
            case AdoptedSpec adopted -> adopted.accessibleHosts().isEmpty();
        };
    }

    public List<HostSpec> hosts() {
        return spec.accessibleHosts().stream().filter(host -> !host.local()).toList();
    }

    /// Returns the command that records the keys of these hosts.
    private static Remedy trustCommand(ClusterSpec spec, @Nullable Path file) {
        return file == null
                ? Subcommand.HOST_TRUST.on(spec.name())
                : Subcommand.HOST_TRUST.with("-f", file);
    }

    SshConnection connect(Clusters clusters, HostSpec host) {
        return new SshConnection(host, clusters.sshRoot(), trustCommand());
    }
}
