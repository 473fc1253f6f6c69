package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Manager;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/// Interrupts an in-place restore before and after it has written the checksum of its snapshot.
@Tag("simulation")
class SnapshotChecksumScenariosTest {
    private static StoredClusterState state(Story story) throws IOException {
        return ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
    }

    private static boolean hasUnhashedSnapshot(Story story) throws IOException {
        if (!Files.isDirectory(state(story).scratch())) {
            return false;
        }
        try (Stream<Path> files = Files.list(state(story).scratch())) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.toFile().length())
                    .anyMatch(bytes -> bytes > 0 && bytes % 4096 == 0);
        }
    }

    @Test
    void restoreThatIsKilledWhileItStagesStartsOver() throws IOException {
        Story.play(story -> {
            Set<String> backedUp = story.keys();
            String restore = story.backUp();
            Set<String> current = story.keys();
            var before = state(story).record();
            story.deployment.manager.atEachStep((program, _) -> {
                if (hasUnhashedSnapshot(story)) {
                    program.kill();
                }
            });

            story.run(restore).expect(Manager.KILLED);

            story.deployment.manager.atEachStep((_, _) -> {});
            assertThat(state(story).record()).isEqualTo(before);
            assertThat(story.keys()).containsAll(current);
            story.run(restore).expect(0);
            assertThat(story.keys()).containsAll(backedUp);
        });
    }

    /// Changes the padding of the last page, which only the checksum covers.
    private static Path damageSnapshot(Story story) throws IOException {
        Path snapshot = state(story).snapshot(state(story).record().incarnation());
        byte[] bytes = Files.readAllBytes(snapshot);
        bytes[bytes.length - 33] ^= 1;
        return Files.write(snapshot, bytes);
    }

    @Test
    void resumedRestoreInstallsNoDamagedSnapshotAndBuildsItAgain() throws IOException {
        Story.play(story -> {
            Set<String> backedUp = story.keys();
            String restore = story.backUp();
            story.killAtCommit(restore);
            Path snapshot = damageSnapshot(story);

            assertThat(story.run(restore).err())
                    .containsSubsequence(
                            "cannot install", "checksum mismatch", "rm " + snapshot, "restore run");

            Files.delete(snapshot);
            story.run(restore).expect(0);
            assertThat(story.keys()).containsAll(backedUp);
        });
    }

    @Test
    void adviceForASnapshotThatIsDamagedAfterTheStartEndsWithABackup() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Deployment deployment = story.deployment;
            long old = deployment.site.served(1).clusterId();
            deployment.manager.atEachStep((program, _) -> {
                if (deployment.serving().size() == 3
                        && deployment.site.served(1).clusterId() != old) {
                    program.kill();
                }
            });
            story.run(restore).expect(Manager.KILLED);
            deployment.manager.atEachStep((_, _) -> {});
            Path snapshot = damageSnapshot(story);

            assertThat(story.run(restore).expect(13).err())
                    .containsSubsequence(
                            "cannot verify", "rm " + snapshot, "restore run", "backup now");

            Files.delete(snapshot);
            assertThat(story.run(restore).expect(0).err()).contains("were not compared");
            story.expect("healthy");
        });
    }
}
