package dev.quorate.backup.inspect;

import static dev.quorate.backup.inspect.TestArchive.LINEAGE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.inspect.TestArchive.Op;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentFooter;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Tests reading key history from an archive with gaps.
class KeyHistoryTest {
    private static final LogPosition START = LogPosition.start(LINEAGE, 1);

    @TempDir private Path root;
    private TestArchive archive;

    @BeforeEach
    void open() throws Exception {
        archive = new TestArchive(root);
    }

    private static HistoryQuery under(String prefix) {
        return HistoryQuery.of(new KeyScope.Prefix(TestArchive.bytes(prefix)));
    }

    private static List<List<Op>> puts(String key, int count) {
        var revisions = new ArrayList<List<Op>>();
        for (int i = 0; i < count; i++) {
            revisions.add(List.of(Op.put(key + i, "v" + i)));
        }
        return revisions;
    }

    @Test
    void returnsOnlyChangesToRequestedKeys() throws Exception {
        var second =
                archive.segment(
                        START,
                        List.of(
                                List.of(Op.put("a/1", "x"), Op.put("b/1", "y")),
                                List.of(Op.delete("b/1"), Op.delete("a/1"))));
        archive.segment(second, List.of(List.of(Op.put("a/10", "z"))));

        assertThat(archive.read(under("a/").withValues()))
                .containsExactly(
                        LINEAGE.text(),
                        "2.0 CREATED a/1=x",
                        "3.1 DELETED a/1",
                        "4.0 CREATED a/10=z");
        assertThat(
                        archive.read(
                                HistoryQuery.of(new KeyScope.Key(TestArchive.bytes("a/1")))
                                        .deletions()))
                .containsExactly(LINEAGE.text(), "3.1 DELETED a/1");
    }

    @Test
    void reportsGapInOrder() throws Exception {
        archive.segment(START, puts("k", 2));
        archive.segment(LogPosition.start(LINEAGE, 20), puts("m", 1));
        archive.log.record(
                Gap.ofLoss(LINEAGE, 4, 20, "the daemon was down", TestArchive.NOON),
                TestArchive.KEY);

        assertThat(archive.read(under("")))
                .containsExactly(
                        LINEAGE.text(),
                        "2.0 CREATED k0",
                        "3.0 CREATED k1",
                        "4..20 [the daemon was down]",
                        "21.0 CREATED m0");
    }

    @Test
    void continuesAfterCorruptSegment() throws Exception {
        var one = archive.segment(START, puts("k", 2));
        var damaged = archive.sealed(one, puts("l", 2));
        archive.segment(damaged.end(), puts("m", 1));
        var object =
                root.resolve("store/dev/log")
                        .resolve(LINEAGE.text())
                        .resolve(damaged.name().toString());
        var bytes = Files.readAllBytes(object);
        bytes[bytes.length - SegmentFooter.length(bytes) - 1] ^= 1;
        Files.delete(object);
        Files.write(object, bytes);

        var read = archive.read(under(""));

        assertThat(read).hasSize(5).startsWith(LINEAGE.text(), "2.0 CREATED k0", "3.0 CREATED k1");
        assertThat(read.get(3)).startsWith("4..5").contains(damaged.name().toString());
        assertThat(read.getLast()).isEqualTo("6.0 CREATED m0");
    }

    @Test
    void filtersByRevisionAndTime() throws Exception {
        var next = archive.segment(START, puts("k", 10));
        archive.segment(next, puts("m", 10));

        assertThat(archive.read(under("").revisions(10, 13)))
                .containsExactly(
                        LINEAGE.text(),
                        "10.0 CREATED k8",
                        "11.0 CREATED k9",
                        "12.0 CREATED m0",
                        "13.0 CREATED m1");
        assertThat(archive.read(under("").times(TestArchive.at(20), Instant.MAX)))
                .containsExactly(LINEAGE.text(), "20.0 CREATED m8", "21.0 CREATED m9");
        assertThat(archive.read(under("").times(TestArchive.at(5), TestArchive.at(6))))
                .containsExactly(LINEAGE.text(), "5.0 CREATED k3", "6.0 CREATED k4");
        assertThat(archive.read(under("").times(TestArchive.at(400), Instant.MAX))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {-8, 8})
    void temporaryClockErrorHidesNoMatchingChanges(int hours) throws Exception {
        var next = archive.segment(START, puts("k", 10));
        archive.clock = Duration.ofHours(hours);
        next = archive.segment(next, puts("w", 1));
        archive.clock = Duration.ZERO;
        archive.segment(next, puts("m", 2));

        assertThat(archive.read(under("").times(TestArchive.at(11), TestArchive.at(13))))
                .containsExactly(LINEAGE.text(), "11.0 CREATED k9", "13.0 CREATED m0");
    }

    @Test
    void reportsAllKeysOfVeryLargeDeletion() throws Exception {
        var ops = new ArrayList<Op>();
        for (int i = 0; i < 25_000; i++) {
            ops.add(Op.delete("k/" + i));
        }
        archive.segment(START, List.of(ops));

        var read = archive.read(under("k/"));

        assertThat(read).hasSize(25_001).endsWith("2.24999 DELETED k/24999");
    }

    @Test
    void placesRevisionsThatExceedTheBufferByTheirOwnTimes() throws Exception {
        var ops = new ArrayList<Op>();
        for (int i = 0; i < 40_000; i++) {
            ops.add(Op.delete("k/" + i));
        }
        archive.segment(START, List.of(ops, ops, ops));

        var read = archive.read(under("k/").times(TestArchive.at(3), TestArchive.at(3)));

        assertThat(read)
                .hasSize(40_001)
                .contains("3.0 DELETED k/0")
                .endsWith("3.39999 DELETED k/39999");
    }

    @Test
    void reportsUnreadableSnapshotAndContinues() throws Exception {
        archive.segment(LogPosition.start(LINEAGE, 9), puts("k", 1));

        var read = archive.read(under(""), TestArchive.snapshot(LINEAGE, 9, 4));

        assertThat(read).hasSize(4);
        assertThat(read.get(1)).startsWith("2..4 [etcd compacted them");
        assertThat(read.get(2)).startsWith("5..9 [cannot read snapshot ");
        assertThat(read.getLast()).isEqualTo("10.0 CREATED k0");
    }

    @Test
    void preservesBinaryKeys() throws Exception {
        var key = new byte[] {'k', 0, (byte) 0xff, '\\', 0x1b};
        archive.segment(START, List.of(List.of(new Op(false, key, "v"))));

        assertThat(archive.read(HistoryQuery.of(new KeyScope.Key(key))))
                .containsExactly(LINEAGE.text(), "2.0 CREATED k\\x00\\xff\\\\\\x1b");
        assertThat(archive.read(under("kk"))).containsExactly(LINEAGE.text());
    }
}
