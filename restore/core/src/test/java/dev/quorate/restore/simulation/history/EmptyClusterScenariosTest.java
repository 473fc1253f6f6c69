package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoredObject;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests a daemon that finds an empty etcd at the endpoints of its cluster, and keeps archiving.
@Tag("simulation")
class EmptyClusterScenariosTest {

    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void secondaryKeepsItsLatestPointIfThePrimaryWasLostToo(boolean sameId, boolean keepsState)
            throws Exception {
        try (var world = new HistoryWorld(directory, 1, true, store -> store)) {
            Node node = world.addProduction();
            node.write(9);
            node.backUp();
            world.copyToSecondary();
            long revision = node.revision();

            try (var objects = world.primary.list(HistoryWorld.CLUSTER + "/")) {
                for (StoredObject object : objects.toList()) {
                    world.primary.delete(object.key());
                }
            }
            // Unlike a bucket, a directory store counts as unmounted without the cluster's folder.
            Files.createDirectories(
                    node.cluster()
                            .backupStore()
                            .directory()
                            .orElseThrow()
                            .resolve(HistoryWorld.CLUSTER));
            node.etcd.data = world.emptyHistory();
            node.etcd.clusterId += sameId ? 0 : 1;
            if (!keepsState) {
                node.loseState();
            }
            world.pass(Duration.ofDays(1));
            node.backUp();
            node.write(40);
            node.backUp();

            if (keepsState) {
                world.copyToSecondary();
            } else {
                assertThatThrownBy(world::copyToSecondary)
                        .hasMessageContaining("like those of an empty cluster");
            }
            assertThat(Restores.on(node, world.secondary).latest().revision()).isEqualTo(revision);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void neitherStoreLosesTheArchiveOrItsLatestPoint(boolean sameId, boolean keepsState)
            throws Exception {
        try (var world = new HistoryWorld(directory, 1, true, store -> store)) {
            Node node = world.addProduction();
            node.archive();
            node.write(4);
            node.archive();
            node.stopDaemon();
            SmallEtcd real = node.etcd.data;
            LineageId lineage = node.lineage().orElseThrow();
            long revision = node.revision();
            StoredHistory before = world.stored(world.primary);

            node.etcd.data = world.emptyHistory();
            node.etcd.clusterId += sameId ? 0 : 1;
            for (int month = 0; month < 4; month++) {
                world.pass(Duration.ofDays(30));
                if (!keepsState) {
                    node.loseState();
                }
                node.write(7);
                node.archive();
                node.write(2);
                node.archive();
                node.compact();
                node.backUp();
            }
            world.copyToSecondary();

            assertThat(node.revision()).isGreaterThan(2 * revision);
            assertThat(node.findings().lost().map(HistoryFindings.Loss::revision))
                    .contains(revision);
            for (BackupStore store : List.of(world.primary, world.secondary)) {
                world.prune(node, store);
                StoredHistory after = world.stored(store);
                assertThat(after.log().segments(lineage))
                        .isNotEmpty()
                        .hasSameSizeAs(before.log().segments(lineage));
                assertThat(after.backups().revisions(lineage))
                        .isEqualTo(before.backups().revisions(lineage));
                Restores.Restored latest = Restores.on(node, store).latest();
                assertThat(latest.revision()).isEqualTo(revision);
                assertThat(latest.equalsStateOf(real)).isTrue();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void compactionHidesNoFreshInstallationWithTheOldId(boolean encrypted, boolean keepsState)
            throws Exception {
        try (var world = new HistoryWorld(directory, 1, encrypted, store -> store)) {
            Node node = world.addProduction();
            node.write(8);
            Manifest last = node.backUp();
            SmallEtcd real = node.etcd.data;

            node.etcd.data = world.emptyHistory();
            node.write(40);
            node.compact();
            if (!keepsState) {
                node.loseState();
            }

            assertThat(node.backUp().lostHistory()).isTrue();
            assertThat(Restores.on(node, world.primary).latest().equalsStateOf(real)).isTrue();
            assertThat(last.keyspace().samples().orElseThrow())
                    .as("only an unencrypted backup has plain digests")
                    .allMatch(sample -> sample.digest().plainValue().isPresent() != encrypted);
        }
    }
}
