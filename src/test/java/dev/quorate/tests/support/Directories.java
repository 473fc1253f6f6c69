package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;

/// Copies and deletes directory trees.
public final class Directories {
    private Directories() {}

    /// Copies a directory recursively to a new path, and returns that path.
    public static Path copy(Path directory, Path target) throws IOException {
        try (var files = Files.walk(directory)) {
            for (var file : files.toList()) {
                Files.copy(file, target.resolve(directory.relativize(file)));
            }
        }
        return target;
    }

    /// Deletes a directory recursively, if it exists.
    public static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (var files = Files.walk(directory)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
