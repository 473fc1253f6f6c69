package dev.quorate.manager.host.ssh;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;

import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/// Unpacks a compressed tar archive that a script has written to its standard output.
public final class TarExtractor {
    private static final int BUFFER_BYTES = 1 << 16;

    private TarExtractor() {}

    /// Unpacks the output of an SSH command.
    static void unpack(Path output, Path target) throws IOException {
        unpack(output, SshConnection.scriptOutputOffset(output), target);
    }

    /// Writes only regular files, and only below `target`, whatever the server sent.
    ///
    /// @param offset the number of bytes before the archive
    public static void unpack(Path output, long offset, Path target) throws IOException {
        try (var in = new BufferedInputStream(Files.newInputStream(output))) {
            in.skipNBytes(offset);
            var tar = new TarArchiveInputStream(new GZIPInputStream(in, BUFFER_BYTES));
            for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                if (entry.isFile() && !entry.isSymbolicLink() && !entry.isLink()) {
                    var file = entry.resolveIn(target);
                    Files.createDirectories(
                            Objects.requireNonNull(file.getParent()), DurableFiles.OWNER_DIRECTORY);
                    DiskReserve.copy(tar, file);
                }
            }
        }
    }
}
