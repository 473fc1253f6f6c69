package dev.quorate.manager.host.ssh;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.ExternalCommand;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// The key that a server presents, as in a line of a `known_hosts` file.
///
/// @param name the name under which ssh looks the key up, such as `[192.0.2.11]:2222`
/// @param refusal why ssh does not trust the key; empty if it does
public record HostKey(
        String name, String type, String base64, Optional<OperatorException> refusal) {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// Reads a server's key. Unlike ssh-keyscan, ssh follows the user's aliases and jump hosts.
    public static HostKey offeredBy(SshConnection connection)
            throws IOException, InterruptedException {
        var refusal = refusal(connection);
        var file = Files.createTempFile("quorate-host-key", "");
        try {
            var command = new ArrayList<>(List.of("ssh"));
            // The host is not trusted yet, so no credentials are offered and the login fails.
            for (var setting :
                    List.of(
                            "PreferredAuthentications=none",
                            "StrictHostKeyChecking=accept-new",
                            "UserKnownHostsFile=\"%s\"".formatted(file),
                            "GlobalKnownHostsFile=/dev/null",
                            "VerifyHostKeyDNS=no",
                            "HashKnownHosts=no",
                            "ControlPath=none")) {
                command.addAll(List.of("-o", setting));
            }
            command.addAll(connection.sshOptions());
            command.addAll(List.of("--", connection.destination(), "true"));
            var result = run(command);
            var fields = Files.readString(file).strip().split("\\s+");
            if (fields.length < 3) {
                throw new IOException("cannot read the host key: " + result.lastLine());
            }
            return new HostKey(fields[0], fields[1], fields[2], refusal);
        } finally {
            Files.delete(file);
        }
    }

    private static Optional<OperatorException> refusal(SshConnection connection)
            throws IOException, InterruptedException {
        try {
            connection.run("", List.of(), TIMEOUT);
            return Optional.empty();
        } catch (SshException e) {
            return switch (e.error().code()) {
                case SSH_HOST_KEY_UNKNOWN, SSH_HOST_KEY_CHANGED -> Optional.of(e.error());
                case SSH_LOGIN_FAILED, SSH_SUDO_FAILED -> Optional.empty();
                default -> throw e;
            };
        }
    }

    /// Returns the fingerprint as `ssh-keygen -l` prints it.
    public String fingerprint() {
        return fingerprint(base64);
    }

    static String fingerprint(String base64) {
        return "SHA256:"
                + Base64.getEncoder()
                        .withoutPadding()
                        .encodeToString(
                                Sha256.newDigest().digest(Base64.getDecoder().decode(base64)));
    }

    /// Makes this key the host's only key in a `known_hosts` file.
    public void recordIn(Path file) throws IOException, InterruptedException {
        if (Files.exists(file)
                && refusal.filter(error -> error.code() == ErrorCode.SSH_HOST_KEY_CHANGED)
                        .isPresent()) {
            // ssh-keygen also finds hashed names. It keeps the previous file as FILE.old.
            var owner = Files.getOwner(file);
            var removal =
                    run(List.of("ssh-keygen", "-R", name, "-f", file.toRealPath().toString()));
            if (!removal.succeeded()) {
                throw new IOException(
                        "cannot remove the old key from %s: %s"
                                .formatted(file, removal.lastLine()));
            }
            Files.setOwner(file, owner);
        }
        append(file, "%s %s %s\n".formatted(name, type, base64));
    }

    /// Returns the lines that ssh uses for a host, from all `known_hosts` files that it reads.
    public static String recorded(SshConnection connection)
            throws IOException, InterruptedException {
        Map<String, String> config = configuration(connection);
        var host = config.getOrDefault("hostname", connection.destination());
        var port = config.getOrDefault("port", "22");
        var name =
                config.getOrDefault(
                        "hostkeyalias", port.equals("22") ? host : "[%s]:%s".formatted(host, port));
        // The output does not quote paths, and the state directory may have a space.
        var files = new LinkedHashSet<>(List.of(connection.knownHosts().toString()));
        for (var option : List.of("globalknownhostsfile", "userknownhostsfile")) {
            files.addAll(List.of(config.getOrDefault(option, "").split(" ", -1)));
        }
        var lines = new LinkedHashSet<String>();
        for (var file : files) {
            if (Files.isRegularFile(Path.of(file))) {
                var found = run(List.of("ssh-keygen", "-F", name, "-f", file));
                found.output()
                        .lines()
                        .filter(line -> found.succeeded() && !line.startsWith("#"))
                        .forEach(line -> lines.add(line + "\n"));
            }
        }
        return String.join("", lines);
    }

    /// Returns the name or address that ssh connects to, which differs from an alias. Does not
    /// connect.
    public static String hostName(SshConnection connection)
            throws IOException, InterruptedException {
        return configuration(connection).getOrDefault("hostname", connection.destination());
    }

    private static Map<String, String> configuration(SshConnection connection)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("ssh", "-G"));
        command.addAll(connection.sshOptions());
        command.addAll(List.of("--", connection.destination()));
        ExternalCommand.Result result;
        try {
            result = run(command);
        } catch (IOException missing) {
            throw connection.failures().notLaunched(missing);
        }
        if (!result.succeeded()) {
            throw new IOException("cannot read the SSH configuration: " + result.lastLine());
        }
        var config = new HashMap<String, String>();
        result.output()
                .lines()
                .map(line -> line.split(" ", 2))
                .forEach(pair -> config.put(pair[0], pair[pair.length - 1]));
        return config;
    }

    /// Appends lines to a `known_hosts` file, which is created if necessary.
    public static void append(Path file, String lines) throws IOException {
        if (!Files.exists(file)) {
            DurableFiles.directoryOfOwner(Objects.requireNonNull(file.getParent()));
            DurableFiles.replace(file, new byte[0]);
            DurableFiles.giveToOwner(file);
        }
        var content = Files.readString(file, StandardCharsets.ISO_8859_1);
        var separator = content.isEmpty() || content.endsWith("\n") ? "" : "\n";
        Files.writeString(
                file, separator + lines, StandardOpenOption.APPEND, StandardOpenOption.SYNC);
    }

    private static ExternalCommand.Result run(List<String> command)
            throws IOException, InterruptedException {
        return new ExternalCommand(command, Path.of("/"), System.getenv()).run(TIMEOUT);
    }
}
