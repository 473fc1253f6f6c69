package dev.quorate.backup.log;

import com.google.common.io.ByteStreams;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.DigestingInput;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.SegmentFetcher.Look;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/// Reads and writes the archive of one cluster in a store. The store is the only source of truth,
/// and objects that the cluster's key did not sign are not used.
public final class ChangeLog {

    private static final int READS_AT_ONCE = 8;
    private static final int SENT_BYTES = 64 << 10;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SegmentFetcher fetch;
    private final VerifyingKey trusted;
    private final AgeIdentities identities;
    private final Optional<Path> cacheFile;

    private ChangeLog(
            BackupStore store,
            RepositoryLayout layout,
            VerifyingKey trusted,
            AgeIdentities identities,
            Optional<Path> cacheFile) {
        this.identities = identities;
        this.cacheFile = cacheFile;
        this.store = store;
        this.layout = layout;
        this.trusted = trusted;
        this.fetch = new SegmentFetcher(store, trusted, identities);
    }

    /// Does not contact the store. The caller closes the store.
    ///
    /// @param cluster the cluster name, which is its folder in the store
    /// @param trusted the key that must have signed each segment
    public static ChangeLog open(BackupStore store, String cluster, VerifyingKey trusted) {
        return new ChangeLog(
                store,
                new RepositoryLayout(cluster),
                trusted,
                AgeIdentities.NONE,
                Optional.empty());
    }

    /// Opens the archive of a managed cluster, with segment footers cached in its state directory.
    public static ChangeLog of(BackupStore store, Cluster cluster) throws IOException {
        return open(store, cluster.name(), cluster.pki().signer().verifyingKey())
                .cachedIn(cluster.state());
    }

    /// Returns a copy that decrypts segments with these identities.
    public ChangeLog openedBy(AgeIdentities wanted) {
        return new ChangeLog(store, layout, trusted, wanted, cacheFile);
    }

    /// Returns a copy that caches segment footers in the cluster's state directory, so that later
    /// catalogs fetch only new footers. Caching is skipped if this process should not write there,
    /// because the daemon could not read the file.
    public ChangeLog cachedIn(FileClusterState home) {
        return home.writable()
                ? cachedIn(home.directory().resolve("records").resolve("segments"))
                : this;
    }

    /// @param file created on demand
    ChangeLog cachedIn(Path file) {
        return new ChangeLog(store, layout, trusted, identities, Optional.of(file));
    }

    /// Checks that the segments can be decrypted, before any is downloaded.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt one of them
    public void requireOpenable(Collection<Entry> entries) throws IOException {
        var tried = new HashSet<List<String>>();
        for (var entry : entries) {
            var seal = entry.segment().seal();
            if (seal.isPresent() && tried.add(seal.get().recipients())) {
                fetch.requireOpenable(entry);
            }
        }
    }

    private record Listed(ObjectKey key, RepositoryLayout.SegmentPlace place, long bytes) {}

    private List<Listed> listed(String folder) throws IOException {
        var listed = new ArrayList<Listed>();
        try (var objects = store.list(folder)) {
            for (StoredObject object : (Iterable<StoredObject>) objects::iterator) {
                RepositoryLayout.segmentPlace(object.key(), layout.log())
                        .ifPresent(place ->
                                listed.add(new Listed(object.key(), place, object.bytes())));
            }
        }
        return listed;
    }

