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
        try {
            var version = EtcdVersion.parse(text);
            version.dataLossBug()
                    .ifPresent(reason -> {
                        throw new ParameterException(commandLine, "--etcd-version: " + reason);
                    });
            return version;
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, "--etcd-version: " + malformed.getMessage(), malformed);
        }
    }
}
