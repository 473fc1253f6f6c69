package dev.quorate.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests the parts of `daemon install` that need no systemd.
class DaemonInstallCommandTest {
    @TempDir private Path directory;

    @Test
    void dryRunPrintsOnlyTheUnit() {
        var stateRoot = directory.resolve("home");

        var run =
                new Shell(stateRoot)
                        .run("daemon", "install", "--dry-run", "--listen", "127.0.0.1:9000");

        assertThat(run.exit()).isZero();
        assertThat(run.out())
                .startsWith("# Written by")
                .endsWith("WantedBy=multi-user.target\n")
                .contains(
                        "\nType=notify\n",
                        "\nKillMode=process\n",
                        "\nUser=" + System.getProperty("user.name") + "\n",
                        "QUORATE_HOME=" + stateRoot,
                        " daemon run\n");
        assertThat(stateRoot).doesNotExist();
    }

    @Test
    void keepsStoredOptionsAndShowsChanges() throws Exception {
        Files.writeString(directory.resolve("daemon.yaml"), "listen: off\nlogFormat: text\n");

        var run =
                new Shell(directory).run("daemon", "install", "--dry-run", "--log-format", "json");

        assertThat(run.err().lines())
                .containsSubsequence(
                        "Option       listen: \"off\"",
                        "Change       - logFormat: text",
                        "Change       + logFormat: json");
    }

    @Test
    void saysThatThereIsNoChannel() {
        var run = new Shell(directory).run("daemon", "install", "--dry-run");

        assertThat(run.err())
                .containsIgnoringWhitespaces(
                        "Notifications: no channel is configured",
                        "Heartbeat: none",
                        "add a channel to " + directory.resolve("daemon.yaml"));
    }

    @Test
    void namesTheReceiversWithoutTheirSecrets() throws Exception {
        Files.writeString(
                directory.resolve("daemon.yaml"),
                """
                notifications:
                  - webhook: {url: "https://ops:hunter@hooks.example.com/hunter?hunter"}
                  - command: [/bin/page, hunter]
                heartbeat: {url: "https://ping.example.com/hunter"}
                """);

        for (String command : List.of("daemon install --dry-run", "daemon status")) {
            var text = new Shell(directory).run(command.split(" "));
            var json = new Shell(directory).run((command + " -o json").split(" "));

            assertThat(text.out() + text.err())
                    .contains(
                            "Notifications: webhook https://hooks.example.com, command /bin/page",
                            "Heartbeat: https://ping.example.com")
                    .doesNotContain("hunter", "add a channel");
            assertThat(json.out())
                    .contains(
                            "\"webhook https://hooks.example.com\"", "\"https://ping.example.com\"")
                    .doesNotContain("hunter");
        }
    }

    @Test
    void refusesInvalidListenAddress() {
        var run = new Shell(directory).run("daemon", "install", "--dry-run", "--listen", "nowhere");

        assertThat(run.exit()).isEqualTo(2);
    }
}
