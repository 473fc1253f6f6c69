package dev.quorate.manager.state.etcd;

import dev.quorate.Text;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;

/// The copies on this machine of the files that etcd holds as encrypted archives.
///
/// The processes of a machine share the copies. For each copy, a marker names the archive that it
/// was made from, and a file lock excludes other updates.
final class FileCopies {
    private static final Logger LOG = LoggerFactory.getLogger(FileCopies.class);

    /// Marks a copy that may differ from every archive.
    private static final String CHANGING = "changing";

    private static final Pattern NAME = Pattern.compile("(?!\\.\\.?$)[^/\\x00]+");

    private final Path root;
    private final StateCipher cipher;
    private final Supplier<String> storeId;
    private final ToLongFunction<String> revisions;

    /// The entries of a file or a directory tree, parents first.
    record Archive(int format, List<Item> items) {}

    /// A regular file if it has content, a symbolic link if it has a target, or else a directory.
    ///
    /// @param path relative to the archived path
    /// @param content in Base64
    record Item(String path, String mode, Optional<String> content, Optional<String> target) {
        boolean directory() {
            return content.isEmpty() && target.isEmpty();
        }
    }

    /// Stores an archive, or deletes it if it is empty.
    interface Upload {
        void store(Optional<byte[]> archive) throws IOException;
    }

    /// @param revisions returns the counter of a key's archive, which rises with every write
    FileCopies(
            Path root,
            StateCipher cipher,
            Supplier<String> storeId,
            ToLongFunction<String> revisions) {
        this.revisions = revisions;
        this.root = root;
        this.cipher = cipher;
        this.storeId = storeId;
    }

    Path path(String key) {
        return root.resolve(key);
    }

    private Path marker(String key) {
        return root.resolve("copies").resolve(storeId.get()).resolve(key.replace('/', '+'));
    }

    FileLock lock(String key) throws IOException {
        var marker = marker(key);
        DurableFiles.directory(marker.resolveSibling(""));
        return FileLock.of(Path.of(marker + ".lock"));
    }

    /// Returns a name for encrypted data: its final authentication tag.
    static String tag(byte[] encrypted) {
        return HexFormat.of()
                .formatHex(encrypted, Math.max(0, encrypted.length - 16), encrypted.length);
    }

    /// Returns the version of a local copy. It includes a file's stamp, so that a spec that was
    /// edited on one machine is not used.
    private String version(String key, byte[] archive) throws IOException {
        return tag(archive)
                + " "
                + (Files.isDirectory(path(key)) ? "directory" : StateStamp.of(path(key)));
    }

    /// Returns whether the local copy matches the archive in the state. Files without a marker are
    /// not a copy, and are never deleted: they may be about to be migrated.
    boolean isCurrent(String key, Optional<byte[]> archive) throws IOException {
        try {
            var marked = Files.readString(marker(key));
            return archive.isPresent() && marked.equals(version(key, archive.get()));
        } catch (NoSuchFileException _) {
            return archive.isEmpty();
        }
    }

    /// Makes the copy match an archive. The caller holds [#lock].
    void update(String key, Optional<byte[]> archive) throws IOException {
        if (!isCurrent(key, archive)) {
            if (archive.isPresent()) {
                quarantineIfNewer(key);
            }
            mark(key, CHANGING);
            unpack(path(key), items(key, archive));
            mark(key, archive);
        }
    }

    /// Saves a copy that is newer than the state, which was then restored from a backup. It may
    /// have the only keys that the members trust.
    private void quarantineIfNewer(String key) throws IOException {
        var file = revisionFile(key);
        long copied = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        if (copied > revisions.applyAsLong(key)) {
            var quarantine = root.resolve("quarantine").resolve("revision-" + copied).resolve(key);
            if (!Files.exists(quarantine)) {
                unpack(quarantine, pack(path(key)));
            }
            LOG.warn(
                    "the state has an older {} than this machine; the newer one is saved in {}; to"
                            + " use it, see \"Restore the state cluster\" in"
                            + " docs/guide/managers.md",
                    key,
                    quarantine);
        }
    }

    private Path revisionFile(String key) {
        return Path.of(marker(key) + ".revision");
    }

    /// Changes the copy and uploads it. After a failure, the copy is as before. The caller holds
    /// [#lock].
    void change(String key, Optional<byte[]> archive, StateStore.FileChange change, Upload upload)
            throws IOException {
        update(key, archive);
        DurableFiles.directory(path(key).resolveSibling(""));
        var before = pack(path(key));
        if (archive.isPresent() || before.isEmpty()) {
            mark(key, CHANGING);
        }
        var stored = archive;
        try {
            change.run();
            var after = contained(key, pack(path(key)));
            if (!after.equals(items(key, archive))) {
                var next =
                        after.isEmpty()
                                ? Optional.<byte[]>empty()
                                : Optional.of(
                                        cipher.encrypt(
                                                JsonFormat.mapper()
                                                        .writeValueAsBytes(new Archive(1, after))));
                upload.store(next);
                stored = next;
            }
        } catch (IOException | RuntimeException failed) {
            unpack(path(key), before);
            mark(key, archive);
            throw failed;
        }
        mark(key, stored);
    }

