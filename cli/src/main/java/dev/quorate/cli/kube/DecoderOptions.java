package dev.quorate.cli.kube;

import dev.quorate.backup.kubernetes.EncryptionConfig;
import dev.quorate.backup.kubernetes.ObjectDecoder;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The options that describe how the API server stores objects.
final class DecoderOptions {
    @Option(
            names = "--encryption-config",
            paramLabel = "FILE",
            description =
                    "The API server's EncryptionConfiguration, to read values that are encrypted"
                            + " with aescbc, aesgcm or secretbox.")
    private @Nullable Path file;

    @Option(
            names = "--etcd-prefix",
            paramLabel = "PREFIX",
            description =
                    "The API server's --etcd-prefix, such as one tenant of a shared etcd (default:"
                            + " /registry, /kubernetes.io and /openshift.io).")
    private String prefix = "";

    ObjectDecoder decoder() throws IOException {
        return new ObjectDecoder(
                file == null ? EncryptionConfig.NONE : EncryptionConfig.read(file), prefix);
    }

    /// Returns the options that were given as command-line arguments.
    List<String> arguments() {
        var arguments = new ArrayList<String>();
        if (file != null) {
            arguments.addAll(List.of("--encryption-config", file.toString()));
        }
        if (!prefix.isEmpty()) {
            arguments.addAll(List.of("--etcd-prefix", prefix));
        }
        return arguments;
    }
}
