package dev.quorate.backup.repository;

import com.github.luben.zstd.Zstd;
import com.google.common.hash.Hashing;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.backup.log.segment.Segments;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.ListedEvents;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.MemberId;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Generates a repository of any age, with one revision, one segment and one verified snapshot per
/// hour.
public final class HourlyHistory {
    public final List<Manifest> snapshots = new ArrayList<>();
    public final List<LocalSegment> segments = new ArrayList<>();
    public Manifest.Auth auth = new Manifest.Auth(true, 7);
    public String etcdVersion = "3.6.16";
    public Optional<Manifest.Encryption> encryption = Optional.empty();
    public boolean archiverRunning = true;
    public boolean archiverDiverged;
    public boolean digestHidesDivergence;
    public boolean digestsRecorded = true;
    public VerificationLevel level = VerificationLevel.STRUCTURE;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SigningKey key;
    private final Path work;
    private final long firstRevision;
    private boolean overwriting;
    private long archivedDigest;
    private long lastTerm;
    private Path file;
    private LogPosition position;
    private Instant now;
    private SegmentEncryption segmentEncryption = SegmentEncryption.NONE;

    /// @param work an empty directory
    /// @param start the time one hour before the first snapshot
    public HourlyHistory(
            BackupStore store, String cluster, SigningKey key, Path work, Instant start)
            throws Exception {
        this.store = store;
        this.layout = new RepositoryLayout(cluster);
        this.key = key;
        this.work = work;
        this.now = start;
        file = GoldenBackup.unpack("3.6.16-history", work);
        position =
                LogPosition.start(
                        GoldenBackup.LINEAGE,
                        GoldenBackup.draft(file, start).revision(),
                        ChainKey.NONE);
        firstRevision = position.revision() + 1;
        archivedDigest = GoldenBackup.draft(file, start).check().run().report().keyspaceDigest();
    }

    /// Writes the same key every hour and compacts, so that each value is in only one snapshot. It
    /// must be called before the first hour passes.
    public void overwriteAndCompact() {
        overwriting = true;
    }

    /// Encrypts all objects. It must be called before the first hour passes.
    public void encrypt(AgeRecipients recipients) {
        segmentEncryption = new SegmentEncryption(ChainKey.random(), recipients);
        encryption = Optional.of(new Manifest.Encryption(recipients.texts(), ""));
        position =
                LogPosition.start(
                        GoldenBackup.LINEAGE, position.revision(), segmentEncryption.key());
    }

    /// Returns the time of the last snapshot.
    public Instant now() {
        return now;
    }

    public void pass(int hours) throws Exception {
        for (int hour = 0; hour < hours; hour++) {
            now = now.plus(Duration.ofHours(1));
            archive();
            snapshot();
        }
    }

    private void archive() throws Exception {
        try (var tail = ActiveSegment.open(work.resolve("tail"), position, segmentEncryption)) {
            long revision = position.revision() + 1;
            var value = archiverDiverged ? "wrong" : "right";
            if (digestsRecorded) {
                tail.startDigests(archivedDigest);
            }
            tail.begin(revision);
            tail.event(false, put(revision, value));
            advanceDigest(put(revision, digestHidesDivergence ? "right" : value));
            if (digestsRecorded) {
                tail.end(now.minusSeconds(2), now.minusSeconds(1), archivedDigest);
            } else {
                tail.end(now.minusSeconds(2), now.minusSeconds(1));
            }
            var segment = tail.finish(work, Segments.FOOTER_DATA, key);
            ChangeLog.open(store, layout.cluster(), key.verifyingKey()).publish(segment);
            segments.add(segment);
            position = segment.end();
        }
    }

    private void advanceDigest(byte[] put) {
        long term = Hashing.farmHashFingerprint64().hashBytes(put).asLong();
        archivedDigest += overwriting ? term - lastTerm : term;
        lastTerm = term;
    }

    private byte[] put(long revision, String value) {
        if (overwriting) {
            long version = revision - firstRevision + 1;
            return SnapshotBuilder.keyValue(
                    "overwritten", firstRevision, revision, version, value, 0);
        }
        return SnapshotBuilder.keyValue("key-" + revision, revision, revision, 1, value, 0);
    }

    private SnapshotReport advance(long revision) throws Exception {
        var event =
                new Event(
                        revision, 0, Event.Kind.PUT, MemorySegment.ofArray(put(revision, "right")));
        try (var before = SnapshotFile.open(file)) {
            file = work.resolve(revision + ".db");
            return Rebuild.from(before)
                    .events(new ListedEvents(List.of(event)))
                    .upTo(revision)
                    .compactedAt(overwriting ? revision : 0)
                    .writeTo(file)
                    .report();
        }
    }

    private void snapshot() throws Exception {
        long revision = position.revision();
        var report = advance(revision);
        var data = Zstd.compress(Files.readAllBytes(file));
        if (segmentEncryption.enabled()) {
            var encrypted = new ByteArrayOutputStream();
            try (var out = segmentEncryption.recipients().encrypt(encrypted)) {
                out.write(data);
            }
            data = encrypted.toByteArray();
        }
        var source =
                new Manifest.Source(
                        "prod-1",
                        MemberId.parse("8e9e05c52164694d"),
                        revision,
                        Optional.of(revision).filter(_ -> archiverRunning));
        var manifest =
                new Manifest(
                        layout.cluster(),
                        "uid-1",
                        GoldenBackup.LINEAGE,
                        GoldenBackup.LINEAGE.clusterId(),
                        etcdVersion,
                        "3.6.0",
                        source,
                        revision,
                        report.compactRevision(),
                        report.keys(),
                        Integer.toUnsignedLong(report.hashKv()),
                        new ContentDigest(report.snapshotSha256(), report.fileBytes()),
                        ContentDigest.of(new ByteArrayInputStream(data)),
                        encryption,
                        auth,
                        "0.1.0",
                        now,
                        now,
                        List.of(),
                        new Manifest.Keyspace(
                                DigestKey.publish(
                                        revision,
                                        OptionalLong.of(report.keyspaceDigest()),
                                        segmentEncryption.enabled(),
                                        key),
                                false,
                                new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        var verification =
                new VerificationRecord(
                        manifest.id(),
                        manifest.lineage(),
                        manifest.stored(),
                        level,
                        Optional.empty(),
                        "test",
                        now);
        put(layout.data(manifest), data);
        put(layout.manifest(manifest.lineage(), manifest.id()), SignedJson.write(manifest, key));
        put(layout.verification(verification), SignedJson.write(verification, key));
        snapshots.add(manifest);
    }

    private void put(ObjectKey object, byte[] content) throws Exception {
        store.put(object, ObjectSource.of(content), PutCondition.ALWAYS);
    }
}
