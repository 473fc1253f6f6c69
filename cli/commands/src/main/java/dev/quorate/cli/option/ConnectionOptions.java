package dev.quorate.cli.option;

import dev.quorate.app.adoption.ConnectionSettings;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.app.adoption.NodeDiscovery;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.SshTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The options that say how to connect to an adopted cluster. They are named as in etcdctl.
public final class ConnectionOptions {
    @Option(
            names = "--discover",
            description = "Find the endpoint and certificates of the etcd on this machine.")
    private boolean discover;

    @Mixin private SshOptions ssh;

    @Option(
            names = "--endpoints",
            paramLabel = "URLS",
            description = "Comma-separated client URLs. Default: ETCDCTL_ENDPOINTS.")
    private @Nullable List<String> endpoints;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description =
                    "CA of the server certificates. Default: ETCDCTL_CACERT, or the CAs of this"
                            + " machine.")
    private @Nullable Path caFile;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "Client certificate. Default: ETCDCTL_CERT.")
    private @Nullable Path certFile;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "Key of the client certificate. Default: ETCDCTL_KEY.")
    private @Nullable Path keyFile;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "etcd user with the root role. Default: ETCDCTL_USER.")
    private @Nullable String user;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description =
                    "File whose first line is the user's password. Default: the password in"
                            + " ETCDCTL_PASSWORD.")
    private @Nullable Path passwordFile;

    public List<SshTarget> sshTargets(CommandLine commandLine) {
        return ssh.targets(commandLine);
    }

    /// Runs the discovery that the options ask for.
    public void discover(NodeDiscovery nodes, CommandLine commandLine) throws IOException {
        nodes.discover(discover, ssh.targets(commandLine));
    }

    /// Combines the options with discovery, the `ETCDCTL_*` variables and the earlier settings.
    ///
    /// @param savedPassword where the caller will save a password from the environment
    public ConnectionSettings.Resolved resolve(
            Optional<EtcdDiscovery.Found> found,
            Map<String, String> variables,
            Optional<AdoptedAccess> earlier,
            Path savedPassword) {
        var flags =
                new ConnectionSettings.Flags(
                        Optional.ofNullable(endpoints).map(list -> String.join(",", list)),
                        Optional.ofNullable(caFile),
                        Optional.ofNullable(certFile),
                        Optional.ofNullable(keyFile),
                        Optional.ofNullable(user),
                        Optional.ofNullable(passwordFile),
                        found);
        return ConnectionSettings.resolve(flags, variables, earlier, savedPassword);
    }
}
