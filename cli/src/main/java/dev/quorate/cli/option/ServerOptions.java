package dev.quorate.cli.option;

import dev.quorate.daemon.ListenAddress;
import dev.quorate.web.ServerCertificate;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The options of the daemon's HTTP server.
public final class ServerOptions {
    @Option(
            names = "--listen",
            paramLabel = "ADDRESS:PORT|off",
            converter = ListenOption.class,
            description =
                    "Address for the dashboard, the API and metrics, or off (default:"
                        + " 127.0.0.1:7380). If the default port is in use, the daemon runs without"
                        + " it until it is free.")
    private @Nullable ListenAddress listen;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description =
                    "PEM certificate for HTTPS on the same port. Without it, the dashboard and the"
                            + " API are served only on loopback.")
    private @Nullable Path certificate;

    @Option(names = "--tls-key", paramLabel = "FILE", description = "PEM key of the certificate.")
    private @Nullable Path key;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    public ListenAddress listen() {
        return listen == null ? ListenAddress.DEFAULT : listen;
    }

    /// Reads and checks the certificate and its key.
    public Optional<ServerCertificate> certificate() throws IOException {
        if (certificate == null && key == null) {
            return Optional.empty();
        }
        if (certificate == null || key == null) {
            throw new ParameterException(
                    spec.commandLine(), "--tls-cert and --tls-key must be used together");
        }
        return Optional.of(ServerCertificate.read(certificate, key));
    }

    /// Returns the options for `daemon run` in another working directory, after checking the files.
    public List<String> arguments() throws IOException {
        var arguments = new ArrayList<String>();
        if (listen != null) {
            arguments.add("--listen");
            arguments.add(spec.findOption("--listen").originalStringValues().getLast());
        }
        if (certificate().isPresent() && certificate != null && key != null) {
            arguments.addAll(List.of("--tls-cert", certificate.toAbsolutePath().toString()));
            arguments.addAll(List.of("--tls-key", key.toAbsolutePath().toString()));
        }
        return arguments;
    }
}
