package dev.quorate.backup.store.fs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/// Iterates over the objects under a directory in key order, holding one directory per level in
/// memory.
final class DirectoryListing implements Iterator<StoredObject> {
    /// @param orderedName the name, with a trailing slash for a directory, so that its content
    ///   sorts after `name-2` and `name.json` as the full keys do
    private record Entry(Path path, String orderedName, BasicFileAttributes attributes) {}

    /// The most entries whose attributes one call reads. On NFS, each can be a request.
    private static final int BATCH_ENTRIES_MAX = 200;

    private final Path root;
    private final DirectoryCalls calls;
    private final Deque<Iterator<Entry>> levels = new ArrayDeque<>();
    private Optional<StoredObject> next = Optional.empty();

    /// @param folder the root or a directory under it; it need not exist
    DirectoryListing(Path root, DirectoryCalls calls, Path folder) throws IOException {
        this.root = root;
        this.calls = calls;
        levels.push(entries(folder).iterator());
    }

    @Override
    public boolean hasNext() {
        while (next.isEmpty() && !levels.isEmpty()) {
            advance();
        }
        return next.isPresent();
    }

    @Override
    public StoredObject next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        var object = next.orElseThrow();
        next = Optional.empty();
        return object;
    }

    private void advance() {
        var level = levels.element();
        if (!level.hasNext()) {
            levels.pop();
            return;
        }
        var entry = level.next();
        if (entry.attributes().isDirectory()) {
            levels.push(descend(entry.path()).iterator());
        } else if (entry.attributes().isRegularFile()) {
            next =
                    ObjectKey.ofListed(root.relativize(entry.path()).toString())
                            .map(key -> stored(key, entry.attributes()));
        }
    }

    static StoredObject stored(ObjectKey key, BasicFileAttributes attributes) {
        return new StoredObject(key, attributes.size(), attributes.lastModifiedTime().toInstant());
    }

    private List<Entry> descend(Path directory) {
        try {
            return entries(directory);
        } catch (ClosedByInterruptException interrupted) {
            throw new UncheckedIOException(interrupted);
        } catch (IOException e) {
            throw DirectoryFailures.ofListing(e, root);
        }
    }

    private List<Entry> entries(Path directory) throws IOException {
        List<Path> paths = calls.get(() -> visible(directory));
        var entries = new ArrayList<Entry>();
        for (int first = 0; first < paths.size(); first += BATCH_ENTRIES_MAX) {
            List<Path> batch =
                    paths.subList(first, Math.min(paths.size(), first + BATCH_ENTRIES_MAX));
            entries.addAll(calls.get(() -> existing(batch)));
        }
        entries.sort(Comparator.comparing(Entry::orderedName));
        return entries;
    }

    private static List<Path> visible(Path directory) throws IOException {
        var visible = new ArrayList<Path>();
        try (var paths = Files.newDirectoryStream(directory)) {
            for (var path : paths) {
                if (!path.getFileName().toString().startsWith(".")) {
                    visible.add(path);
                }
            }
        } catch (NoSuchFileException | NotDirectoryException _) {
            return List.of();
        } catch (DirectoryIteratorException broken) {
            throw broken.getCause();
        }
        return visible;
    }

    private static List<Entry> existing(List<Path> paths) throws IOException {
        var entries = new ArrayList<Entry>();
        for (Path path : paths) {
            entry(path).ifPresent(entries::add);
        }
        return entries;
    }

    private static Optional<Entry> entry(Path path) throws IOException {
        try {
            var attributes = Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
            var name = path.getFileName().toString();
            return Optional.of(
                    new Entry(path, attributes.isDirectory() ? name + "/" : name, attributes));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }
}
