package dev.quorate.backup.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Sample;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;

class SampledPutsTest {
    private static final DigestKey KEY = new DigestKey(SigningKey.create());
    private static final int SEEDS = 100;

    @TempDir private Path directory;
    private int values;

    private record Result(boolean differs, Agreement beginning) {}

    private SmallEtcd write(SmallEtcd etcd, int writes) {
        for (int i = 0; i < writes; i++) {
            etcd.write(Instant.EPOCH, "value " + values++);
        }
        return etcd;
    }

    /// Returns a compacted snapshot whose only puts have these revisions, and a value that depends
    /// on the installation.
    private static byte[] snapshot(
            String installation, long scheduled, long finished, long... revisions) {
        SnapshotBuilder builder = SnapshotBuilder.empty().compacted(scheduled, finished);
        for (long revision : revisions) {
            String value = revision == 2 ? "the same in every installation" : installation;
            builder.record(
                    "key",
                    SnapshotBuilder.revision(revision, 0),
                    SnapshotBuilder.keyValue("key" + revision, revision, revision, 1, value, 0),
                    0);
        }
        return builder.build().array();
    }

    private Manifest backUp(byte[] snapshot, UnaryOperator<List<Sample>> publish)
            throws IOException {
        try (var file = SnapshotFile.open(Files.write(directory.resolve("backup.db"), snapshot))) {
            List<Sample> samples = SampledPuts.of(file);
            assertThat(samples).hasSizeLessThanOrEqualTo(32);
            var stats = new DataLossHeuristics.SnapshotStats(Instant.EPOCH, file.revision(), 1);
            return DataLossHeuristicsTest.manifest(
                    stats, file.state().compactRevision(), Optional.of(publish.apply(samples)));
        }
    }

    private Manifest backUp(byte[] snapshot) throws IOException {
        return backUp(snapshot, samples -> keyed(samples, KEY));
    }

    private static List<Sample> keyed(List<Sample> samples, DigestKey key) {
        return samples.stream().map(sample -> sample.keyedWith(key)).toList();
    }

    private Result compare(Manifest backup, byte[] later) throws IOException {
        try (var file = SnapshotFile.open(Files.write(directory.resolve("later.db"), later))) {
            var puts = new SampledPuts(backup, file, KEY);
            return new Result(puts.differ(), puts.beginning());
        }
    }

    @Test
    void clusterNeverDiffersFromItsOwnBackups() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            SmallEtcd etcd = write(new SmallEtcd(random), 1 + random.nextInt(200));
            etcd.compact(random.nextLong(etcd.revision() + 1));
            Manifest backup = backUp(etcd.snapshot());

            for (int round = 0; round < 3; round++) {
                write(etcd, random.nextInt(30)).compact(random.nextLong(etcd.revision() + 1));

                Result result = compare(backup, etcd.snapshot());

                assertThat(result.differs()).as("seed %d", seed).isFalse();
                assertThat(result.beginning()).isNotEqualTo(Agreement.DIFFERENT);
            }
        }
    }

    @Test
    void rollbackDiffersButHasTheSameBeginning() throws IOException {
        SmallEtcd etcd = write(new SmallEtcd(new Random(1)), 30);
        Manifest backup = backUp(etcd.snapshot());
        SmallEtcd rolledBack = write(etcd.fork(25, new Random(2)), 8);
        rolledBack.compact(rolledBack.revision());

        assertThat(compare(backup, rolledBack.snapshot()))
                .isEqualTo(new Result(true, Agreement.EQUAL));
    }

    @Test
    void freshInstallationDiffersFromItsBeginningAlthoughOnePutIsEqual() throws IOException {
        Manifest backup = backUp(snapshot("old", 600, 600, 2, 3, 5, 40, 650));

        assertThat(compare(backup, snapshot("new", 1900, 1900, 2, 3, 5, 2000)))
                .isEqualTo(new Result(true, Agreement.DIFFERENT));
    }

    @Test
    void putThatTheBackupLacksDiffersOnceTheMemberHasFinishedItsCompaction() throws IOException {
        Manifest backup = backUp(snapshot("old", 600, 600, 40, 650));

        assertThat(compare(backup, snapshot("old", 600, 20, 30, 40, 700)).differs()).isFalse();
        assertThat(compare(backup, snapshot("old", 600, 600, 30, 40, 700)).differs()).isTrue();
    }

    @Test
    void putsThatAreGoneAnotherKeyAndMissingSamplesAreNotComparable() throws IOException {
        byte[] old = snapshot("old", 600, 600, 3, 5, 650);
        byte[] fresh = snapshot("new", 1900, 1900, 3, 5, 2000);
        var nothing = new Result(false, Agreement.NOT_COMPARABLE);
        var otherKey = new DigestKey(SigningKey.create());
        var stats = new DataLossHeuristics.SnapshotStats(Instant.EPOCH, 650, 3);

        assertThat(compare(backUp(old), snapshot("new", 1900, 1900, 2000))).isEqualTo(nothing);
        assertThat(compare(backUp(old, samples -> keyed(samples, otherKey)), fresh))
                .isEqualTo(nothing);
        assertThat(compare(DataLossHeuristicsTest.manifest(stats, List.of()), fresh))
                .isEqualTo(nothing);
    }
}
