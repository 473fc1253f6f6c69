package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.SnapshotState.Lease;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BoltFile;
import dev.quorate.backup.snapshot.bolt.BucketCursor;
import dev.quorate.backup.snapshot.bolt.BucketHeader;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;
import dev.quorate.backup.snapshot.mvcc.FileHistory;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.HashKvReader;
import dev.quorate.backup.snapshot.mvcc.KeyIndex;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/// Reads an etcd snapshot without running etcd. The file is the output of `etcdctl snapshot save`
/// or the database of a stopped member. It is memory-mapped read-only and may be larger than the
/// heap.
///
/// The content is untrusted. For any input, a read finishes in time proportional to the file size
/// and either returns a result or throws a [SnapshotException]. An open file is thread-safe, but
/// its cursors are not.
public final class SnapshotFile implements AutoCloseable {

    private final Path path;
    private final Arena arena;
    private final FileBytes bytes;
    private final BoltFile container;
    private final BoltBuckets contents;
    private final long modifiedMillis;
    private final long seed = new SecureRandom().nextLong();

    private SnapshotFile(
            Path path, Arena arena, FileBytes bytes, BoltFile container, long modifiedMillis) {
        this.path = path;
        this.arena = arena;
        this.bytes = bytes;
        this.container = container;
        this.contents = new BoltBuckets(bytes, container.meta());
        this.modifiedMillis = modifiedMillis;
    }

