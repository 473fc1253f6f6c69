package dev.quorate.backup.log;

import com.google.common.collect.Comparators;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.DocumentScan;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnusableObjects;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DigestingInput;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.SegmentFetcher.FooterResult;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ClusterData;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Reads and writes the archive of one cluster in a store. The store is the only source of truth,
/// and objects that the cluster's key did not sign are not used.
public final class ChangeLog {

    /// Limits the names that are kept to find the newest segment, because anyone can add some.
    private static final int CANDIDATES_MAX = 1000;

    /// Allows for several archivers that wrote the same revisions.
    private static final int COPIES_MAX = 8;

    private static final int UPLOAD_BUFFER_BYTES = 64 << 10;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SegmentFetcher fetcher;
    private final VerifyingKey trusted;
    private final AgeIdentities identities;
    private final RecordIndex index;

    private ChangeLog(
            BackupStore store,
            RepositoryLayout layout,
            VerifyingKey trusted,
            AgeIdentities identities,
            RecordIndex index) {
        this.identities = identities;
        this.index = index;
        this.store = store;
        this.layout = layout;
        this.trusted = trusted;
        this.fetcher = new SegmentFetcher(store, trusted, identities);
    }

    /// Opens a cluster's archive without contacting the store. The caller closes the store.
    ///
    /// @param cluster the cluster name, which is its folder in the store
    /// @param trusted the key that must have signed each segment
    public static ChangeLog open(BackupStore store, String cluster, VerifyingKey trusted) {
        var layout = new RepositoryLayout(cluster);
        return new ChangeLog(
                store, layout, trusted, AgeIdentities.NONE, RecordIndex.none(store, layout));
    }

    /// Returns a copy that decrypts segments with these identities.
    public ChangeLog withIdentities(AgeIdentities newIdentities) {
        return new ChangeLog(store, layout, trusted, newIdentities, index);
    }

    /// Returns a copy whose catalog fetches only the footers that the index lacks.
    public ChangeLog indexed(RecordIndex records) {
        return new ChangeLog(store, layout, trusted, identities, records);
    }

    /// Checks that the segments can be decrypted, before any is downloaded.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt one of them
    public void requireDecryptable(Collection<Entry> entries) throws IOException {
        var tried = new HashSet<List<String>>();
        for (var entry : entries) {
            var encryption = entry.segment().encryption();
            if (encryption.isPresent() && tried.add(encryption.get().recipients())) {
                try {
                    fetcher.requireDecryptable(entry);
                } catch (UnreadableException _) {
                    // The download reports it, or finds the revisions elsewhere.
                }
            }
        }
    }

    private record Listed(StoredObject object, RepositoryLayout.SegmentLocation place) {}

    private Stream<Listed> listed(String folder) throws IOException {
        return located(layout.list(store, folder));
    }

    private Stream<Listed> located(Stream<StoredObject> objects) {
        return objects.flatMap(object ->
                RepositoryLayout.parseSegmentKey(object.key(), layout.log())
                        .map(place -> new Listed(object, place))
                        .stream());
    }

    /// Lists the names of a lineage's segments that begin at a revision or later. Nothing has
    /// checked them. The caller closes the stream.
    public Stream<SegmentName> namesFrom(LineageId lineage, long first) throws IOException {
        return located(layout.listSegmentsFrom(store, lineage, first)).map(at -> at.place().name());
    }

    /// Lists all segments and gaps, and reads the footer of each segment.
    public LogCatalog catalog() throws IOException {
        return catalog(/* withAuthChanges= */ true);
    }

    /// Saves a request for a reader that only compares keys. A restore must not use it.
    public LogCatalog catalogWithoutAuthChanges() throws IOException {
        return catalog(/* withAuthChanges= */ false);
    }

    private LogCatalog catalog(boolean withAuthChanges) throws IOException {
        var entries = new ArrayList<Entry>();
        var unusable = new UnusableObjects<>(Unusable::key, Unusable::new);
        var folders = new ArrayList<>(List.of(layout.log(), layout.matches(), layout.gaps()));
        if (withAuthChanges) {
            folders.add(layout.authChanges());
        }
        var records = index.read(folders.toArray(String[]::new));
        try (var listed = listed(layout.log())) {
            ConcurrentReads.forEach(
                    listed,
                    one -> fetcher.readFooter(one.object(), one.place(), records),
                    footer -> {
                        switch (footer) {
                            case FooterResult.Usable(var entry) when isSurplus(entry, entries) -> {
                                unusable.add(
                                        new Unusable(
                                                entry.key(),
                                                "is one of too many copies of a segment"));
                                records.forget(entry.key());
                            }
                            case FooterResult.Usable(var entry) -> entries.add(entry);
                            case FooterResult.Rejected(var why) -> unusable.add(why);
                            case FooterResult.Gone _ -> {}
                        }
                    });
        }
        var matches = matches(records, unusable::add);
        var unusableRecords = new UnusableRecords.Collector();
        Consumer<Unusable> ofRecord =
                object -> {
                    unusable.add(object);
                    unusableRecords.add(object.key());
                };
        List<AuthChange> authChanges = withAuthChanges ? authChanges(records, ofRecord) : List.of();
        var gaps = gaps(records, ofRecord);
        records.unread().keys().stream().sorted().forEach(unusableRecords::add);
        records.save();
        return new LogCatalog(
                layout.cluster(),
                entries,
                gaps,
                unusable.list(),
                matches,
                authChanges,
                unusableRecords.result(new DocumentScan(store, records, Optional.of(trusted))),
                false,
                records.unread());
    }

