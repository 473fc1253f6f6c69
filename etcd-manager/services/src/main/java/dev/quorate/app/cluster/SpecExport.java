package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecWriter;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Gives the operator a cluster's spec, in the form that `cluster apply -f` reads.
public final class SpecExport {
    private SpecExport() {}

    public static String yaml(ClusterSpec spec) {
        return SpecWriter.yaml(spec);
    }

    /// Returns whether the spec has a hook, whose arguments may be secret.
    public static boolean mayHaveSecrets(ClusterSpec spec) {
        return !spec.withEndpointsHook(List.of()).equals(spec);
    }

    /// Writes the spec to a file with mode 0600.
    public static void write(ClusterSpec spec, Path file) throws IOException {
        requireNoOtherFile(file);
        DurableFiles.replace(file.toAbsolutePath(), yaml(spec).getBytes(StandardCharsets.UTF_8));
    }

    /// Advice names the same file for every change, so an earlier spec is replaced. A mistyped name
    /// must not replace a recovery kit or a key.
    private static void requireNoOtherFile(Path file) throws IOException {
        if (Files.exists(file) && !isSpec(file)) {
            throw ErrorCode.USAGE.error(
                    file + " already exists, and is not a spec",
                    Remedy.check("pass another file to --to-file"));
        }
    }

    private static boolean isSpec(Path file) throws IOException {
        try {
            return Files.isRegularFile(file) && UserText.read(file).contains("EtcdCluster");
        } catch (UserText.UnreadableException _) {
            return false;
        }
    }
}
