package dev.quorate.backup.log.segment;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;

/// Creates test segments whose changes depend only on the lineage and revision.
public final class Segments {
    public static final LineageId LINEAGE = new LineageId("00000000000000aa-test1");
    public static final Instant NOON = Instant.parse("2026-05-01T12:00:00Z");
    public static final ActiveSegment.FooterData FOOTER_DATA =
            new ActiveSegment.FooterData(
                    new AuthState(true, 7),
                    List.of(new HashKvSample(new MemberId(3), 11, -1, 0x80000001, NOON)),
                    new WriterId("0a0b0c0d", "ops1"));

    private Segments() {}

    public record Change(boolean deletion, String bytes) {}

    public static List<Change> changes(long revision) {
        var random = new Random(revision);
        var changes = new ArrayList<Change>();
        int count = 1 + random.nextInt(4);
        for (int sub = 0; sub < count; sub++) {
            changes.add(
                    new Change(
                            random.nextInt(4) == 0,
                            "key %d.%d=%s"
                                    .formatted(revision, sub, "v".repeat(random.nextInt(60)))));
        }
        return changes;
    }

    public static void add(ActiveSegment tail, long revision) throws IOException {
        tail.begin(revision);
        for (var change : changes(revision)) {
            tail.event(change.deletion(), change.bytes().getBytes(StandardCharsets.UTF_8));
        }
        tail.end(NOON.plusSeconds(revision - 1), NOON.plusSeconds(revision));
    }

    /// Writes a segment with the revisions after a position.
    public static LocalSegment write(
            Path directory, LogPosition start, int revisions, SigningKey key) throws IOException {
        return write(directory, start, revisions, key, SegmentEncryption.NONE);
    }

    static LocalSegment write(
            Path directory,
            LogPosition start,
            int revisions,
            SigningKey key,
            SegmentEncryption encryption)
            throws IOException {
        try (var tail = ActiveSegment.open(directory.resolve("tail"), start, encryption)) {
            for (long revision = start.revision() + 1;
                    revision <= start.revision() + revisions;
                    revision++) {
                add(tail, revision);
            }
            tail.lease(new LeaseGrant(77, OptionalLong.of(60), NOON));
            tail.lease(new LeaseGrant(-78, OptionalLong.empty(), NOON));
            return tail.finish(directory, FOOTER_DATA, key);
        }
    }

    /// Reads a segment and compares every change with what was written.
    static List<Long> read(SegmentFile file) throws IOException {
        return read(file, AgeIdentities.NONE);
    }

    static List<Long> read(SegmentFile file, AgeIdentities identities) throws IOException {
        var revisions = new ArrayList<Long>();
        try (var cursor = file.read(identities)) {
            while (cursor.nextRevision()) {
                var read = new ArrayList<Change>();
                while (cursor.nextEvent()) {
                    read.add(
                            new Change(
                                    cursor.deletion(),
                                    new String(cursor.keyValue(), StandardCharsets.UTF_8)));
                }
                if (!read.equals(changes(cursor.revision()))
                        || !cursor.notAfter().equals(NOON.plusSeconds(cursor.revision()))) {
                    throw new AssertionError("revision %d: %s".formatted(cursor.revision(), read));
                }
                revisions.add(cursor.revision());
            }
        }
        return revisions;
    }
}
