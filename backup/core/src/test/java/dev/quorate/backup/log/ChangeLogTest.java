package dev.quorate.backup.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.log.segment.Segments;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/// Tests reading the archive from a store that also contains overlapping, corrupt or planted
/// objects.
class ChangeLogTest {
    private static final SigningKey KEY = SigningKey.create();
    private static final LogPosition START = LogPosition.start(Segments.LINEAGE, 1);

    @TempDir private Path root;
    private Path local;
    private Path stored;
    private BackupStore store;
    private ChangeLog log;

    @BeforeEach
    void open() throws IOException {
        local = Files.createDirectory(root.resolve("local"));
        var address = new StoreAddress.Directory(root.resolve("store"));
        store = Stores.openOrCreate(address, StoreSettings.DEFAULT);
        stored = root.resolve("store/test/log").resolve(Segments.LINEAGE.text());
        log = ChangeLog.open(store, "test", KEY.verifyingKey());
    }

    private LocalSegment put(LogPosition start, int revisions) throws Exception {
        return put(Segments.write(local, start, revisions, KEY));
    }

    private LocalSegment put(LocalSegment sealed) throws Exception {
        log.publish(sealed);
        return sealed;
    }

    private Path inStore(LocalSegment sealed) {
        return stored.resolve(sealed.name().toString());
    }

    private void plant(String name, byte[] content) throws Exception {
        store.put(
                new ObjectKey("test/log/%s/%s".formatted(Segments.LINEAGE, name)),
                ObjectSource.of(content),
                PutCondition.IF_ABSENT);
    }

    private List<Long> read(long after) throws IOException {
        return read(after, new ArrayList<>());
    }

    private List<Long> read(long after, List<Unusable> unusable) throws IOException {
        var revisions = new ArrayList<Long>();
        var scratch = ScratchDirectory.at(root.resolve("scratch"));
        try (var cursor = log.read(log.catalog(), Segments.LINEAGE, after, scratch)) {
            while (cursor.nextRevision()) {
                var events = new ArrayList<Segments.Change>();
                while (cursor.nextEvent()) {
                    events.add(
                            new Segments.Change(
                                    cursor.deletion(),
                                    new String(cursor.keyValue(), StandardCharsets.UTF_8)));
                }
                assertThat(events).isEqualTo(Segments.changes(cursor.revision()));
                revisions.add(cursor.revision());
            }
            unusable.addAll(cursor.unusable());
        }
        return revisions;
    }

    private static List<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    @Test
    void readsSegmentsAsOneSequence() throws Exception {
        var one = put(START, 10);
        var two = put(one.end(), 1);
        put(two.end(), 20);

        assertThat(read(1)).isEqualTo(range(2, 32));
        assertThat(read(0)).isEmpty();
        assertThat(read(15)).isEqualTo(range(16, 32));
        assertThat(read(11)).isEqualTo(range(12, 32));
        assertThat(read(32)).isEmpty();
        assertThat(log.catalog().runs()).hasSize(1);
        assertThat(log.newest(Segments.LINEAGE).orElseThrow().last()).isEqualTo(32);
    }

    @Test
    void returnsEachRevisionOnceFromOverlappingSegments() throws Exception {
        var one = put(START, 10);
        put(one.end(), 10);
        var other = put(START, 7);
        var another = put(other.end(), 8);
        put(another.end(), 12);

        assertThat(read(1)).isEqualTo(range(2, 28));
        assertThat(read(9)).isEqualTo(range(10, 28));
        assertThat(log.catalog().runs()).hasSize(1);
        assertThat(log.catalog().runs().getFirst().last()).isEqualTo(28);
    }

    @Test
    void reportsCorruptSegmentAndReadsOverlappingOne() throws Exception {
        var one = put(START, 10);
        put(one.end(), 10);
        var other = put(START, 7);
        var damaged = put(other.end(), 8);
        put(damaged.end(), 12);
        flip(inStore(damaged), 200);
        var unusable = new ArrayList<Unusable>();

        assertThat(read(1, unusable)).isEqualTo(range(2, 28));
        assertThat(read(12, unusable)).isEqualTo(range(13, 28));
        assertThat(unusable)
                .extracting(Unusable::key)
                .hasSize(2)
                .allMatch(key -> key.text().endsWith(damaged.name().toString()));
    }

    /// One archiver resumed briefly after another had started its own chain.
    @Test
    void prefersChainThatEndsLater() throws Exception {
        var one = put(START, 10);
        put(one.end(), 10);
        var other = put(LogPosition.start(Segments.LINEAGE, 8), 5);
        var another = put(other.end(), 5);
        put(another.end(), 22);

        assertThat(read(12)).isEqualTo(range(13, 40));
        assertThat(read(11))
                .as("at a segment boundary of the shorter chain")
                .isEqualTo(range(12, 40));
        assertThat(read(1)).isEqualTo(range(2, 21));
    }

    @Test
    void corruptSegmentDoesNotBlockAnotherChain() throws Exception {
        var one = put(START, 10);
        var damaged = put(one.end(), 10);
        put(damaged.end(), 30);
        var other = put(LogPosition.start(Segments.LINEAGE, 8), 5);
        put(other.end(), 22);
        flip(inStore(damaged), 200);

        assertThat(read(11)).isEqualTo(range(12, 35));
    }