    private List<ArchiveMatch> matches(RecordIndex.Pass records, Consumer<Unusable> unusable)
            throws IOException {
        var scan = new DocumentScan(store, records, Optional.of(trusted));
        var type = new DocumentScan.Type<>(ArchiveMatch.class, layout::match);
        return documents(layout.matches(), listed -> scan.readTrusted(listed, type), unusable);
    }

    private List<AuthChange> authChanges(RecordIndex.Pass records, Consumer<Unusable> unusable)
            throws IOException {
        var scan = new DocumentScan(store, records, Optional.of(trusted));
        var type = new DocumentScan.Type<>(AuthChange.class, layout::authChange);
        return documents(layout.authChanges(), listed -> scan.readTrusted(listed, type), unusable);
    }

    private <T> List<T> documents(
            String folder,
            ConcurrentReads.Reader<StoredObject, Optional<T>> reader,
            Consumer<Unusable> unusable)
            throws IOException {
        var documents = new ArrayList<T>();
        try (var objects = layout.list(store, folder)) {
            for (var listed : (Iterable<StoredObject>) objects::iterator) {
                try {
                    reader.read(listed).ifPresent(documents::add);
                } catch (DocumentException invalid) {
                    unusable.accept(
                            new Unusable(listed.key(), "is invalid: " + invalid.getMessage()));
                }
            }
        }
        return documents;
    }

    /// Returns whether the listing already has the maximum number of segments for these revisions.
    /// A footer does not show whether the checksum in its name is right, so an authentic segment
    /// can be stored under any number of names. A listing has them next to each other.
    private static boolean isSurplus(Entry entry, List<Entry> earlier) {
        return earlier.reversed().stream()
                        .takeWhile(other ->
                                other.lineage().equals(entry.lineage())
                                        && other.first() == entry.first()
                                        && other.last() == entry.last())
                        .count()
                >= COPIES_MAX;
    }

    /// Returns the trusted gap records.
    public List<Gap> gaps() throws IOException {
        return gaps(index.read(), _ -> {});
    }

    private List<Gap> gaps(RecordIndex.Pass records, Consumer<Unusable> unusable)
            throws IOException {
        var scan = new DocumentScan(store, records, Optional.of(trusted));
        var type = new DocumentScan.Type<>(Gap.class, layout::gap);
        return documents(
                layout.gaps(), listed -> scan.readTrustedFromStore(listed, type), unusable);
    }

    /// Returns the usable segment with the highest revision in a lineage, reading as few footers as
    /// possible.
    public Optional<Entry> newest(LineageId lineage) throws IOException {
        return newest(lineage, false);
    }

    /// Returns the newest usable segment, for an archiver that resumes from it.
    ///
    /// @param failIfUnreadable whether to fail rather than skip a segment that cannot be read,
    ///   since the failure may be temporary. Cold storage is not.
    public Optional<Entry> newest(LineageId lineage, boolean failIfUnreadable) throws IOException {
        return newest(lineage, listed(layout.log(lineage)), failIfUnreadable);
    }

    /// Like [#newest(LineageId)], but lists only the segments that begin after a revision.
    public Optional<Entry> newestAfter(LineageId lineage, long revision) throws IOException {
        return newest(
                lineage, located(layout.listSegmentsFrom(store, lineage, revision + 1)), false);
    }

    private Optional<Entry> newest(LineageId lineage, Stream<Listed> all, boolean failIfUnreadable)
            throws IOException {
        List<Listed> listed;
        try (all) {
            listed =
                    all.collect(
                            Comparators.greatest(
                                    CANDIDATES_MAX,
                                    Comparator.comparingLong(
                                                    (Listed at) -> at.place().name().last())
                                            .thenComparing(
                                                    at -> at.object().key(),
                                                    Comparator.reverseOrder())));
        }
        var records = index.read();
        for (var at : listed) {
            if (fetcher.readFooterFromStore(at.object(), at.place(), records)
                    instanceof FooterResult.Usable(var entry)) {
                return Optional.of(entry);
            }
            if (failIfUnreadable && !records.unread().allCold()) {
                records.unread().requireNone("cannot continue the archive");
            }
        }
        return listed.size() < CANDIDATES_MAX
                ? Optional.empty()
                : catalog().segments().stream()
                        .filter(entry -> entry.lineage().equals(lineage))
                        .max(Comparator.comparingLong(Entry::last));
    }

