package dev.quorate.backup.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;

/// Tests detection of a cluster that was rolled back while archiving was stopped and has since
/// passed the archived revision.
class ArchiveEndTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey KEY = SigningKey.create();
    private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

    @TempDir private Path root;

    /// Some seeds produce deletions.
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void detectsWhetherSnapshotContinuesArchive(int seed) throws Exception {
        var cluster = written(new SmallEtcd(new Random(seed)), 20);
        var end = archived(cluster);
        var rolledBack = written(cluster.fork(15, new Random(seed + 100)), 20);

        assertThat(contradicted(end, written(cluster, 15))).isFalse();
        assertThat(contradicted(end, rolledBack)).isTrue();
    }

    @Test
    void snapshotCompactedPastRevisionDoesNotContradict() throws Exception {
        var cluster = written(new SmallEtcd(new Random(1)), 20);
        var end = archived(cluster);
        var rolledBack = written(cluster.fork(15, new Random(2)), 20);
        rolledBack.compact(end.last().revision());

        assertThat(contradicted(end, rolledBack)).isFalse();
    }

    private static SmallEtcd written(SmallEtcd cluster, int times) {
        for (int i = 0; i < times; i++) {
            cluster.write(NOW, "value-" + cluster.revision());
        }
        return cluster;
    }

    private ArchiveEnd archived(SmallEtcd cluster) throws Exception {
        var store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        var log = ChangeLog.open(store, "test", KEY.verifyingKey());
        try (store;
                var tail =
                        ActiveSegment.open(root.resolve("tail"), LogPosition.start(LINEAGE, 1))) {
            for (var change : cluster.changesFrom(2)) {
                if (tail.openRevision() != change.revision()) {
                    endRevision(tail);
                    tail.begin(change.revision());
                }
                tail.event(change.deletion(), change.keyValue());
            }
            endRevision(tail);
            log.publish(
                    tail.finish(
                            root,
                            new ActiveSegment.FooterData(
                                    AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1")),
                            KEY));
            return ArchiveEnd.of(
                            log,
                            log.newest(LINEAGE).orElseThrow(),
                            ChainKey.NONE,
                            root.resolve("newest"))
                    .orElseThrow();
        }
    }

    private static void endRevision(ActiveSegment tail) throws Exception {
        if (tail.openRevision() != 0) {
            tail.end(NOW, NOW);
        }
    }

    private boolean contradicted(ArchiveEnd end, SmallEtcd cluster) throws Exception {
        var file = Files.write(root.resolve("snapshot.db"), cluster.snapshot());
        try (var snapshot = SnapshotFile.open(file)) {
            var verified = (SnapshotVerdict.Intact) snapshot.verify(TrailerRule.REQUIRED);
            return end.contradictedBy(snapshot, verified.report());
        }
    }
}
