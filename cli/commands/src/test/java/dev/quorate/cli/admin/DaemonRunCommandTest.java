package dev.quorate.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests the checks that run before the daemon starts.
class DaemonRunCommandTest {
    @TempDir Path directory;

    @Test
    void daemonRejectsMissingIdentityFileBeforeStarting() {
        var shell = new Shell(directory.resolve("home"));

        var refused = shell.run("daemon", "run", "--identity", directory.resolve("a").toString());

        assertThat(refused.exit()).isEqualTo(2);
        assertThat(refused.err()).contains("a does not exist or is not a regular file");
        assertThat(directory).isEmptyDirectory();
    }
}