    /// Returns the chain hash H(last - 1) of a segment. For an unencrypted segment this reads the
    /// whole object.
    ///
    /// @param file a temporary file that this method creates and deletes
    /// @return empty if the segment is corrupt or unreadable, which verification reports, or if the
    ///   disk has no room for it
    public Optional<ChainHash> beforeLast(Entry entry, Path file) throws IOException {
        var encryption = entry.segment().encryption();
        if (encryption.isPresent()) {
            return Optional.of(encryption.get().beforeLast());
        }
        try {
            return Optional.of(fetcher.fetch(entry, file).beforeLast());
        } catch (SegmentException | UnreadableException _) {
            return Optional.empty();
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.SCRATCH_SPACE) {
                throw failed;
            }
            return Optional.empty();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Returns whether the segment is unencrypted or one of the identities opens it.
    public boolean decryptable(Entry entry) {
        return fetcher.decryptable(entry.segment());
    }

    /// Returns the unmasked HashKV samples of a segment.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt the segment
    public List<HashKvSample> samples(Entry entry, ScratchDirectory scratch) throws IOException {
        if (entry.segment().encryption().isEmpty()) {
            return entry.segment().samples();
        }
        var file = scratch.newFile();
        try (var cursor = fetcher.read(fetcher.fetch(entry, file))) {
            return cursor.samples();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Downloads a segment and returns its lease records.
    public List<LeaseGrant> leases(Entry entry, ScratchDirectory scratch) throws IOException {
        var file = scratch.newFile();
        try (var cursor = fetcher.read(fetcher.fetch(entry, file))) {
            while (cursor.nextRevision()) {
                // The lease records follow the last revision.
            }
            return cursor.leases();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Downloads a segment and returns its keyspace digest after one of its revisions.
    ///
    /// @return empty if the segment has no digest, is unreadable, or no identity opens it
    public OptionalLong digestAt(Entry entry, long revision, ScratchDirectory scratch)
            throws IOException {
        if (!decryptable(entry)) {
            return OptionalLong.empty();
        }
        var file = scratch.newFile();
        try (var cursor = fetcher.read(fetcher.fetch(entry, file))) {
            while (cursor.nextRevision() && cursor.revision() <= revision) {
                // The digest of a revision is available once the cursor has left it.
            }
            return cursor.digest();
        } catch (SegmentException | NoSuchFileException | UnreadableException _) {
            return OptionalLong.empty();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Downloads a segment and checks its frames, checksums, signature and name. If the body is
    /// readable, also checks every event and the hash chain.
    ///
    /// @return the damage, if any
    /// @throws UnreadableException if the store does not return the segment
    public Optional<Problem> inspect(Entry entry, ScratchDirectory scratch) throws IOException {
        var file = scratch.newFile();
        try {
            var segment = fetcher.fetch(entry, file);
            if (fetcher.decryptable(segment.segment())) {
                try (var cursor = fetcher.read(segment)) {
                    while (cursor.nextRevision()) {
                        // Reading verifies the content.
                    }
                }
            }
            return Optional.empty();
        } catch (SegmentException damaged) {
            return Optional.of(new Problem(String.valueOf(damaged.getMessage())));
        } catch (NoSuchFileException gone) {
            return Optional.of(new Problem("is missing"));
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
    public void publish(LocalSegment segment) throws IOException, InterruptedException {
        publish(segment, () -> Files.newInputStream(segment.file()));
    }

    /// Uploads a segment of a replaced key with the signature of the current key.
    public void publishSignedBy(LocalSegment segment, SigningKey key)
            throws IOException, InterruptedException {
        publish(
                segment.signedBy(key).orElseThrow(() -> damaged(segment)),
                () -> segment.openSignedBy(key));
    }

    private interface Content {
        InputStream open() throws IOException;
    }

    private void publish(LocalSegment segment, Content content)
            throws IOException, InterruptedException {
        if (!publish(segment, content, PutCondition.IF_ABSENT)
                && !publish(segment, content, PutCondition.ALWAYS)) {
            throw ErrorCode.UPLOAD_MISMATCH.error(
                    "upload failed the read-back check: the backup store did not return the bytes"
                            + " written to "
                            + layout.segment(segment.lineage(), segment.name()),
                    "The segment is not archived yet and remains in the local spool.",
                    Remedy.check("check the backup store")
                            .then(Subcommand.BACKUP_STATUS.on(layout.cluster())));
        }
    }

    private boolean publish(LocalSegment segment, Content content, PutCondition condition)
            throws IOException, InterruptedException {
        var key = layout.segment(segment.lineage(), segment.name());
        var data = new ClusterData(segment.recipients(), out -> send(segment, content, out));
        var put = store.put(key, data, condition);
        return put instanceof PutResult.Stored
                && readBack(key, segment.bytes()).equals(Optional.of(segment.stored()));
    }

    /// Aborts the upload if the file has changed. A corrupt segment can have a valid footer, so the
    /// archiver would otherwise resume after it.
    private static void send(LocalSegment segment, Content content, OutputStream out)
            throws IOException {
        var buffer = new byte[UPLOAD_BUFFER_BYTES];
        try (var in = new DigestingInput(content.open(), TransferListener.none())) {
            for (int read = read(in, buffer, segment);
                    read >= 0;
                    read = read(in, buffer, segment)) {
                out.write(buffer, 0, read);
            }
            if (!in.drain().equals(segment.stored())) {
                throw damaged(segment);
            }
        } catch (NoSuchFileException lost) {
            throw damaged(segment);
        }
    }

    private static int read(InputStream in, byte[] buffer, LocalSegment segment)
            throws IOException {
        try {
            return in.read(buffer);
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException unreadable) {
            throw damaged(segment);
        }
    }

    private static OperatorException damaged(LocalSegment segment) {
        return ErrorCode.SPOOL_DAMAGED.error(
                "cannot upload segment %s: the local file is missing or corrupt"
                        .formatted(segment.file()),
                "The segment was not uploaded. Its changes will be fetched again if the cluster is"
                        + " running.",
                Remedy.check("check the disk that holds the state directory"));
    }

    private Optional<ContentDigest> readBack(ObjectKey key, long bytes) throws IOException {
        try {
            return Optional.of(StoredInput.digest(store, key, bytes));
        } catch (NoSuchFileException lost) {
            return Optional.empty();
        }
    }

    /// Records that a snapshot has matched the archive. This is idempotent.
    public void record(ArchiveMatch match, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.match(match),
                ObjectSource.of(SignedJson.write(match, key)),
                PutCondition.IF_ABSENT);
    }

    /// Records a change of users or roles. This is idempotent.
    public void record(AuthChange change, SigningKey key) throws IOException, InterruptedException {
        store.put(
                layout.authChange(change),
                ObjectSource.of(SignedJson.write(change, key)),
                PutCondition.IF_ABSENT);
    }

    /// Records a gap. An existing record is replaced only if it is unreadable or untrusted.
    public void record(Gap gap, SigningKey key) throws IOException, InterruptedException {
        var name = SignedJson.write(gap, key);
        if (!SmallObject.publish(store, layout.gap(gap), name) && !isRecorded(gap)) {
            store.put(layout.gap(gap), ObjectSource.of(name), PutCondition.ALWAYS);
        }
    }

    /// Records that an operator has accepted a gap, in place of the gap's earlier record.
    public void accept(Gap gap, Instant now, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.gap(gap),
                ObjectSource.of(SignedJson.write(gap.asAccepted(now), key)),
                PutCondition.ALWAYS);
    }

    private boolean isRecorded(Gap gap) throws IOException {
        try {
            return SignedJson.read(store, layout.gap(gap)).signatureStatus().isSignedBy(trusted);
        } catch (DocumentException | UnreadableException | NoSuchFileException unreadable) {
            return false;
        }
    }

    /// Records a gap created by retention and deletes the records that it makes redundant.
    public void recordRemoved(Gap gap, SigningKey key) throws IOException, InterruptedException {
        record(gap, key);
        for (var match : matches(index.read(), _ -> {})) {
            if (match.lineage().equals(gap.lineage()) && match.revision() < gap.last()) {
                store.delete(layout.match(match));
            }
        }
        for (var change : authChanges(index.read(), _ -> {})) {
            if (change.lineage().equals(gap.lineage()) && change.revision() < gap.last()) {
                store.delete(layout.authChange(change));
            }
        }
        for (var older : gaps()) {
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

    /// Returns the switch for the reuse of the segments that cursors have downloaded.
    public SegmentReuse reuse() {
        return fetcher.reuse();
    }

    /// Returns a cursor over the contiguous changes of a lineage after a revision. Among
    /// overlapping segments it prefers the one that leads furthest, and it skips and reports
    /// corrupt ones. The caller closes the cursor.
    public LogCursor read(
            LogCatalog catalog, LineageId lineage, long after, ScratchDirectory scratch) {
        return new LogCursor(fetcher, catalog, catalog.segments(lineage), after, scratch);
    }
}
