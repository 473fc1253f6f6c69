package dev.quorate.tests.local.gameday;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;

/// The machine that runs Quorate: its commands, its daemon and its state. It keeps a transcript.
public abstract class Manager {
    /// The exit code after SIGKILL.
    public static final int KILLED = 137;

    private final StringBuilder transcript = new StringBuilder();

    protected abstract Path stateRoot();

    protected abstract Duration elapsed();

    /// Runs a command of Quorate on a terminal, and confirms its prompts.
    protected abstract CommandRun execute(List<String> command);

    /// Kills a command partway. A command that ends earlier is not killed.
    ///
    /// @param lines how far it gets, in lines of the journal
    protected abstract CommandRun kill(List<String> command, int lines)
            throws IOException, InterruptedException;

    protected abstract void startDaemon() throws IOException, InterruptedException;

    protected abstract void killDaemon() throws IOException;

    /// Runs a command that Quorate may suggest.
    public CommandRun run(List<String> command) throws IOException, InterruptedException {
        if (command.getFirst().equals("mv")) {
            Files.move(Path.of(command.get(command.size() - 2)), Path.of(command.getLast()));
        } else if (command.getFirst().equals("daemon") && !command.contains("--once")) {
            startDaemon();
        } else {
            return logged(execute(command));
        }
        return logged(new CommandRun(String.join(" ", command), 0, "", ""));
    }

    public void log(String text) {
        transcript.append("[%3ds] %s\n".formatted(elapsed().toSeconds(), text));
    }

    public String transcript() {
        return transcript.toString();
    }

    protected CommandRun logged(CommandRun run) {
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

    /// Returns whether a command asks for confirmation.
    public static boolean prompts(List<String> command) {
        return !List.of("mv", "daemon").contains(command.getFirst()) && has(command, "--yes");
    }

    protected static boolean has(List<String> command, String option) {
        var words = command.toArray(String[]::new);
        var parsed = Main.commandLine(Environment.ofProcess(), words).parseArgs(words);
        return parsed.asCommandLineList().getLast().getCommandSpec().findOption(option) != null;
    }

    /// Copies the state, as a backup of the machine does, without regard to running commands.
    public void copyState(Path copy) throws IOException {
        Directories.delete(copy);
        copy(stateRoot(), copy);
    }

    /// Kills the daemon and deletes the state. The new machine uses the same path.
    public void loseState() throws IOException {
        killDaemon();
        Directories.delete(stateRoot());
    }

    public void rollBackState(Path copy) throws IOException {
        loseState();
        copy(copy, stateRoot());
    }

    /// Skips the daemon's temporary files that vanish during the copy.
    private static void copy(Path from, Path to) throws IOException {
        try {
            Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
            if (Files.isDirectory(from, LinkOption.NOFOLLOW_LINKS)) {
                try (var entries = Files.newDirectoryStream(from)) {
                    for (Path entry : entries) {
                        copy(entry, to.resolve(entry.getFileName()));
                    }
                }
            }
        } catch (NoSuchFileException _) {
            // A backup of the machine would lack it too.
        }
    }
}
