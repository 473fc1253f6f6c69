package dev.quorate.tests.local.gameday;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Stopwatch;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs Quorate against real hosts. The daemon, and each command that is killed, is a process.
final class RealManager extends Manager {
    private final Quorate quorate;
    private final Stopwatch began = Stopwatch.start();
    private @Nullable RunningCommand daemon;

    RealManager(Quorate quorate) {
        this.quorate = quorate;
    }

    @Override
    protected Path stateRoot() {
        return quorate.stateRoot();
    }

    @Override
    protected Duration elapsed() {
        return began.elapsed();
    }

    @Override
    protected CommandRun execute(List<String> command) {
        return new InProcessCli(stateRoot()).confirming("prod", command.toArray(String[]::new));
    }

    @Override
    protected void startDaemon() throws IOException, InterruptedException {
        if (daemon == null) {
            daemon = quorate.start("daemon", "run", "--listen", "off");
            assertThat(
                            daemon.awaitCondition(
                                    () -> !ManagerState.open(stateRoot()).daemons().isEmpty()))
                    .isTrue();
        }
    }

    @Override
    protected void killDaemon() throws IOException {
        if (daemon != null) {
            daemon.kill();
            log("the daemon's log:\n" + (daemon.output() + daemon.errors()).indent(7));
            daemon = null;
        }
    }

    /// Confirms a command in advance, and kills it once it has written some journal lines or has
    /// closed its operation. A command that ends earlier is not killed.
    @Override
    protected CommandRun kill(List<String> command, int lines)
            throws IOException, InterruptedException {
        var words = new ArrayList<>(command);
        words.addAll(has(command, "--confirm") ? List.of("--confirm", "prod") : List.of("--yes"));
        var before = journal();
        var running = quorate.start(words.toArray(String[]::new));
        if (running.awaitCondition(
                () -> {
                    var now = journal();
                    int written = now.size() - before.size();
                    // The first line may close an interrupted operation.
                    return written >= lines
                            || (written > 1 && count(now, "CLOSED") == count(now, "OPENED"));
                })) {
            running.kill();
            log("killed after %d journal lines".formatted(journal().size() - before.size()));
        }
        return logged(running.await());
    }

    private static long count(List<String> journal, String type) {
        return journal.stream()
                .filter(line -> line.contains("\"type\":\"%s\"".formatted(type)))
                .count();
    }

    private List<String> journal() throws IOException {
        var lines = new ArrayList<String>();
        var directory = quorate.stateRoot().resolve("clusters/prod/journal");
        if (Files.isDirectory(directory)) {
            try (var files = Files.newDirectoryStream(directory, "*.jsonl")) {
                for (var file : files) {
                    lines.addAll(
                            new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                                    .lines()
                                    .toList());
                }
            }
        }
        return lines;
    }
}
