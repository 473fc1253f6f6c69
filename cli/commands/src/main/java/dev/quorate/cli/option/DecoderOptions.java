package dev.quorate.cli.option;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.kubernetes.EncryptionConfig;
import dev.quorate.backup.kubernetes.ObjectDecoder;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The options that describe how the API server stores objects.
public final class DecoderOptions {
    @Option(
            names = "--encryption-config",
            paramLabel = "FILE",
            description =
                    "The API server's EncryptionConfiguration, to read values that are encrypted"
                        + " with aescbc, aesgcm or secretbox. Not needed if --identity opens the"
                        + " saved control plane files.")
    private @Nullable Path file;

    @Option(
            names = "--etcd-prefix",
            paramLabel = "PREFIX",
            description =
                    "The API server's --etcd-prefix, such as one tenant of a shared etcd (default:"
                            + " /registry, /kubernetes.io and /openshift.io).")
    private String prefix = "";

    private @Nullable EncryptionConfig given;

    public ObjectDecoder decoder() throws IOException {
        return new ObjectDecoder(given(), prefix);
    }

    /// Returns a decoder that also has the keys of the cluster's saved control plane files.
    public ObjectDecoder decoder(BackupScope scope) throws IOException {
        return new ObjectDecoder(given().withSaved(scope.savedFiles(), scope.identities()), prefix);
    }

    /// Reads the file once, because it may be a pipe.
    private EncryptionConfig given() throws IOException {
        if (given == null) {
            given = file == null ? EncryptionConfig.NONE : EncryptionConfig.read(file);
        }
        return given;
    }

    /// Returns the options that were given as command-line arguments.
    public List<String> arguments() {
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
