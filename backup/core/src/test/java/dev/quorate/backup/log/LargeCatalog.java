package dev.quorate.backup.log;

import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A history in memory that is so long that code whose cost is backups times segments, or the
/// square of either, runs for many minutes.
///
/// Hour `h`, from 1, has a segment with the revisions `10h - 9` to `10h`, and a snapshot at
/// revision `10h - 5` that the archiver has found equal.
public final class LargeCatalog {
    public static final int HOURS = 50_000;
    public static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");

    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");
    private static final WriterId WRITER = new WriterId("0a0b0c0d", "ops1");
    private static final VerifyingKey KEY = SigningKey.create().verifyingKey();

    private LargeCatalog() {}

    public static Instant time(int hour) {
        return START.plus(Duration.ofHours(hour));
    }

    public static long snapshotRevision(int hour) {
        return 10L * hour - 5;
    }

    public static StoredHistory create() {
        var backups = new ArrayList<Backup>();
        var segments = new ArrayList<Entry>();
        var matches = new ArrayList<ArchiveMatch>();
        for (int hour = 1; hour <= HOURS; hour++) {
            long revision = snapshotRevision(hour);
            backups.add(new Backup(snapshot(revision, time(hour)), KEY, Optional.empty(), false));
            segments.add(segment(revision - 4, revision + 5, time(hour)));
            matches.add(
                    new ArchiveMatch(
                            LINEAGE, revision, WRITER.id(), PublishedDigest.plain(revision)));
        }
        return new StoredHistory(
                new Catalog(
                        "dev",
                        Optional.of(KEY),
                        backups,
                        List.of(),
                        List.of(),
                        UnreadObjects.NONE,
                        List.of()),
                new LogCatalog(
                        "dev", segments, List.of(), List.of(), matches, false, UnreadObjects.NONE),
                Lineages.of(List.of(), List.of()));
    }

    private static Manifest snapshot(long revision, Instant taken) {
        var content = new ContentDigest("0".repeat(64), 100);
        return new Manifest(
                "dev",
                "uid",
                LINEAGE,
                LINEAGE.clusterId(),
                "3.6.16",
                "3.6.0",
                new Manifest.Source("dev-1", new MemberId(1), revision, Optional.of(revision)),
                revision,
                revision,
                1,
                42,
                content,
                content,
                Optional.empty(),
                new Manifest.Auth(false, 1),
                "test",
                taken,
                taken,
                List.of(),
                new Manifest.Keyspace(PublishedDigest.plain(revision), false, WRITER),
                Optional.empty());
    }

    private static Entry segment(long first, long last, Instant at) {
        var segment =
                new Segment(
                        LINEAGE,
                        first,
                        last,
                        new ChainHash(Long.toHexString(first - 1)),
                        new ChainHash(Long.toHexString(last)),
                        10,
                        0,
                        at,
                        at,
                        at,
                        new AuthState(false, 1),
                        List.of(),
                        100,
                        100,
                        new ChainHash("0"),
                        Optional.empty(),
                        KEY,
                        new Segment.Keyspace(
                                PublishedDigest.plain(first - 1),
                                PublishedDigest.plain(last),
                                WRITER));
        return new Entry(
                new ObjectKey("dev/log/" + first),
                new SegmentName(first, last, "00000000", false),
                segment);
    }
}
