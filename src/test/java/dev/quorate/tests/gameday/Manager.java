package dev.quorate.tests.gameday;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.Directories;
import dev.quorate.tests.fixture.InProcessCli;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RunningCommand;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The machine that runs Quorate: its commands, its daemon and its state. It keeps a transcript.
final class Manager {
    /// The exit code after SIGKILL.
    static final int KILLED = 137;

    private final Quorate quorate;
    private final StringBuilder transcript = new StringBuilder();
    private final long began = System.nanoTime();
    private @Nullable RunningCommand daemon;

    Manager(Quorate quorate) {
        this.quorate = quorate;
    }

    void log(String text) {
        transcript.append(
                "[%3ds] %s\n".formatted((System.nanoTime() - began) / 1_000_000_000, text));
    }

    String transcript() {
        return transcript.toString();
    }

    private CommandRun logged(CommandRun run) {
        // Progress bars redraw their line.
        var err = run.err().replaceAll("(?m)^.*\\r|\\e\\[[0-9;]*[A-Za-z]", "");
        log(
                "$ %s: exit %d\n%s"
                        .formatted(
                                run.command(),
                                run.exitCode(),
                                (run.out() + err).indent(7).stripTrailing()));
        return new CommandRun(run.command(), run.exitCode(), run.out(), err);
    }

    /// Runs `mv`, or a command of Quorate on a terminal, whose prompts it confirms.
    CommandRun run(List<String> command) {
        if (command.getFirst().equals("mv")) {
            return logged(shell(command));
        }
        return logged(
                new InProcessCli(quorate.stateRoot())
                        .confirming("prod", command.toArray(String[]::new)));
    }

    /// Returns whether a command asks for confirmation.
    static boolean prompts(List<String> command) {
        return !command.getFirst().equals("mv") && has(command, "--yes");
    }

    private static CommandRun shell(List<String> command) {
        try {
            var process = new ProcessBuilder(command).redirectErrorStream(true).start();
            var printed =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new CommandRun(
                    String.join(" ", command), process.onExit().join().exitValue(), printed, "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean has(List<String> command, String option) {
        var words = command.toArray(String[]::new);
        var parsed = Main.commandLine(Environment.ofProcess(), words).parseArgs(words);
        return parsed.asCommandLineList().getLast().getCommandSpec().findOption(option) != null;
    }

    /// Confirms a command in advance, and kills it once it has written some journal lines or has
    /// closed its operation. A command that ends earlier is not killed.
    CommandRun kill(List<String> command, int lines) throws IOException, InterruptedException {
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

    void startDaemon() throws IOException {
        daemon = quorate.start("daemon", "run", "--listen", "off");
    }

    /// Copies the state, as a backup of the machine does, without regard to running commands.
    void copyState(Path copy) throws IOException {
        Directories.delete(copy);
        copy(quorate.stateRoot(), copy);
    }

    /// Kills the daemon and deletes the state. The new machine uses the same path.
    void loseState() throws IOException {
        if (daemon != null) {
            daemon.kill();
            log("the daemon's log:\n" + (daemon.output() + daemon.errors()).indent(7));
            daemon = null;
        }
        Directories.delete(quorate.stateRoot());
    }

    void rollBackState(Path copy) throws IOException {
        loseState();
        copy(copy, quorate.stateRoot());
    }

    /// Ignores the exit code, because the daemon's temporary files may vanish during the copy.
    private static void copy(Path from, Path to) {
        var _ = shell(List.of("cp", "-a", from.toString(), to.toString()));
    }
}
