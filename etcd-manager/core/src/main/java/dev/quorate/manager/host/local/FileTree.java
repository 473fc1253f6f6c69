package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/// Measures and copies directory trees without following symbolic links.
final class FileTree {
    private FileTree() {}

    /// Returns the total size of the regular files.
    static long bytes(Path directory) throws IOException {
        var total = new long[1];
        walk(
                directory,
                (_, attributes) -> total[0] += attributes.isRegularFile() ? attributes.size() : 0);
        return total[0];
    }

    /// Copies a directory to a new location and syncs the copy, contents before names.
    static void copyDurably(Path from, Path to) throws IOException {
        DiskReserve.require(to, bytes(from));
        walk(
                from,
                (file, attributes) -> {
                    var target = to.resolve(from.relativize(file));
                    if (attributes.isDirectory()) {
                        Files.createDirectory(target, DurableFiles.OWNER_DIRECTORY);
                    } else {
                        DiskReserve.copy(file, target, NOFOLLOW_LINKS);
                    }
                });
        walk(
                to,
                (file, attributes) -> {
                    if (!attributes.isSymbolicLink()) {
                        DurableFiles.sync(file);
                    }
                });
        DurableFiles.syncParent(to);
    }

    private static void walk(Path directory, Visit visit) throws IOException {
        Files.walkFileTree(
                directory,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(
                            Path entered, BasicFileAttributes attributes) throws IOException {
                        visit.visit(entered, attributes);
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                            throws IOException {
                        visit.visit(file, attributes);
                        return FileVisitResult.CONTINUE;
                    }
                });
    }

    @FunctionalInterface
    private interface Visit {
        void visit(Path file, BasicFileAttributes attributes) throws IOException;
    }
}
