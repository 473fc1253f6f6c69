package dev.quorate.cli.option;

import dev.quorate.manager.spec.value.EtcdVersion;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/// What `--etcd-version` of a new cluster may say.
public final class EtcdVersionOption {
    private EtcdVersionOption() {}

    /// @throws ParameterException when it is no version, or one that no cluster may be taken to
    public static EtcdVersion parse(String text, CommandLine commandLine) {
        try {
            var version = EtcdVersion.parse(text);
            version.refusedAsTarget()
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
