package dev.quorate.certs;

import dev.quorate.certs.FileOperation.Delete;
import dev.quorate.certs.FileOperation.MakeDirectory;
import dev.quorate.certs.FileOperation.MakeLink;
import dev.quorate.certs.FileOperation.Rename;
import dev.quorate.certs.FileOperation.Sync;
import dev.quorate.certs.FileOperation.WriteFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Plans the file operations of a crash-atomic write.
///
/// Each version of a pair is stored in its own directory, called a generation, and the symbolic
/// link `current` points to the valid one. A write syncs the new generation first and then replaces
/// the link by a rename. The previous generation is kept until the next write, because a reader may
/// have just resolved the link. The next write also deletes leftovers of an interrupted write.
final class DurableWrite {
    static final String CURRENT = "current";
    static final String CERTIFICATE = "cert.pem";
    static final String KEY = "key.pem";
    static final String TRUSTED = "ca.pem";

    private static final String NEXT = "current.next";
    private static final String GENERATION = "[0-9]{6,}";

    private DurableWrite() {}

    /// Returns the operations that make `credentials` the current pair in `directory`.
    static List<FileOperation> pair(Path directory, TlsCredentials credentials) throws IOException {
        var operations = new ArrayList<>(directories(directory));
        var entries = entries(directory);
        var current = directory.resolve(CURRENT);
        operations.addAll(leftovers(directory, entries));

        long newest = newest(entries);
        var generation = generation(directory, newest + 1);
        operations.add(new MakeDirectory(generation));
        operations.addAll(
                file(
                        generation.resolve(CERTIFICATE),
                        Pem.encode(credentials.chain()),
                        FileOperation.ALL_MAY_READ));
        operations.addAll(
                file(
                        generation.resolve(KEY),
                        Pem.encode(credentials.key()),
                        FileOperation.OWNER_ONLY));
        operations.addAll(
                file(
                        generation.resolve(TRUSTED),
                        Pem.encode(credentials.trusted()),
                        FileOperation.ALL_MAY_READ));
        operations.add(new Sync(generation));
        operations.add(new Sync(directory));

        var next = directory.resolve(NEXT);
        operations.add(new MakeLink(next, generation.getFileName()));
        if (Files.isDirectory(current, LinkOption.NOFOLLOW_LINKS)) {
            // The pair was copied with links dereferenced, and a link cannot replace a directory. A
            // crash right after this rename leaves no current pair; the next renewal creates one.
            operations.add(new Rename(current, generation(directory, newest)));
        }
        operations.add(new Rename(next, current));
        operations.add(new Sync(directory));
        return List.copyOf(operations);
    }

    private static Path generation(Path directory, long number) {
        return directory.resolve("%06d".formatted(number));
    }

    /// Returns the operations that write a private key file.
    static List<FileOperation> key(Path file, String pem) throws IOException {
        var directory = file.toAbsolutePath().getParent();
        if (directory == null) {
            throw new IllegalArgumentException(file + " is no file");
        }
        var operations = new ArrayList<>(directories(directory));
        var partial = directory.resolve(file.getFileName() + ".partial");
        operations.add(new Delete(partial));
        operations.addAll(file(partial, pem, FileOperation.OWNER_ONLY));
        operations.add(new Rename(partial, file));
        operations.add(new Sync(directory));
        return List.copyOf(operations);
    }

    /// Returns the operations that delete a directory recursively, without following links.
    static List<FileOperation> delete(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.sorted(Comparator.reverseOrder()).<FileOperation>map(Delete::new).toList();
        }
    }

    static void apply(List<FileOperation> operations) throws IOException {
        for (var operation : operations) {
            operation.apply();
        }
    }

    private static List<FileOperation> file(Path file, String content, String mode) {
        return List.of(new WriteFile(file, content, mode), new Sync(file));
    }

    private static List<FileOperation> directories(Path directory) {
        var parent = directory.toAbsolutePath().getParent();
        if (parent == null || Files.isDirectory(directory)) {
            return List.of();
        }
        var operations = new ArrayList<>(directories(parent));
        operations.add(new MakeDirectory(directory));
        operations.add(new Sync(parent));
        return operations;
    }

    private static List<Path> entries(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(directory)) {
            return all.sorted().toList();
        }
    }

    /// Deletes only names that a write creates, so that files added by a user are kept.
    private static List<FileOperation> leftovers(Path directory, List<Path> entries)
            throws IOException {
        var current = directory.resolve(CURRENT);
        var valid =
                Files.isSymbolicLink(current)
                        ? directory.resolve(Files.readSymbolicLink(current))
                        : current;
        var operations = new ArrayList<FileOperation>();
        for (var entry : entries) {
            var name = entry.getFileName().toString();
            if (!entry.equals(valid) && (name.equals(NEXT) || name.matches(GENERATION))) {
                operations.addAll(delete(entry));
            }
        }
        return operations;
    }

    private static long newest(List<Path> entries) {
        return entries.stream()
                .map(entry -> entry.getFileName().toString())
                .filter(name -> name.matches(GENERATION))
                .mapToLong(Long::parseLong)
                .max()
                .orElse(0);
    }
}
