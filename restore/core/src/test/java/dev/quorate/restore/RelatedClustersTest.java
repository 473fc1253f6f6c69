package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/// Tests the highest revision that clients may have seen in clusters linked by restores.
class RelatedClustersTest {
    @TempDir private Path root;
    private ManagerState stateRoot;

    @BeforeEach
    void open() throws IOException {
        stateRoot = ManagerState.open(root);
    }

    private void restored(String name, String from, long served) throws IOException {
        var origin = from + "/00000000000000c1-aa@40";
        var cluster = stateRoot.newCluster(name);
        cluster.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        name,
                        name + served,
                        new Incarnation(name + "-bb"),
                        Instant.EPOCH,
                        State.DESTROYED,
                        origin));
        new RestoreCheckpoint(
                        1,
                        "latest",
                        "latest",
                        origin,
                        "",
                        new LineageId("00000000000000c1-a"),
                        40,
                        served,
                        false,
                        Optional.empty(),
                        Optional.empty())
                .write(cluster);
    }

    private long highest(String cluster) throws IOException {
        return RelatedClusters.of(stateRoot, cluster).highestRevision();
    }

    @Test
    void countsClustersRestoredFromTheSource() throws Exception {
        assertThat(highest("prod")).isZero();

        restored("second", "prod", 1_000);
        restored("other", "dev", 9_000);

        assertThat(highest("prod")).isEqualTo(1_000);
    }

    @Test
    void countsRetiredClusterWhoseNameWasReused() throws Exception {
        restored("second", "prod", 1_000);
        stateRoot.retire("second", "second1000");
        restored("second", "prod", 500);

        assertThat(highest("prod")).isEqualTo(1_000);
    }

    @Test
    void unreadableCheckpointAddsOneBumpAndDoesNotFail() throws Exception {
        restored("second", "prod", 1_000);
        restored("third", "prod", 2_000);
        var record = root.resolve("clusters/third/records/restore.json");
        Files.write(record, new byte[] {0, 0});

        assertThat(highest("prod")).isEqualTo(1_000 + RevisionBump.REVISIONS);
    }

    /// Clients may have moved from one cluster to the next.
    @Test
    void followsRestoresTransitively() throws Exception {
        restored("second", "prod", 1_000);
        restored("third", "second", 2_000);
        restored("fourth", "prod", 3_000);

        assertThat(highest("prod")).isEqualTo(3_000);
        assertThat(highest("second")).isEqualTo(3_000);
        assertThat(highest("third")).isEqualTo(3_000);
    }
}
