package dev.quorate.backup.store.fs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.KeyPrefix;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.PutResult.AlreadyExists;
import dev.quorate.backup.store.PutResult.Stored;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Kind;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.value.StoreAddress;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// A backup store in a directory. Each object is a file, and its key is the path under the root.
///
/// A file is written under a temporary name, synced, and then given its final name. A conditional
/// put uses a hard link, which only one of two writers can create. A crash leaves either a complete
/// object or a partial file that is never listed. All file access goes through [DirectoryCalls].
public final class DirectoryStore implements BackupStore {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryStore.class);

    /// Limits retries when a concurrent delete removes the empty directory between its creation and
    /// the link.
    private static final int PUBLISH_ATTEMPTS_MAX = 10;

    private final Path root;
    private final DirectoryCalls calls;
    private final DirectoryFiles files;
    private final PartialFiles partials;

    public DirectoryStore(Path root, StoreSettings settings) {
        this.root = root;
        this.calls = new DirectoryCalls(root, settings);
        this.files = new DirectoryFiles(root, calls);
        this.partials = new PartialFiles(root, settings.abandonedAfter());
        DiskReserve.register(root, "spec.backup.store or --store");
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        count(Kind.PUT);
        var _ = locate(key);
        try (var partial = nextPartial()) {
            var digest = partial.write(source, isRecord(key));
            return publish(partial, key, digest, condition);
        }
    }

    private void count(Kind kind) {
        StoreRequests.count(new StoreAddress.Directory(root), kind);
    }

    private Path locate(ObjectKey key) throws IOException {
        return calls.get(() -> files.locate(key));
    }

    /// Records may use the reserve, because pruning writes one before it frees any space.
    private static boolean isRecord(ObjectKey key) {
        return key.text().endsWith(".json");
    }

    private PartialFile nextPartial() throws IOException {
        try {
            return new PartialFile(root, calls, calls.get(() -> partials.next(Instant.now())));
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    private PutResult publish(
            PartialFile partial, ObjectKey key, ContentDigest digest, PutCondition condition)
            throws IOException {
        for (var attempt = 0; attempt < PUBLISH_ATTEMPTS_MAX; attempt++) {
            var target = locate(key);
            try {
                calls.run(() -> files.createParents(target));
                switch (condition) {
                    case IF_ABSENT -> partial.link(target);
                    case ALWAYS -> partial.replace(target);
                }
                calls.run(() -> DurableFiles.syncParent(target));
                return new Stored(digest.bytes(), digest.sha256());
            } catch (FileAlreadyExistsException _) {
                var found = compare(key, target, digest);
                if (found.isPresent()) {
                    return found.get();
                }
            } catch (NoSuchFileException e) {
                LOG.atDebug()
                        .addKeyValue("key", key)
                        .setCause(e)
                        .log("directory was deleted concurrently; retrying");
            } catch (IOException e) {
                throw DirectoryFailures.of(e, root);
            }
        }
        throw DirectoryFailures.unexpectedFile(
                locate(key), "repeatedly being deleted by another process");
    }

    /// Compares the existing object with the written content. Returns empty if it was deleted in
    /// the meantime.
    private Optional<PutResult> compare(ObjectKey key, Path target, ContentDigest digest)
            throws IOException {
        var existing = find(key);
        if (existing.isEmpty()) {
            return Optional.empty();
        }
        if (existing.get().bytes() != digest.bytes()) {
            return Optional.of(new AlreadyExists(existing.get()));
        }
        try (var in = open(key, 0)) {
            if (!ContentDigest.of(in).equals(digest)) {
                return Optional.of(new AlreadyExists(existing.get()));
            }
            // Its writer may have crashed before syncing the directory.
            calls.run(() -> DurableFiles.syncParent(target));
            return Optional.of(new Stored(digest.bytes(), digest.sha256()));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        count(Kind.GET);
        return calls.get(() -> openFile(key, offset));
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        count(Kind.GET);
        return calls.get(() -> {
            try (var file = OpenFile.open(files.locate(key))) {
                return file.read(offset, length);
            } catch (NoSuchFileException e) {
                throw e;
            } catch (IOException e) {
                throw DirectoryFailures.of(e, root);
            }
        });
    }

    private InputStream openFile(ObjectKey key, long offset) throws IOException {
        var path = files.locate(key);
        if (stat(key, path).isEmpty()) {
            throw new NoSuchFileException(path.toString());
        }
        try {
            var channel = FileChannel.open(path, StandardOpenOption.READ, NOFOLLOW_LINKS);
            long size = channel.size();
            if (offset < 0 || offset > size) {
                channel.close();
                throw new IllegalArgumentException(
                        "offset %d is out of range for %s".formatted(offset, path));
            }
            return new ObjectStream(calls, channel, offset, size);
        } catch (NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        count(Kind.LIST);
        calls.run(files::requireRoot);
        var start = folder.isEmpty() ? root : locate(KeyPrefix.key(folder));
        try {
            var listing = new DirectoryListing(root, calls, start);
            return StreamSupport.stream(
                    Spliterators.spliteratorUnknownSize(
                            listing,
                            Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.DISTINCT),
                    false);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        count(Kind.HEAD);
        return calls.get(() -> stat(key, files.locate(key)));
    }

    private Optional<StoredObject> stat(ObjectKey key, Path path) throws IOException {
        try {
            var attributes = Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
            if (!attributes.isRegularFile()) {
                throw DirectoryFailures.unexpectedFile(path, "not a regular file");
            }
            return Optional.of(DirectoryListing.stored(key, attributes));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (IOException e) {
            if (DirectoryFailures.isNotADirectory(e)) {
                return Optional.empty();
            }
            throw DirectoryFailures.of(e, root);
        }
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        count(Kind.DELETE);
        if (calls.get(() -> stat(key, files.locate(key))).isEmpty()) {
            return;
        }
        var path = locate(key);
        try {
            calls.run(() -> {
                Files.deleteIfExists(path);
                DurableFiles.syncParent(path);
                files.deleteEmptyParents(path);
            });
        } catch (NoSuchFileException e) {
            LOG.atDebug()
                    .addKeyValue("key", key)
                    .setCause(e)
                    .log("object was deleted concurrently");
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    @Override
    public StoreCapabilities capabilities() {
        return StoreCapabilities.DIRECTORY;
    }

    @Override
    public void close() {
        // No resources are held between calls.
    }
}
