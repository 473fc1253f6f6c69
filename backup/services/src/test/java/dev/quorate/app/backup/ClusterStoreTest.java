package dev.quorate.app.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Tests opening a directory store that is empty.
class ClusterStoreTest {
    @TempDir private Path root;
    private ManagerState stateDirectory;
    private Cluster cluster;

    @BeforeEach
    void prepare() throws IOException {
        stateDirectory = ManagerState.open(root.resolve("home"));
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("dev", 1, EtcdVersion.DEFAULT, root.resolve("data"));
        cluster =
                new ClusterRegistry(
                                stateDirectory,
                                ClusterConnector.system(InstantSource.system()),
                                new SecureRandom())
                        .prepare(spec, "", Optional.empty());
        Files.createDirectories(stateDirectory.store());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void lastBackupWentTo(Path store) throws IOException {
        Files.writeString(
                Files.createDirectories(cluster.state().directory().resolve("records"))
                        .resolve("last-backup.json"),
                """
                {"format": 1, "id": "20260102T030405.678Z-41", "revision": 41,
                 "takenAt": "2026-01-02T03:04:05.678Z", "storedBytes": 4096,
                 "location": "file://%1$s/dev/snapshots/x/", "store": "file://%1$s",
                 "compactRevision": -1, "tookMillis": 0, "options": [], "suspect": false,
                 "level": "structure", "elsewhere": []}
                """
                        .formatted(store));
    }

    @Test
    void refusesEmptyStoreThatMayBeAnUnmountedDisk() throws Exception {
        lastBackupWentTo(stateDirectory.store());
        var folder = stateDirectory.store().resolve("dev");

        assertThatThrownBy(() -> ClusterStore.open(Stores::open, cluster))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> {
                            assertThat(refusal.code()).isEqualTo(ErrorCode.STORE_NOT_MOUNTED);
                            assertThat(refusal.problem()).contains("20260102T030405.678Z-41");
                            assertThat(refusal.remedy().text())
                                    .contains("\nmkdir -m 700 -p " + folder + "  # ");
                        });

        Files.createDirectory(folder);
        ClusterStore.open(Stores::open, cluster).close();
    }

    @Test
    void acceptsEmptyStoreAtNewAddress() throws Exception {
        lastBackupWentTo(stateDirectory.store().resolve("before"));

        ClusterStore.open(Stores::open, cluster).close();

        assertThat(stateDirectory.store()).isEmptyDirectory();
    }
}
