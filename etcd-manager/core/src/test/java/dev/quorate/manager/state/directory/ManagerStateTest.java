package dev.quorate.manager.state.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.OperatorException;
import dev.quorate.manager.state.LockManager.Role;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

class ManagerStateTest {
    @TempDir private Path directory;

    @Test
    void missingDirectoryReadsAsEmptyAndIsNotCreated() throws IOException {
        var root = directory.resolve("state/quorate");

        var stateDirectory = ManagerState.open(root);

        assertThat(stateDirectory.clusters()).isEmpty();
        assertThat(stateDirectory.cluster("dev")).isEmpty();
        assertThat(stateDirectory.store()).isEqualTo(root.resolve("store"));
        assertThat(directory.resolve("state")).doesNotExist();
    }

    @Test
    void firstWriteCreatesDirectoryWithStableManagerUid() throws IOException {
        var root = directory.resolve("state/quorate");
        var stateDirectory = ManagerState.open(root);

        try (var _ = stateDirectory.lock()) {
            assertThat(root.resolve("instance.json")).exists();
        }

        assertThat(stateDirectory.managerUid())
                .isEqualTo(ManagerState.open(root).managerUid())
                .isEqualTo(ManagerState.open(root).managerUid());
    }

    @Test
    void instancesOpenedBeforeCreationShareManagerUid() throws IOException {
        var one = ManagerState.open(directory.resolve("home"));
        var other = ManagerState.open(directory.resolve("home"));

        assertThat(one.managerUid()).isEqualTo(other.managerUid());
    }

    /// Writes to the journal without taking a lock.
    private static void restoreKeys(StoredClusterState cluster) throws IOException {
        cluster.journal().beginUnplanned("keys", "ann", "restore keys", 0, Instant.EPOCH);
    }

    @Test
    void refusesDirectoryOfNewerVersionEvenIfItIsAlreadyOpen() throws IOException {
        var stateDirectory = ManagerState.open(directory);
        var cluster = stateDirectory.newCluster("dev");
        cluster.locks().take(Role.OPERATION, "cluster create dev", "ann").close();
        Files.writeString(
                directory.resolve("instance.json"), "{\"format\": 2, \"managerUid\": \"x\"}");

        assertThat(cluster.writable()).isFalse();
        assertThat(cluster.locks().holder(Role.OPERATION)).isEmpty();
        for (ThrowingCallable write :
                List.<ThrowingCallable>of(
                        () -> ManagerState.open(directory),
                        stateDirectory::lock,
                        stateDirectory::lockPorts,
                        () -> cluster.locks().take(Role.OPERATION, "cluster apply", "ann"),
                        () -> restoreKeys(cluster))) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(write)
                    .withMessageContaining("format 2; this version supports up to 1");
        }
    }

    @Test
    void inaccessibleDirectoryFailsInsteadOfReadingAsEmpty() throws IOException {
        var stateDirectory = Files.createDirectory(directory.resolve("home"));
        Files.setPosixFilePermissions(stateDirectory, Set.of());
        assumeTrue(!Files.isReadable(stateDirectory), "needs an unprivileged user");

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> ManagerState.open(stateDirectory))
                .withMessageContaining("belongs to " + Files.getOwner(stateDirectory).getName());
    }

    private UserPrincipal another() throws IOException {
        assumeTrue(
                "root".equals(System.getProperty("user.name")),
                "only root can change a file's owner");
        return directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("1");
    }

    /// Read-only commands need scratch space too.
    @Test
    void directoriesCreatedByRootBelongToOwner() throws IOException {
        var stateDirectory = ManagerState.open(directory.resolve("home"));
        var cluster = stateDirectory.newCluster("dev");
        var another = another();
        Files.setOwner(stateDirectory.root(), another);
        Files.setOwner(cluster.directory(), another);

        assertThat(Files.getOwner(stateDirectory.scratch())).isEqualTo(another);
        assertThat(Files.getOwner(cluster.scratch())).isEqualTo(another);
    }

    @Test
    void directoryOfAnotherUserIsReadOnly() throws IOException {
        var stateDirectory = ManagerState.open(directory.resolve("home"));
        var cluster = stateDirectory.newCluster("dev");
        cluster.locks().take(Role.OPERATION, "cluster create dev", "ann").close();
        var another = another();
        assertThat(cluster.writable()).isTrue();
        Files.setOwner(stateDirectory.root().resolve("instance.json"), another);

        assertThat(cluster.writable()).isFalse();
        assertThat(cluster.locks().holder(Role.OPERATION)).isEmpty();
        for (ThrowingCallable write :
                List.<ThrowingCallable>of(
                        stateDirectory::lock,
                        stateDirectory::lockPorts,
                        () ->
                                stateDirectory
                                        .daemonLocks()
                                        .takeYielding(Role.LEADER, "daemon run", "daemon"),
                        () ->
                                cluster.locks()
                                        .acquire(
                                                Role.OPERATION,
                                                "cluster apply",
                                                "ann",
                                                Duration.ofDays(1)),
                        () -> restoreKeys(cluster))) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(write)
                    .withMessageContaining("as root: it belongs to")
                    .satisfies(refused ->
                            assertThat(refused.remedy().text())
                                    .startsWith("sudo -u ")
                                    .contains("QUORATE_HOME=" + stateDirectory.root()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "..", "../retired/dev", "a/b", "/etc", "nul\0"})
    void doesNotResolveNamesOutsideClustersDirectory(String name) throws IOException {
        Files.writeString(directory.resolve("record.json"), "{}");
        Files.createDirectories(directory.resolve("retired/dev"));
        Files.writeString(directory.resolve("retired/dev/record.json"), "{}");

        assertThat(ManagerState.open(directory).cluster(name)).isEmpty();
    }
}
