package dev.quorate.backup.inspect;

import dev.quorate.KeyText;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.LocalSegment;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A test archive: a store, its signing key, and changes with real keys and values.
final class TestArchive {
    static final LineageId LINEAGE = new LineageId("00000000000000aa-test1");
    static final Instant NOON = Instant.parse("2026-05-01T12:00:00Z");
    static final Instant NOW = NOON.plusSeconds(86_400);
    static final SigningKey KEY = SigningKey.create();
    private static final ActiveSegment.FooterData AROUND =
            new ActiveSegment.FooterData(
                    new AuthState(false, 1), List.of(), new WriterId("0a0b0c0d", "ops1"));

    final Path root;
    final BackupStore store;
    final ChangeLog log;

    /// The offset of the archiver's clock from the true time.
    Duration clock = Duration.ZERO;

    TestArchive(Path root) throws IOException {
        this.root = root;
        this.store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        this.log = ChangeLog.open(store, "dev", KEY.verifyingKey());
        Files.createDirectories(root.resolve("local"));
    }

    /// One change within a revision.
    record Op(boolean deletion, byte[] key, String value) {
        static Op put(String key, String value) {
            return new Op(false, bytes(key), value);
        }

        static Op delete(String key) {
            return new Op(true, bytes(key), "");
        }
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /// Publishes a segment with one revision per list, one second apart.
    ///
    /// @return the position at which the next segment starts
    LogPosition segment(LogPosition start, List<List<Op>> revisions) throws Exception {
        return sealed(start, revisions).end();
    }

    LocalSegment sealed(LogPosition start, List<List<Op>> revisions) throws Exception {
        var local = root.resolve("local");
        try (var tail = ActiveSegment.open(local.resolve("tail"), start)) {
            long revision = start.revision();
            for (var ops : revisions) {
                revision++;
                tail.begin(revision);
                for (var op : ops) {
                    tail.event(op.deletion(), encoded(op, revision));
                }
                var received = at(revision).plus(clock);
                tail.end(received.minusMillis(5), received);
            }
            var sealed = tail.finish(local, AROUND, KEY);
            log.publish(sealed);
            return sealed;
        }
    }

    /// Corrupts the footer of the newest segment.
    void damageNewest() throws IOException {
        var newest = log.newest(LINEAGE).orElseThrow();
        var file = root.resolve("store").resolve(newest.key().text());
        var bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.delete(file);
        Files.write(file, bytes);
    }

    static Instant at(long revision) {
        return NOON.plusSeconds(revision);
    }

    private static byte[] encoded(Op op, long revision) {
        var out = new ByteArrayOutputStream();
        field(out, 1, op.key());
        if (!op.deletion()) {
            out.write(2 << 3);
            varint(out, revision);
        }
        out.write(3 << 3);
        varint(out, revision);
        if (!op.deletion()) {
            out.write(4 << 3);
            varint(out, 1);
            field(out, 5, bytes(op.value()));
        }
        return out.toByteArray();
    }

    private static void field(ByteArrayOutputStream out, int number, byte[] bytes) {
        if (bytes.length > 0) {
            out.write(number << 3 | 2);
            varint(out, bytes.length);
            out.writeBytes(bytes);
        }
    }

    private static void varint(ByteArrayOutputStream out, long value) {
        long rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out.write((int) ((rest & 0x7f) | 0x80));
        }
        out.write((int) rest);
    }

    /// Returns a catalog entry for a snapshot, without its data.
    static Backup snapshot(LineageId lineage, long revision, long compactRevision) {
        return snapshot(lineage, revision, compactRevision, at(revision));
    }

    static Backup snapshot(
            LineageId lineage, long revision, long compactRevision, Instant takenAt) {
        var digest = new ContentDigest("0".repeat(64), 1);
        return new Backup(
                new Manifest(
                        "dev",
                        "uid",
                        lineage,
                        lineage.clusterId(),
                        "3.6.16",
                        "3.6.0",
                        new Manifest.Source("dev-1", new MemberId(1), revision),
                        revision,
                        compactRevision,
                        1,
                        1,
                        digest,
                        digest,
                        Optional.empty(),
                        new Manifest.Auth(false, 1),
                        "test",
                        takenAt,
                        takenAt,
                        List.of(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty()),
                KEY.verifyingKey(),
                Optional.empty(),
                false);
    }

    Timeline timeline(List<LineageManifest> cards, Backup... snapshots) throws IOException {
        return Timeline.of(
                new Catalog(
                                "dev",
                                Optional.empty(),
                                List.of(snapshots),
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(KEY.verifyingKey()),
                log.catalog(),
                cards,
                NOW);
    }

    /// Returns the results of a query, one per line.
    List<String> read(HistoryQuery query, Backup... snapshots) throws Exception {
        var seen = new Lines();
        new KeyHistory(
                        BackupRepository.open(store, "dev"),
                        log,
                        log.catalog(),
                        timeline(List.of(), snapshots),
                        ScratchDirectory.at(root.resolve("scratch")),
                        TransferListener.none())
                .read(query, seen);
        return seen.lines;
    }

    private static final class Lines implements HistoryVisitor {
        private final List<String> lines = new ArrayList<>();

        @Override
        public void startLineage(Timeline.LineageHistory chapter) {
            lines.add(chapter.lineage().text());
        }

        @Override
        public void change(KeyEvent change) {
            lines.add(
                    "%d.%d %s %s%s"
                            .formatted(
                                    change.revision(),
                                    change.sub(),
                                    change.kind(),
                                    KeyText.of(change.key()),
                                    change.value().length == 0
                                            ? ""
                                            : "=" + KeyText.of(change.value())));
        }

        @Override
        public void missing(TimelinePart.Missing gap) {
            lines.add("%d..%d %s".formatted(gap.first(), gap.last(), gap.reasons()));
        }
    }
}