    private static void flip(Path file, long at) throws IOException {
        var bytes = Files.readAllBytes(file);
        bytes[(int) at] ^= 1;
        Files.delete(file);
        Files.write(file, bytes);
    }

    @Test
    void stopsBeforeCorruptSegment() throws Exception {
        var one = put(START, 10);
        var damaged = put(one.end(), 10);
        put(damaged.end(), 10);
        flip(inStore(damaged), 200);
        var unusable = new ArrayList<Unusable>();

        assertThat(read(1, unusable)).isEqualTo(range(2, 11));
        assertThat(unusable).hasSize(1);
        assertThat(unusable.getFirst().reason()).contains("corrupt");
        assertThat(unusable.getFirst().key().text()).endsWith(damaged.name().toString());
    }

    @Test
    void missingSegmentSplitsRun() throws Exception {
        var one = put(START, 10);
        var lost = put(one.end(), 10);
        put(lost.end(), 10);
        Files.delete(inStore(lost));

        assertThat(read(1)).isEqualTo(range(2, 11));
        assertThat(read(21)).isEqualTo(range(22, 31));
        assertThat(log.catalog().runs()).hasSize(2);
    }

    @Test
    void catalogReportsPlantedSwappedAndTruncatedSegments() throws Exception {
        var one = put(START, 10);
        var two = put(one.end(), 10);
        var bytes = Files.readAllBytes(one.file());
        var untrusted = Segments.write(local, two.end(), 5, SigningKey.create());
        plant(untrusted.name().toString(), Files.readAllBytes(untrusted.file()));
        var other = new LineageId("00000000000000aa-test2");
        var foreignLineage = Segments.write(local, LogPosition.start(other, 21), 5, KEY);
        plant(foreignLineage.name().toString(), Files.readAllBytes(foreignLineage.file()));
        plant(name(22, 31, "00000001"), bytes);
        plant(name(22, 32, "00000002"), Arrays.copyOf(bytes, bytes.length / 2));
        plant(name(22, 33, "00000003"), "nothing of the kind".getBytes(StandardCharsets.UTF_8));
        plant(name(22, 34, "00000004"), new byte[0]);

        var catalog = log.catalog();

        assertThat(catalog.segments()).hasSize(2);
        assertThat(catalog.unusable().stream().map(Unusable::reason))
                .hasSize(6)
                .anyMatch(reason -> reason.startsWith("is signed by another key"))
                .anyMatch(reason ->
                        reason.startsWith("is stored under the wrong name: contains revisions 22"))
                .anyMatch(reason ->
                        reason.startsWith("is stored under the wrong name: contains revisions 2 "))
                .anyMatch(reason -> reason.startsWith("is truncated"))
                .anyMatch(reason -> reason.startsWith("is not a segment"));
        assertThat(read(1)).isEqualTo(range(2, 21));
        assertThat(log.newest(Segments.LINEAGE).orElseThrow().last()).isEqualTo(21);
    }

    private static String name(long first, long last, String hash) {
        return new SegmentName(first, last, hash, false).toString();
    }

    @Test
    void doesNotContinueIntoDifferentHistory() throws Exception {
        var one = put(START, 10);
        // The key and revision are right, but the segment belongs to another chain.
        put(
                new LogPosition(
                        Segments.LINEAGE, 11, ChainHash.start(Segments.LINEAGE, 5, ChainKey.NONE)),
                10);
        var unusable = new ArrayList<Unusable>();

        assertThat(read(1, unusable)).isEqualTo(range(2, 11));
        assertThat(unusable.getFirst().reason()).contains("differs from the preceding segments");
        assertThat(log.catalog().runs()).hasSize(2);
        assertThat(one.end().revision()).isEqualTo(11);
    }

    @Test
    void uploadIsIdempotent() throws Exception {
        var one = put(START, 10);
        put(one);

        assertThat(log.catalog().segments()).hasSize(1);
    }

    /// A corrupted upload occupies the segment's name.
    @Test
    void uploadReplacesCorruptCopy() throws Exception {
        var sealed = put(START, 10);
        var there = inStore(sealed);
        Files.write(there, new byte[] {1, 2, 3});

        log.publish(sealed);

        assertThat(Files.readAllBytes(there)).isEqualTo(Files.readAllBytes(sealed.file()));
    }

    @Test
    void recordsGapsAndRejectsUntrustedOnes() throws Exception {
        var gap = Gap.ofLoss(Segments.LINEAGE, 12, 40, "the store was on fire", Segments.NOON);
        log.record(gap, KEY);
        log.record(gap, KEY);
        log.record(
                Gap.ofLoss(Segments.LINEAGE, 50, 50, "planted", Segments.NOON),
                SigningKey.create());

        assertThat(log.catalog().gaps()).containsExactly(gap);
        assertThat(log.catalog().unusable().getFirst().reason()).contains("signed by another key");
    }

    @Test
    void hashBeforeLastRevisionMatchesShorterSegment() throws Exception {
        var nine = Segments.write(local, START, 9, KEY);
        put(START, 10);
        var newest = log.newest(Segments.LINEAGE).orElseThrow();

        assertThat(log.beforeLast(newest, root.resolve("file"))).contains(nine.end().hash());
        assertThat(root.resolve("file")).doesNotExist();
    }
}
