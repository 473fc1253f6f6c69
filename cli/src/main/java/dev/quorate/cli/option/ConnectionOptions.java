package dev.quorate.cli.option;

import dev.quorate.app.adoption.ConnectionSettings;
import dev.quorate.app.adoption.EtcdDiscovery;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The options that say how to connect to an external cluster. They are named as in etcdctl.
public final class ConnectionOptions {
    @Option(
            names = "--discover",
            description = "Find the endpoint and certificates of the etcd on this machine.")
    private boolean discover;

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

    /// Combines the options with discovery and the `ETCDCTL_*` variables.
    ///
    /// @param savedPassword where the caller will save a password from the environment
    public ConnectionSettings.Resolved resolve(Map<String, String> variables, Path savedPassword) {
        var flags =
                new ConnectionSettings.Flags(
                        Optional.ofNullable(endpoints).map(list -> String.join(",", list)),
                        Optional.ofNullable(caFile),
                        Optional.ofNullable(certFile),
                        Optional.ofNullable(keyFile),
                        Optional.ofNullable(user),
                        Optional.ofNullable(passwordFile),
                        discover ? Optional.of(new EtcdDiscovery(Path.of("/"))) : Optional.empty());
        return ConnectionSettings.resolve(flags, variables, savedPassword);
    }
}