    /// Lists all segments and gaps, and reads the footer of each segment.
    public LogCatalog catalogue() throws IOException {
        var entries = new ArrayList<Entry>();
        var unusable = new ArrayList<Unusable>();
        var cache = cacheFile.map(SegmentCache::open);
        var listed = listed(layout.log());
        try (var looks =
                listed.stream()
                        .gather(Gatherers.mapConcurrent(READS_AT_ONCE, one -> look(one, cache)))) {
            looks.forEach(look -> {
                switch (look) {
                    case Look.Usable(var entry) -> entries.add(entry);
                    case Look.Not(var why, _) -> unusable.add(why);
                    case Look.Gone _ -> {}
                }
            });
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
        if (cache.isPresent()) {
            cache.get()
                    .save(listed.stream().map(one -> one.key().text()).collect(Collectors.toSet()));
        }
        return new LogCatalog(layout.cluster(), entries, gaps(unusable), unusable);
    }

    private Look look(Listed listed, Optional<SegmentCache> cache) {
        try {
            return fetch.look(listed.key(), listed.place(), listed.bytes(), cache);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private List<Gap> gaps(List<Unusable> unusable) throws IOException {
        var keys = new ArrayList<ObjectKey>();
        try (var objects = store.list(layout.gaps())) {
            objects.forEach(object -> keys.add(object.key()));
        }
        var gaps = new ArrayList<Gap>();
        for (var key : keys) {
            try {
                var json = SignedJson.read(SmallObject.read(store, key));
                var gap = Gap.read(json.fields());
                if (!json.signing().by(trusted)) {
                    unusable.add(new Unusable(key, "is not signed by the cluster's key"));
                } else if (!layout.gap(gap).equals(key)) {
                    unusable.add(new Unusable(key, "is stored under the wrong name"));
                } else {
                    gaps.add(gap);
                }
            } catch (DocumentException damaged) {
                unusable.add(new Unusable(key, "is invalid: " + damaged.getMessage()));
            } catch (UnreadableException lost) {
                unusable.add(new Unusable(key, "cannot be read: " + lost.getMessage()));
            } catch (NoSuchFileException deleted) {
                unusable.add(new Unusable(key, "was deleted while it was being read"));
            }
        }
        return gaps;
    }

    /// Returns the usable segment with the highest revision in a lineage, reading as few footers as
    /// possible.
    public Optional<Entry> newest(LineageId lineage) throws IOException {
        return newest(lineage, false);
    }

    /// Returns the newest usable segment, for an archiver that resumes from it.
    ///
    /// @param patient whether to fail rather than skip a segment that cannot be read, since the
    ///   failure may be temporary
    public Optional<Entry> newest(LineageId lineage, boolean patient) throws IOException {
        var listed =
                listed(layout.log(lineage)).stream()
                        .sorted(
                                Comparator.comparingLong((Listed at) -> at.place().name().last())
                                        .reversed())
                        .toList();
        for (var at : listed) {
            switch (fetch.look(at.key(), at.place(), at.bytes(), Optional.empty())) {
                case Look.Usable(var entry) -> {
                    return Optional.of(entry);
                }
                case Look.Not(var why, var unread) -> {
                    if (patient && unread) {
                        throw new IOException("%s %s".formatted(why.key(), why.reason()));
                    }
                }
                case Look.Gone _ -> {}
            }
        }
        return Optional.empty();
    }

    /// Returns the chain hash H(last - 1) of a segment. For an unencrypted segment this reads the
    /// whole object.
    ///
    /// @param file a temporary file that this method creates and deletes
    /// @throws SegmentException if the segment is corrupt
    public ChainHash beforeLast(Entry entry, Path file) throws IOException {
        var seal = entry.segment().seal();
        if (seal.isPresent()) {
            return seal.get().beforeLast();
        }
        try {
            return fetch.fetch(entry, file).beforeLast();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Returns the unmasked HashKV samples of a segment.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt the segment
    public List<HashKvSample> marks(Entry entry, ScratchDirectory scratch) throws IOException {
        if (entry.segment().seal().isEmpty()) {
            return entry.segment().marks();
        }
        var file = scratch.file();
        try (var cursor = fetch.read(fetch.fetch(entry, file))) {
            return cursor.marks();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Downloads a segment and checks its frames, checksums, signature and name. If the body is
    /// readable, also checks every event and the hash chain.
    ///
    /// @return the problem, if any
    public Optional<String> inspect(Entry entry, ScratchDirectory scratch) throws IOException {
        var file = scratch.file();
        try {
            var segment = fetch.fetch(entry, file);
            if (fetch.openable(segment.segment())) {
                try (var cursor = fetch.read(segment)) {
                    while (cursor.nextRevision()) {
                        // Reading verifies the content.
                    }
                }
            }
            return Optional.empty();
        } catch (SegmentException damaged) {
            return Optional.of(String.valueOf(damaged.getMessage()));
        } catch (NoSuchFileException gone) {
            return Optional.of("is missing");
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Uploads a segment and reads it back. This is idempotent.
    ///
    /// The key includes the digest, so an existing object with other content is a corrupt copy. It
    /// is overwritten, because it would otherwise block all later uploads.
    ///
    /// @throws OperatorException if the store is unreachable or the read-back check fails; with
    ///   [ErrorCode#SPOOL_DAMAGED] if the local file has changed
    public void publish(LocalSegment sealed) throws IOException, InterruptedException {
        if (!publish(sealed, PutCondition.IF_ABSENT) && !publish(sealed, PutCondition.ALWAYS)) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.UPLOAD_MISMATCH,
                    "upload failed the read-back check: the backup store did not return the bytes"
                            + " written to "
                            + layout.segment(sealed.lineage(), sealed.name()),
                    "The segment is not archived yet and remains in the local spool.",
                    "check the backup store\nquorate backup window -c " + layout.cluster());
        }
    }

    private boolean publish(LocalSegment sealed, PutCondition condition)
            throws IOException, InterruptedException {
        var key = layout.segment(sealed.lineage(), sealed.name());
        var put = store.put(key, out -> send(sealed, out), condition);
        return put instanceof PutResult.Stored
                && readBack(key, sealed.bytes()).equals(Optional.of(sealed.stored()));
    }

    /// Aborts the upload if the file has changed. A corrupt segment can have a valid footer, so the
    /// archiver would otherwise resume after it.
    private static void send(LocalSegment sealed, OutputStream out) throws IOException {
        var buffer = new byte[SENT_BYTES];
        try (var in =
                new DigestingInput(Files.newInputStream(sealed.file()), TransferListener.none())) {
            for (int read = read(in, buffer, sealed); read >= 0; read = read(in, buffer, sealed)) {
                out.write(buffer, 0, read);
            }
            if (!in.drain().equals(sealed.stored())) {
                throw damaged(sealed);
            }
        } catch (NoSuchFileException lost) {
            throw damaged(sealed);
        }
    }

    private static int read(InputStream in, byte[] buffer, LocalSegment sealed) throws IOException {
        try {
            return in.read(buffer);
        } catch (ClosedByInterruptException told) {
            throw told;
        } catch (IOException unreadable) {
            throw damaged(sealed);
        }
    }

    private static OperatorException damaged(LocalSegment sealed) {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.SPOOL_DAMAGED,
                "cannot upload segment %s: the local file is missing or corrupt"
                        .formatted(sealed.file()),
                "The segment was not uploaded. Its changes will be fetched again if the cluster is"
                        + " running.",
                "check the disk that holds the state directory");
    }

    private Optional<ContentDigest> readBack(ObjectKey key, long bytes) throws IOException {
        try (var in =
                new DigestingInput(
                        ByteStreams.limit(store.open(key, 0), bytes + 1),
                        TransferListener.none())) {
            return Optional.of(in.drain());
        } catch (NoSuchFileException lost) {
            return Optional.empty();
        }
    }

    /// Records a gap. An existing record is replaced only if it is unreadable or untrusted.
    public void record(Gap gap, SigningKey key) throws IOException, InterruptedException {
        var name = SignedJson.write(gap.fields(), key);
        if (!SmallObject.publish(store, layout.gap(gap), name) && !named(gap)) {
            store.put(layout.gap(gap), ObjectSource.of(name), PutCondition.ALWAYS);
        }
    }

    private boolean named(Gap gap) throws IOException {
        try {
            return SignedJson.read(SmallObject.read(store, layout.gap(gap))).signing().by(trusted);
        } catch (DocumentException | UnreadableException | NoSuchFileException unreadable) {
            return false;
        }
    }

    /// Records a gap created by retention and deletes the gap records that it makes redundant.
    public void recordRemoved(Gap gap, SigningKey key) throws IOException, InterruptedException {
        record(gap, key);
        for (var older : gaps(new ArrayList<>())) {
            if (older.within(gap)) {
                store.delete(layout.gap(older));
            }
        }
    }

    /// Checks directly whether the segment exists, because listings can be stale.
    public boolean published(Entry entry) throws IOException {
        return store.find(entry.key()).isPresent();
    }

    /// Deletes a segment. The caller must ensure that it is no longer needed.
    public void delete(Entry entry) throws IOException {
        store.delete(entry.key());
    }

    /// Returns a cursor over the contiguous changes of a lineage after a revision. Among
    /// overlapping segments it prefers the one that leads furthest, and it skips and reports
    /// corrupt ones. The caller closes the cursor.
    public LogCursor read(
            LogCatalog catalogue, LineageId lineage, long after, ScratchDirectory scratch) {
        return new LogCursor(
                fetch,
                catalogue,
                catalogue.segments().stream()
                        .filter(entry -> entry.lineage().equals(lineage))
                        .toList(),
                after,
                scratch);
    }
}
