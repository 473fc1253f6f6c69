package dev.quorate.cli.admin;

import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.DaemonOptions;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.daemon.ListenAddress;
import dev.quorate.daemon.LogFormat;
import dev.quorate.web.ServerCertificate;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/// The options of the daemon, which override those in `daemon.yaml`.
public final class ServerOptions {
    @Option(
            names = "--listen",
            paramLabel = "ADDRESS:PORT|off",
            description =
                    "Address for the dashboard, the API and metrics, or off (default:"
                        + " 127.0.0.1:7380). If the default port is in use, the daemon runs without"
                        + " it until it is free.")
    private @Nullable String listen;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description =
                    "PEM certificate for HTTPS on the same port. Without it, the dashboard and the"
                            + " API are served only on loopback.")
    private @Nullable Path certificate;

    @Option(names = "--tls-key", paramLabel = "FILE", description = "PEM key of the certificate.")
    private @Nullable Path key;

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            description = "Format of the log on standard error (default: text)")
    private @Nullable LogFormat logFormat;

    @Mixin private IdentityOption identity;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    /// Returns the given options, completed from `daemon.yaml`.
    public DaemonOptions or(DaemonConfig stored) {
        if ((certificate == null) != (key == null)) {
            throw new ParameterException(
                    spec.commandLine(), "--tls-cert and --tls-key must be used together");
        }
        return new DaemonOptions(
                        Optional.ofNullable(listen),
                        identity.files().stream().map(ServerOptions::absolute).toList(),
                        certificate == null || key == null
                                ? Optional.empty()
                                : Optional.of(
                                        new DaemonOptions.Tls(
                                                absolute(certificate), absolute(key))),
                        Optional.ofNullable(logFormat)
                                .map(format -> format.name().toLowerCase(Locale.ROOT)))
                .or(stored.options());
    }

    private static String absolute(Path file) {
        return file.toAbsolutePath().toString();
    }

    /// The options after their files have been read and checked.
    public record Loaded(
            ListenAddress listen,
            AgeIdentities identities,
            Optional<ServerCertificate> certificate) {}

    /// @param identities those of [DaemonOptions#identities], and all others that the daemon has
    public Loaded load(DaemonOptions options, AgeIdentities identities) throws IOException {
        ListenAddress address;
        try {
            address = options.listen().map(ListenAddress::parse).orElse(ListenAddress.DEFAULT);
        } catch (IllegalArgumentException invalid) {
            var source = listen == null ? "listen in daemon.yaml: " : "--listen: ";
            throw new ParameterException(spec.commandLine(), source + invalid.getMessage());
        }
        var tls = options.tls().orElse(null);
        return new Loaded(
                address,
                identities,
                tls == null
                        ? Optional.empty()
                        : Optional.of(
                                ServerCertificate.read(
                                        Path.of(tls.certFile()), Path.of(tls.keyFile()))));
    }
}
