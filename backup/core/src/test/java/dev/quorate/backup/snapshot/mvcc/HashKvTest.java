package dev.quorate.backup.snapshot.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotChecks;
import dev.quorate.backup.snapshot.SnapshotFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Random;

/// Compares HashKV with a simple model of etcd's rule. The golden snapshots, whose values come from
/// etcd, verify the rule itself.
final class HashKvTest {

    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void matchesModelAtEveryRevisionAndCompactRevision(long seed) throws Exception {
        var history = new RandomHistory(new Random(seed), 35, 6);
        var file = history.builder().build().write(directory);

        try (var snapshot = SnapshotFile.open(file)) {
            for (long revision = 1; revision <= history.revision(); revision++) {
                for (long compact = -1; compact <= revision; compact++) {
                    assertThat(snapshot.hashKv(revision, compact))
                            .as("revision %d, compact revision %d", revision, compact)
                            .isEqualTo(history.hash(revision, compact));
                }
            }
        }
    }

    @Test
    void matchesModelWhenIndexGrows() throws Exception {
        var history = new RandomHistory(new Random(9), 20_000, 9_000);
        var file = history.builder().leafRecordsMax(30).build().write(directory);

        var report = SnapshotChecks.intact(file);
        assertThat(report.keys()).isEqualTo(history.keysAlive());
        try (var snapshot = SnapshotFile.open(file)) {
            for (long compact : new long[] {1, 700, 9_000, history.revision()}) {
                assertThat(snapshot.hashKv(0, compact))
                        .isEqualTo(history.hash(history.revision(), compact));
            }
        }
    }

    /// Compactions after the snapshot are comparable. A compact revision below the snapshot's is
    /// not.
    @Test
    void reportsRevisionsThatAreNotComparable() throws Exception {
        var file = SnapshotBuilder.small().compacted(5, 5).build().write(directory);

        try (var snapshot = SnapshotFile.open(file)) {
            assertThat(snapshot.hashKv(12, 4)).isInstanceOf(HashKv.NotComparable.class);
            assertThat(snapshot.hashKv(12, -1)).isInstanceOf(HashKv.NotComparable.class);
            assertThat(snapshot.hashKv(16, 5)).isInstanceOf(HashKv.NotComparable.class);
            assertThat(snapshot.hashKv(6, 7)).isInstanceOf(HashKv.NotComparable.class);
            assertThat(snapshot.hashKv(-1, 5)).isInstanceOf(HashKv.NotComparable.class);
            assertThat(snapshot.hashKv(12, 5)).isInstanceOf(HashKv.Hash.class);
            assertThat(snapshot.hashKv(0, 15)).isInstanceOf(HashKv.Hash.class);
        }
    }

    @Test
    void reportsHashAtFileRevision() throws Exception {
        var file = SnapshotBuilder.small().compacted(5, 5).build().write(directory);
        var report = SnapshotChecks.intact(file);

        try (var snapshot = SnapshotFile.open(file)) {
            assertThat(snapshot.hashKv(0, 5))
                    .isInstanceOfSatisfying(
                            HashKv.Hash.class,
                            hash -> {
                                assertThat(hash.revision()).isEqualTo(15);
                                assertThat(hash.value()).isEqualTo(report.hashKv());
                            });
        }
    }
}
