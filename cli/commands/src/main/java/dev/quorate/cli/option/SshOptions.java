package dev.quorate.cli.option;

import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.SshFormat;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The options that name a cluster's servers.
public final class SshOptions {
    @Option(
            names = "--ssh",
            paramLabel = "USER@HOST",
            split = ",",
            description =
                    "The cluster's servers, which Quorate reaches over SSH. Each is"
                            + " [USER@]HOST[:PORT].")
    private List<String> ssh = List.of();

    @Option(
            names = "--ssh-key",
            paramLabel = "FILE",
            description = "Private key for --ssh. Default: from OpenSSH's configuration.")
    private @Nullable Path key;

    /// Returns the distinct servers, in the given order.
    ///
    /// @throws ParameterException if a value is malformed
    public List<SshTarget> targets(CommandLine commandLine) {
        if (key != null && ssh.isEmpty()) {
            throw new ParameterException(commandLine, "--ssh-key requires --ssh");
        }
        return parse(ssh, Optional.ofNullable(key), commandLine);
    }

    /// Parses the values of `--ssh`.
    public static List<SshTarget> parse(
            List<String> values, Optional<Path> key, CommandLine commandLine) {
        try {
            return values.stream().distinct().map(text -> SshFormat.parse(text, key)).toList();
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, "--ssh: " + malformed.getMessage(), malformed);
        }
    }
}