    /// Opens a file and reads its meta pages. The content is not checked yet.
    ///
    /// @throws SnapshotException if the file is not a readable snapshot
    /// @throws IOException if it cannot be opened
    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena.
    public static SnapshotFile open(Path path) throws IOException {
        // Check before opening, because opening a FIFO blocks until it has a writer.
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new SnapshotException(
                    Kind.NOT_A_REGULAR_FILE, 0, "the path is a directory, device or pipe");
        }
        var arena = Arena.ofShared();
        try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
            long modifiedMillis = Files.getLastModifiedTime(path).toMillis();
            if (channel.size() > KeyIndex.FILE_BYTES_MAX) {
                throw new SnapshotException(
                        Kind.FORMAT_UNSUPPORTED,
                        KeyIndex.FILE_BYTES_MAX,
                        "files larger than 16 TiB are not supported");
            }
            var bytes = new FileBytes(channel.map(MapMode.READ_ONLY, 0, channel.size(), arena));
            return new SnapshotFile(path, arena, bytes, BoltFile.read(bytes), modifiedMillis);
        } catch (InternalError e) {
            arena.close();
            throw FileBytes.truncated(e);
        } catch (Throwable e) {
            arena.close();
            throw e;
        }
    }

    /// Verifies the whole file and computes its statistics and hashes.
    public SnapshotVerdict verify(TrailerRule rule) throws IOException, InterruptedException {
        return verify(rule, new DatabaseDigest(bytes, container));
    }

    /// Like [#verify], without hashing the file. The report has no checksums.
    public SnapshotVerdict verifyStructure() throws IOException, InterruptedException {
        return verify(TrailerRule.OPTIONAL, () -> DatabaseDigest.Result.SKIPPED);
    }

    /// Hashes a file without a trailer, and adds the checksums to the report of [#verifyStructure].
    public SnapshotReport withChecksums(SnapshotReport report)
            throws SnapshotException, InterruptedException {
        try {
            return report.withChecksums(new DatabaseDigest(bytes, container).call());
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Like [#verify], for a file that must have a trailer and was hashed while it was written. The
    /// report has the checksums of the stream, so a reader of the file must compare
    /// [SnapshotReport#snapshotCrc32c].
    public SnapshotVerdict verifyReceived(StreamDigest received)
            throws IOException, InterruptedException {
        Optional<DatabaseDigest.Result> intact = received.ofIntact(container.databaseBytes());
        if (intact.isEmpty()) {
            // Hashing the file finds out what is wrong with it.
            return verify(TrailerRule.REQUIRED);
        }
        return verify(TrailerRule.REQUIRED, intact::get);
    }

    private SnapshotVerdict verify(TrailerRule rule, Callable<DatabaseDigest.Result> checksums)
            throws IOException, InterruptedException {
        var verification =
                new SnapshotVerifier(bytes, container, contents, seed).verify(rule, checksums);
        if (!unchanged()) {
            return new SnapshotVerdict.Corrupt(
                    List.of(
                            new Corruption(
                                    Kind.CHANGED_WHILE_READ,
                                    0,
                                    "the file was modified while it was being read")));
        }
        if (verification instanceof SnapshotVerdict.Corrupt(var findings)) {
            return new SnapshotVerdict.Corrupt(forVersion(findings));
        }
        return verification;
    }

    /// Reports records that an unknown minor version has written as unsupported rather than
    /// corrupt. Any other finding shows real damage, and comes first.
    private List<Corruption> forVersion(List<Corruption> findings) {
        Optional<EtcdVersion> unknown = unknownVersion();
        if (unknown.isEmpty()) {
            return findings;
        }
        List<Corruption> certain =
                findings.stream().filter(finding -> !finding.kind().dependsOnVersion()).toList();
        if (!certain.isEmpty()) {
            return certain;
        }
        Corruption first = findings.getFirst();
        String detail =
                "Quorate does not know the format of etcd %s: %s"
                        .formatted(unknown.get().line(), first.detail());
        return List.of(new Corruption(Kind.FORMAT_UNSUPPORTED, first.offset(), detail));
    }

    private SnapshotException forVersion(SnapshotException unreadable) {
        Corruption finding = forVersion(List.of(unreadable.finding())).getFirst();
        return new SnapshotException(
                finding.kind(), finding.offset(), finding.detail(), unreadable);
    }

    private Optional<EtcdVersion> unknownVersion() {
        try (var scratch = Arena.ofConfined()) {
            return SnapshotState.unknownVersion(
                    new StateReader(contents, scratch).storageVersion());
        } catch (SnapshotException | InternalError _) {
            return Optional.empty();
        }
    }

    /// Reads the metadata buckets.
    public SnapshotState state() throws SnapshotException {
        try (var scratch = Arena.ofConfined()) {
            return new StateReader(contents, scratch).read();
        } catch (SnapshotException e) {
            throw forVersion(e);
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Reads the users and roles, and whether authentication is enabled.
    public AuthState auth() throws SnapshotException {
        try (var scratch = Arena.ofConfined()) {
            return new AuthReader(contents).read(state(), scratch);
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Passes every lease to the consumer, in ascending ID order.
    public void forEachLease(Consumer<Lease> consumer) throws SnapshotException {
        try (var scratch = Arena.ofConfined()) {
            new StateReader(contents, scratch).forEachLease(consumer);
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Opens a cursor over the `key` bucket, in revision order.
    public EntryCursor entries() throws SnapshotException {
        try {
            return EntryCursor.open(contents, Arena.ofAuto());
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Opens a cursor over the `key` bucket that starts at a revision, without reading earlier
    /// entries.
    public EntryCursor entriesFrom(long revision) throws SnapshotException {
        try {
            var entries = EntryCursor.open(contents, Arena.ofAuto());
            entries.seek(Math.max(0, revision));
            return entries;
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Returns the names of all buckets, in file order.
    public List<String> buckets() throws SnapshotException {
        try (var scratch = Arena.ofConfined()) {
            return contents.buckets(contents.pageSet(scratch)).headers().stream()
                    .map(BucketHeader::name)
                    .toList();
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Opens a cursor over the raw records of a bucket.
    ///
    /// @throws SnapshotException if the bucket is missing or the file is corrupt
    public BucketCursor bucket(String name) throws SnapshotException {
        try {
            var reached = contents.pageSet(Arena.ofAuto());
            var header =
                    contents.buckets(reached).find(name).orElseThrow(() -> contents.missing(name));
            return new BucketCursor(bytes, header, contents.tree(reached, header));
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Returns the store's revision.
    public long revision() throws SnapshotException {
        try (var scratch = Arena.ofConfined()) {
            var entries = EntryCursor.open(contents, scratch);
            return SnapshotState.revision(entries.last() ? entries.main() : 0, state());
        } catch (SnapshotException e) {
            throw forVersion(e);
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Computes the HashKV that a member would return for a revision and compact revision. The
    /// member may have been compacted further than this file.
    ///
    /// @param revision at most the file's revision; 0 for the file's revision
    /// @param compactRevision from the member's response; -1 or 0 if it was never compacted
    public HashKv hashKv(long revision, long compactRevision)
            throws IOException, InterruptedException {
        long ownRevision = revision();
        SnapshotState state = state();
        try {
            return new HashKvReader(new FileHistory(contents), seed)
                    .compute(
                            revision == 0 ? ownRevision : revision,
                            compactRevision,
                            ownRevision,
                            state.compactRevision())
                    .certainIf(state.knownVersion());
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    @Override
    public void close() {
        arena.close();
    }

    public BoltBuckets contents() {
        return contents;
    }

    /// Returns a random seed that makes key hashes unpredictable.
    public long seed() {
        return seed;
    }

    public boolean unchanged() throws IOException {
        return Files.exists(path)
                && Files.size(path) == bytes.length()
                && Files.getLastModifiedTime(path).toMillis() == modifiedMillis;
    }
}