    private void mark(String key, Optional<byte[]> archive) throws IOException {
        if (archive.isPresent()) {
            DurableFiles.replace(
                    revisionFile(key),
                    Long.toString(revisions.applyAsLong(key)).getBytes(StandardCharsets.UTF_8));
            mark(key, version(key, archive.get()));
        } else {
            Files.deleteIfExists(marker(key));
        }
    }

    private void mark(String key, String version) throws IOException {
        DurableFiles.replace(marker(key), version.getBytes(StandardCharsets.UTF_8));
    }

    private List<Item> items(String key, Optional<byte[]> archive) throws IOException {
        return archive.isEmpty()
                ? List.of()
                : contained(
                        key,
                        JsonFormat.mapper()
                                .readValue(cipher.decrypt(archive.get()), Archive.class)
                                .items());
    }

    /// Checks that each entry is in a directory of the archive, and that each link names a sibling.
    /// Unpacking then never passes through a link, and no chain of links leaves the tree.
    private static List<Item> contained(String key, List<Item> items) throws IOException {
        var directories = new HashSet<String>();
        var paths = new HashSet<String>();
        for (var item : items) {
            var path = item.path();
            var safe =
                    path.isEmpty()
                            ? item.target().isEmpty()
                            : directories.contains(parent(path))
                                    && NAME.matcher(path.substring(path.lastIndexOf('/') + 1))
                                            .matches()
                                    && !path.startsWith("/")
                                    && item.target().stream().allMatch(NAME.asMatchPredicate());
            if (!safe || !paths.add(path)) {
                throw new IOException(
                        "cannot share %s: a link or a path leads out of its directory"
                                .formatted(Text.printable(key + "/" + path)));
            }
            if (item.directory()) {
                directories.add(path);
            }
        }
        return items;
    }

    private static String parent(String path) {
        return path.substring(0, Math.max(0, path.lastIndexOf('/')));
    }

    private static List<Item> pack(Path top) throws IOException {
        if (!Files.exists(top, LinkOption.NOFOLLOW_LINKS)) {
            return List.of();
        }
        var items = new ArrayList<Item>();
        try (var tree = Files.walk(top)) {
            for (var path : tree.sorted().toList()) {
                var file =
                        Files.readAttributes(
                                path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
                items.add(
                        new Item(
                                top.relativize(path).toString(),
                                PosixFilePermissions.toString(file.permissions()),
                                file.isRegularFile()
                                        ? Optional.of(
                                                Base64.getEncoder()
                                                        .encodeToString(Files.readAllBytes(path)))
                                        : Optional.empty(),
                                file.isSymbolicLink()
                                        ? Optional.of(Files.readSymbolicLink(path).toString())
                                        : Optional.empty()));
            }
        }
        return items;
    }

    /// Replaces each entry atomically, and links after their targets, because other processes read
    /// the copy without a lock.
    private static void unpack(Path top, List<Item> items) throws IOException {
        var present = pack(top);
        DurableFiles.directory(top.resolveSibling(""));
        for (var item :
                items.stream()
                        .sorted(Comparator.comparing(one -> one.target().isPresent()))
                        .toList()) {
            if (!present.contains(item)) {
                place(top.resolve(item.path()), item);
            }
        }
        var wanted = items.stream().map(Item::path).toList();
        var directories = items.stream().filter(Item::directory).map(Item::path).toList();
        for (var item : present) {
            // Any other parent is deleted as a whole, or has become a file or a link.
            if (!wanted.contains(item.path())
                    && (item.path().isEmpty() || directories.contains(parent(item.path())))) {
                DurableFiles.deleteTree(top.resolve(item.path()));
            }
        }
    }

    private static void place(Path path, Item item) throws IOException {
        var directory = item.directory();
        if (directory != Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            DurableFiles.deleteTree(path);
        }
        if (item.target().isPresent()) {
            var draft = path.resolveSibling("." + UUID.randomUUID() + ".partial");
            DurableFiles.rename(
                    Files.createSymbolicLink(draft, Path.of(item.target().get())), path);
            return;
        }
        if (directory) {
            DurableFiles.directory(path);
        } else {
            DurableFiles.replace(path, Base64.getDecoder().decode(item.content().orElseThrow()));
        }
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(item.mode()));
    }
}
