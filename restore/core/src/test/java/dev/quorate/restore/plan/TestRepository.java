package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// A test repository with snapshots and segments. Revision r is received 10r seconds after noon and
/// committed in the second before. It puts `key-r` unless the test makes it a deletion.
public final class TestRepository implements AutoCloseable {
    public static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    public static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    public final SigningKey key = SigningKey.create();
    final List<LineageManifest> lineages = new ArrayList<>();
    private final Path root;
    private final BackupStore store;
    private final List<Backup> backups = new ArrayList<>();
    private final Map<Long, String> deletions = new HashMap<>();
    private final Map<LineageId, LogPosition> ends = new HashMap<>();
    private final Map<Long, RevisionTime> wrongTimes = new HashMap<>();
    private AuthState auth = new AuthState(false, 1);
    private Instant lookedAt = Instant.MAX;

    public TestRepository(Path root) throws IOException {
        this.root = root;
        this.store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
    }

    /// Returns the time when a revision was received.
    public static Instant received(long revision) {
        return NOON.plusSeconds(10 * revision);
    }

    /// Adds snapshots at revisions 10 and 50, and all changes from 10 to 60.
    void archived() throws Exception {
        base(10);
        segment(11, 30);
        segment(31, 45);
        segment(46, 60);
        base(LINEAGE, 50, 40);
    }

    /// Adds snapshots at 10 and 40 (compacted at 35), and changes from 10 to 20 and from 40 to 50.
    void withAGap() throws Exception {
        base(10);
        segment(11, 20);
        base(LINEAGE, 40, 35);
        segment(41, 50);
    }

    /// Enables authentication, with the given auth revision, for everything added later.
    void users(long revision) {
        auth = new AuthState(true, revision);
    }

    /// Changes users or roles while authentication is off.
    void usersWithoutAuthentication(long revision) {
        auth = new AuthState(false, revision);
    }

    /// Simulates an archiver outage: later changes may have been committed at any time since then.
    void archiverDownSince(Instant time) {
        lookedAt = time;
    }

    /// Shifts the times of revisions that are archived later.
    ///
    /// @param noticed whether the archiver was running when the clock jumped, so that the earliest
    ///   times stay right
    void wrongClock(long first, long last, Duration ahead, boolean noticed) {
        for (long revision = first; revision <= last; revision++) {
            var before = received(revision).minusSeconds(1);
            wrongTimes.put(
                    revision,
                    new RevisionTime(
                            revision,
                            noticed ? before : before.plus(ahead),
                            received(revision).plus(ahead)));
        }
    }

    /// Gives the same times to revisions that are archived later, as if they arrived together.
    void recorded(long first, long last, Instant notBefore, Instant notAfter) {
        for (long revision = first; revision <= last; revision++) {
            wrongTimes.put(revision, new RevisionTime(revision, notBefore, notAfter));
        }
    }

    /// Makes the auth state unknown for everything added later.
    void usersUntold() {
        auth = AuthState.UNKNOWN;
    }

    Manifest manifest(LineageId lineage, long revision, long compactRevision, Instant taken) {
        return manifest(lineage, revision, compactRevision, taken, 100, List.of());
    }

