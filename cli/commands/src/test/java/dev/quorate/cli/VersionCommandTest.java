package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

class VersionCommandTest {
    @TempDir Path directory;

    @Test
    void printsQuorateAndJavaVersions() {
        var result = new Shell(directory).run("version");

        assertThat(result.exit()).isZero();
        assertThat(result.out()).matches("(?s)quorate \\d+\\.\\d+\\.\\d+.*java +25.*");
    }

    @Test
    void printsJson() {
        var result = new Shell(directory).run("version", "-o", "json");

        assertThat(result.out()).contains("\"version\"", "\"java\"", "\"build\"");
    }
}
