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

/// The log of changes of one cluster in a store. As with backups, nothing is kept in memory: the
/// store says all, and what the cluster's own key did not sign says nothing.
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

    /// Nothing is asked of the store yet, and closing it is left to the caller.
    ///
    /// @param cluster the name of the cluster, which is its folder in the store
    /// @param trusted by whose key a segment must be signed to be used
    public static ChangeLog open(BackupStore store, String cluster, VerifyingKey trusted) {
        return new ChangeLog(
                store,
                new RepositoryLayout(cluster),
                trusted,
                AgeIdentities.NONE,
                Optional.empty());
    }

    /// That of a cluster of this manager, who keeps what its catalogue was made of.
    public static ChangeLog of(BackupStore store, Cluster cluster) throws IOException {
        return open(store, cluster.name(), cluster.pki().signer().verifyingKey())
                .cachedIn(cluster.state());
    }

    /// The same log, for one who can open what is encrypted for these identities.
    public ChangeLog openedBy(AgeIdentities wanted) {
        return new ChangeLog(store, layout, trusted, wanted, cacheFile);
    }

    /// The same log, for one who keeps among the records of the cluster what a catalogue was made
    /// of, so that the next one asks the store for new segments alone. Nothing is kept in a home
    /// that is not this program's to write to: its daemon could not read it.
    public ChangeLog cachedIn(FileClusterState home) {
        return home.writable()
                ? cachedIn(home.directory().resolve("records").resolve("segments"))
                : this;
    }

    /// @param file made when it is needed
    ChangeLog cachedIn(Path file) {
        return new ChangeLog(store, layout, trusted, identities, Optional.of(file));
    }

    /// Sees to it that segments can be opened, before any of them is fetched.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] when one is encrypted and no identity here
    ///   opens it
    public void requireOpenable(Collection<Entry> entries) throws IOException {
        var tried = new HashSet<List<String>>();
        for (var entry : entries) {
            var seal = entry.segment().seal();
            if (seal.isPresent() && tried.add(seal.get().recipients())) {
                fetch.requireOpenable(entry);
            }
        }
    }

    /// A listed segment.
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

    /// Lists what there is, and reads the end of every segment.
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
                    unusable.add(new Unusable(key, "is not in its place"));
                } else {
                    gaps.add(gap);
                }
            } catch (DocumentException damaged) {
                unusable.add(new Unusable(key, String.valueOf(damaged.getMessage())));
            } catch (UnreadableException lost) {
                unusable.add(new Unusable(key, "cannot be read: " + lost.getMessage()));
            } catch (NoSuchFileException deleted) {
                unusable.add(new Unusable(key, "was deleted while it was read"));
            }
        }
        return gaps;
    }

    /// The segment with the highest revision of a lineage that may be used. Looks at no more
    /// segments than it needs to.
    public Optional<Entry> newest(LineageId lineage) throws IOException {
        return newest(lineage, false);
    }

    /// The same for one who goes on from it: a store may fail to give one back for a while.
    ///
    /// @param patient whether such a one is an error, and not passed over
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

    /// H of the revision before the last of a segment, for which a segment in the clear is read as
    /// a whole.
    ///
    /// @param file is made and deleted
    /// @throws SegmentException when it is damaged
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

    /// The samples of HashKV that a segment holds, as the members answered.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] when it is encrypted and no identity opens it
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

    /// Brings a segment here and looks at every byte of it: frames, checksums, signature, place;
    /// and, where it can be opened, at every change that it holds and at the chain of them.
    ///
    /// @return what is wrong with it; empty when nothing is
    public Optional<String> inspect(Entry entry, ScratchDirectory scratch) throws IOException {
        var file = scratch.file();
        try {
            var segment = fetch.fetch(entry, file);
            if (fetch.openable(segment.segment())) {
                try (var cursor = fetch.read(segment)) {
                    while (cursor.nextRevision()) {
                        // Reading is what checks it.
                    }
                }
            }
            return Optional.empty();
        } catch (SegmentException damaged) {
            return Optional.of(String.valueOf(damaged.getMessage()));
        } catch (NoSuchFileException gone) {
            return Optional.of("is gone");
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Puts a sealed segment into the store and reads it back. Doing it again does no harm.
    ///
    /// The key tells the digest: other bytes there are a damaged copy, and would hold up all that
    /// follows for ever if they were left.
    ///
    /// @throws OperatorException when the store is out of reach, or does not give back what it
    ///   took; with the code [ErrorCode#SPOOL_DAMAGED] when the file is not what was sealed
    public void publish(LocalSegment sealed) throws IOException, InterruptedException {
        if (!publish(sealed, PutCondition.IF_ABSENT) && !publish(sealed, PutCondition.ALWAYS)) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.UPLOAD_MISMATCH,
                    "the store does not give back what was stored as "
                            + layout.segment(sealed.lineage(), sealed.name()),
                    "It does not count as archived, and is kept on this machine.",
                    "look after the store; then: quorate backup window -c " + layout.cluster());
        }
    }

    private boolean publish(LocalSegment sealed, PutCondition condition)
            throws IOException, InterruptedException {
        var key = layout.segment(sealed.lineage(), sealed.name());
        var put = store.put(key, out -> send(sealed, out), condition);
        return put instanceof PutResult.Stored
                && readBack(key, sealed.bytes()).equals(Optional.of(sealed.stored()));
    }

    /// Its footer may still be right: once stored, a damaged one would be taken for the newest.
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
                "this machine's disk has lost or changed %s before it was stored"
                        .formatted(sealed.file()),
                "It is not stored; a cluster that serves is asked for those changes again.",
                "look after that disk");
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

    /// Names a gap. One that is named already stays as it is; a name that nobody can read is none.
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

    /// Names what the rules of retention remove; such names that it covers are not needed any more.
    public void recordRemoved(Gap gap, SigningKey key) throws IOException, InterruptedException {
        record(gap, key);
        for (var older : gaps(new ArrayList<>())) {
            if (older.within(gap)) {
                store.delete(layout.gap(older));
            }
        }
    }

    /// Whether there is such a segment now. A listing may be older than that.
    public boolean published(Entry entry) throws IOException {
        return store.find(entry.key()).isPresent();
    }

    /// For one who knows that nobody needs it.
    public void delete(Entry entry) throws IOException {
        store.delete(entry.key());
    }

    /// All changes of a lineage after a revision, as far as they follow each other without a hole.
    /// Of several segments that go on, the one that leads farthest is taken; one that proves
    /// damaged is left out and named. The caller closes the cursor.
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
