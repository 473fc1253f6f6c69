package dev.quorate.tests.support;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs etcdctl, which tests use as the reference.
///
/// @param deadline the time after which a command is killed
public record Etcdctl(EtcdTestBinaries programs, ClientCredentials tls, Duration deadline) {
    public Etcdctl(EtcdTestBinaries programs, ClientCredentials tls) {
        this(programs, tls, Duration.ofMinutes(1));
    }

    /// Runs one command and returns its standard output.
    ///
    /// @throws IllegalStateException if etcdctl fails
    public String run(Endpoint endpoint, String input, String... arguments)
            throws IOException, InterruptedException {
        var command =
                new ArrayList<>(
                        List.of(
                                programs.etcdctl().toString(),
                                "--endpoints=" + (tls.tls() ? "https://" : "http://") + endpoint));
        tls.caFile().ifPresent(file -> command.add("--cacert=" + file));
        tls.client()
                .ifPresent(client ->
                        command.addAll(
                                List.of(
                                        "--cert=" + client.certFile(),
                                        "--key=" + client.keyFile())));
        if (tls.login().isPresent()) {
            var login = tls.login().get();
            command.add(
                    "--user="
                            + login.user()
                            + ":"
                            + Files.readString(login.passwordFile()).strip());
        }
        command.addAll(List.of(arguments));
        var files = Files.createTempDirectory("etcdctl");
        try {
            var out = files.resolve("out");
            var errors = files.resolve("errors");
            var in = Files.writeString(files.resolve("in"), input);
            var builder =
                    new ProcessBuilder(command)
                            .redirectInput(in.toFile())
                            .redirectOutput(out.toFile())
                            .redirectError(errors.toFile());
            builder.environment().keySet().removeIf(variable -> variable.startsWith("ETCDCTL_"));
            builder.environment().put("ETCDCTL_API", "3");
            var process = builder.start();
            if (!process.waitFor(deadline)) {
                process.destroyForcibly();
                throw new IllegalStateException(
                        "etcdctl timed out after %ds: %s".formatted(deadline.toSeconds(), command));
            }
            var printed = Files.readString(out, StandardCharsets.UTF_8);
            if (process.exitValue() != 0) {
                throw new IllegalStateException(
                        "%s failed: %s%s".formatted(command, printed, Files.readString(errors)));
            }
            return printed;
        } finally {
            try (var left = Files.newDirectoryStream(files)) {
                for (var file : left) {
                    Files.delete(file);
                }
            }
            Files.delete(files);
        }
    }
}
