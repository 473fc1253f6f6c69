package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.HostSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class RestoredDataTest {
    @TempDir private Path directory;

    @Test
    void preparesDataNextToDataDirectory() throws IOException {
        var data = Files.createDirectory(directory.resolve("data"));

        assertThat(near(data)).isEqualTo(directory);
        assertThat(near(directory.resolve("missing"))).isEqualTo(directory);
    }

    /// The parent is on another disk, which is often small. Every Linux system has this mount
    /// point.
    @Test
    void preparesDataInsideDataDirectoryThatIsMountPoint() throws IOException {
        assertThat(near(Path.of("/dev/shm"))).isEqualTo(Path.of("/dev/shm"));
    }

    private static Path near(Path data) throws IOException {
        return RestoredData.near(new HostSpec("h", "127.0.0.1", "", true, 1, 2, data));
    }
}
