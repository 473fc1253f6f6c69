package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.EtcdCommandsTest;
import dev.quorate.cli.Shell;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests destroying a cluster whose restore was killed before any member had its data.
class ClusterDestroyCommandTest {
    @TempDir Path directory;

    @Test
    void removesPartiallyRestoredData() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        var version = EtcdVersion.DEFAULT.toString();
        var release = EtcdCommandsTest.release(directory, version).toString();
        assertThat(shell.run("etcd", "install", version, "--from", release).exit()).isZero();
        shell.register("dev");
        var stateRoot =
                shell.environment()
                        .services()
                        .clusters()
                        .managerState()
                        .cluster("dev")
                        .orElseThrow();
        stateRoot.write(stateRoot.record().in(State.BOOTSTRAPPING));
        var partial =
                Files.createDirectories(shell.stateRoot().resolve("data/.dev-1.restoring/member"));

        var destroyed = shell.run("cluster", "destroy", "dev", "--confirm", "dev");

        assertThat(destroyed.exit()).as(destroyed.err()).isZero();
        assertThat(partial.getParent()).doesNotExist();
        assertThat(stateRoot.record().state()).isEqualTo(State.DESTROYED);
    }
}
