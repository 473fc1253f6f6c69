package dev.quorate.backup.status;

import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/// The number and size of the segments that are waiting for upload, read from the spool directory.
///
/// @param bytes the total size of the segments
public record SpoolState(int segments, long bytes) {
    private static final String SEGMENT = ".qlog.zst";
    private static final String ENCRYPTED_SEGMENT = SEGMENT + ".age";

    /// Returns the spool directory of a cluster.
    public static Path directory(StoredClusterState state) {
        return state.directory().resolve("spool");
    }

    public static SpoolState of(StoredClusterState state) throws IOException {
        var directory = directory(state);
        if (!Files.isDirectory(directory)) {
            return new SpoolState(0, 0);
        }
        var found = new Segments();
        Files.walkFileTree(directory, found);
        return new SpoolState(found.number, found.bytes);
    }

    /// Returns the spool of this machine or, if it is fuller, that of the last daemon that archived
    /// from a shared state.
    public static SpoolState ofAnyMachine(StoredClusterState state) throws IOException {
        var local = of(state);
        return ArchiverHeartbeat.read(state)
                .filter(last -> state.store().shared() && last.spooledSegments() > local.segments())
                .map(last -> new SpoolState(last.spooledSegments(), last.spooledBytes()))
                .orElse(local);
    }

    /// Counts segments, tolerating files that a running archiver deletes during the walk.
    private static final class Segments extends SimpleFileVisitor<Path> {
        private int number;
        private long bytes;

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (segment(file)) {
                number++;
                bytes += attributes.size();
            }
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException problem) throws IOException {
            if (problem instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
            }
            throw problem;
        }
    }

    private static boolean segment(Path file) {
        return file.toString().endsWith(SEGMENT) || file.toString().endsWith(ENCRYPTED_SEGMENT);
    }
}
