package dev.quorate.tests.local.snapshots;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/// Inspects the files of a store while another process writes to it.
///
/// @param root the root of a directory store, or the data directory of an S3 server
record StoreTree(Path root) {
    private static final String MANIFEST = "manifest.json";
    private static final String DATA = "data.zst";

    /// Lists all files. A file that is deleted concurrently may or may not be included.
    List<Path> files() throws IOException {
        var found = new ArrayList<Path>();
        Files.walkFileTree(
                root,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        found.add(file);
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException gone) {
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult postVisitDirectory(Path visited, IOException gone) {
                        return FileVisitResult.CONTINUE;
                    }
                });
        return found;
    }

    /// Returns the total size of the files.
    long bytes() throws IOException {
        return files().stream().mapToLong(file -> file.toFile().length()).sum();
    }

    /// Lists the data files without a manifest.
    List<Path> orphans() throws IOException {
        return files().stream()
                .filter(file -> file.endsWith(DATA))
                .filter(data -> !Files.exists(data.resolveSibling(MANIFEST)))
                .toList();
    }

    /// Lists the data files with a manifest.
    List<Path> complete() throws IOException {
        return files().stream()
                .filter(file -> file.endsWith(DATA))
                .filter(data -> Files.exists(data.resolveSibling(MANIFEST)))
                .toList();
    }
}
