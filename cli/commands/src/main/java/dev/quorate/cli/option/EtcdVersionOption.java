package dev.quorate.cli.option;

import dev.quorate.manager.spec.value.EtcdVersion;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/// Parses the `--etcd-version` of a new cluster.
public final class EtcdVersionOption {
    private EtcdVersionOption() {}

    /// Parses a version.
    ///
    /// @throws ParameterException if the version is malformed or not allowed for clusters
    public static EtcdVersion parse(String text, CommandLine commandLine) {
        return parse("--etcd-version", text, commandLine);
    }

    /// Parses the version in the named argument.
    public static EtcdVersion parse(String argument, String text, CommandLine commandLine) {
        try {
            var version = EtcdVersion.parse(text);
            version.dataLossBug()
                    .ifPresent(reason -> {
                        throw new ParameterException(commandLine, argument + ": " + reason);
                    });
            return version;
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, argument + ": " + malformed.getMessage(), malformed);
        }
    }
}