    private Manifest manifest(
            LineageId lineage,
            long revision,
            long compactRevision,
            Instant taken,
            long bytes,
            List<String> suspicions) {
        var digest = new ContentDigest("0".repeat(64), bytes);
        return new Manifest(
                "dev",
                "uid",
                lineage,
                lineage.clusterId(),
                "3.6.16",
                "3.6.0",
                new Manifest.Source("dev-1", new MemberId(1), revision),
                revision,
                compactRevision,
                10,
                42,
                digest,
                digest,
                Optional.empty(),
                new Manifest.Auth(auth.enabled(), auth.revision()),
                "test",
                taken,
                taken,
                suspicions.stream()
                        .map(text -> new Suspicion(Suspicion.Cause.ROLLBACK, text))
                        .toList(),
                new Manifest.Keyspace(
                        PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                Optional.empty());
    }

    public Backup base(LineageId lineage, long revision, long compactRevision) {
        return base(manifest(lineage, revision, compactRevision, received(revision)));
    }

    Backup base(Manifest manifest) {
        return base(manifest, Optional.empty());
    }

    private Backup base(Manifest manifest, Optional<VerificationRecord> proof) {
        var backup = new Backup(manifest, key.verifyingKey(), proof, false);
        backups.add(backup);
        return backup;
    }

    /// Adds a backup that is too large for any disk.
    public Backup tooLarge(long revision) {
        return sized(revision, 1L << 50);
    }

    public Backup sized(long revision, long bytes) {
        return base(manifest(LINEAGE, revision, -1, received(revision), bytes, List.of()));
    }

    /// Adds a suspect backup.
    void suspectBase(LineageId lineage, long revision) {
        base(manifest(lineage, revision, -1, received(revision), 100, List.of("It is empty.")));
    }

    /// Adds a backup verified at level `hashkv`.
    public Backup verifiedBase(long revision) {
        var manifest = manifest(LINEAGE, revision, -1, received(revision));
        return base(
                manifest,
                Optional.of(
                        new VerificationRecord(
                                manifest.id(),
                                LINEAGE,
                                manifest.stored(),
                                VerificationLevel.HASHKV,
                                Optional.empty(),
                                "test",
                                received(revision))));
    }

    public Backup base(long revision) {
        return base(LINEAGE, revision, -1);
    }

    void add(Backup backup) {
        backups.add(backup);
    }

    /// Makes a revision that is archived later delete the given key.
    public void deletes(long revision, String name) {
        deletions.put(revision, name);
    }

    /// Archives revisions as one segment. It continues the previous segment if that is adjacent,
    /// and otherwise starts a new chain.
    public void segment(LineageId lineage, long first, long last, HashKvSample... marks)
            throws IOException, InterruptedException {
        var end = ends.get(lineage);
        var start =
                end != null && end.revision() == first - 1
                        ? end
                        : LogPosition.start(lineage, first - 1);
        try (var tail = ActiveSegment.open(root.resolve("tail"), start)) {
            for (long revision = first; revision <= last; revision++) {
                tail.begin(revision);
                var deleted = deletions.get(revision);
                tail.event(
                        deleted != null,
                        deleted == null
                                ? put("key-" + revision, revision)
                                : encoded(deleted, revision));
                var before = received(revision).minusSeconds(1);
                var recorded =
                        wrongTimes.getOrDefault(
                                revision,
                                new RevisionTime(
                                        revision,
                                        lookedAt.isBefore(before) ? lookedAt : before,
                                        received(revision)));
                tail.end(recorded.notBefore(), recorded.notAfter());
            }
            tail.lease(new LeaseGrant(7, OptionalLong.of(90), received(last)));
            var sealed =
                    tail.finish(
                            root,
                            new ActiveSegment.FooterData(
                                    auth, List.of(marks), new WriterId("0a0b0c0d", "ops1")),
                            key);
            log().publish(sealed);
            ends.put(lineage, tail.position());
        }
    }

    public void segment(long first, long last) throws IOException, InterruptedException {
        segment(LINEAGE, first, last);
    }

    /// Corrupts the body of the segment that starts at a revision. The footer stays valid.
    public void corruptSegment(long first) throws IOException {
        var segment =
                log().catalog().segments().stream()
                        .filter(entry -> entry.first() == first)
                        .findFirst()
                        .orElseThrow();
        var file = directory().resolve(segment.key().text());
        var bytes = Files.readAllBytes(file);
        bytes[120] ^= 1;
        Files.delete(file);
        Files.write(file, bytes);
    }

    /// Encodes the put of a new key.
    static byte[] put(String name, long revision) {
        var encoded = new ByteArrayOutputStream();
        encoded.writeBytes(field(0x0a, name));
        number(encoded, 0x10, revision);
        number(encoded, 0x18, revision);
        number(encoded, 0x20, 1);
        encoded.writeBytes(field(0x2a, "value"));
        return encoded.toByteArray();
    }

    /// Encodes a deletion as a watch reports it.
    static byte[] encoded(String name, long revision) {
        var encoded = new ByteArrayOutputStream();
        encoded.writeBytes(field(0x0a, name));
        number(encoded, 0x18, revision);
        return encoded.toByteArray();
    }

    private static byte[] field(int tag, String text) {
        var encoded = new ByteArrayOutputStream();
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        number(encoded, tag, bytes.length);
        encoded.writeBytes(bytes);
        return encoded.toByteArray();
    }

    private static void number(ByteArrayOutputStream encoded, int tag, long value) {
        encoded.write(tag);
        long rest = value;
        for (; rest > 0x7F; rest >>>= 7) {
            encoded.write((int) (rest & 0x7F) | 0x80);
        }
        encoded.write((int) rest);
    }

    public BackupRepository backups() {
        return BackupRepository.open(store, "dev");
    }

    public ChangeLog log() {
        return ChangeLog.open(store, "dev", key.verifyingKey());
    }

    public Path directory() {
        return root.resolve("store");
    }

    public ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(root.resolve("scratch"));
    }

    public RestorableCatalog restorableCatalog() throws IOException {
        return new RestorableCatalog(
                new StoredHistory(
                        new Catalog(
                                        "dev",
                                        Optional.empty(),
                                        backups,
                                        List.of(),
                                        List.of(),
                                        UnreadObjects.NONE,
                                        List.of())
                                .markedFor(key.verifyingKey()),
                        log().catalog(),
                        Lineages.of(lineages, List.of())));
    }

    LogSearch search(LogCatalog catalog) {
        return new LogSearch((lineage, after) -> log().read(catalog, lineage, after, scratch()));
    }

    /// Returns a resolver that finds no deletions in snapshots.
    RestorePointResolver resolver(Optional<LiveRevision> live) throws IOException {
        return resolver(live, (_, _) -> List.of());
    }

    RestorePointResolver resolver(Optional<LiveRevision> live, SnapshotHistorySearch bases)
            throws IOException {
        var restorableCatalog = restorableCatalog();
        return new RestorePointResolver(
                restorableCatalog,
                search(restorableCatalog.log()),
                bases,
                _ -> OptionalLong.empty(),
                live,
                InstantSource.system());
    }

    @Override
    public void close() {
        store.close();
    }
}
