package dev.quorate.cli.demo;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.ShutdownHook;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.json.JsonFormat;

import picocli.CommandLine;

import tools.jackson.databind.JsonNode;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/// Where the demonstration plays: a home of its own, in which it types the commands that a person
/// would type, and shows them.
final class DemoShell implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Path home;
    private final BiFunction<Environment, String[], CommandLine> commandLines;
    private final boolean keep;
    private final Optional<DemoStore> lent;
    private final Terminal terminal;
    private final Map<String, String> variables;
    private final CountDownLatch away = new CountDownLatch(1);
    private final ShutdownHook interrupted;

    /// @param lent where backups go instead of the home
    DemoShell(
            BiFunction<Environment, String[], CommandLine> commandLines,
            Map<String, String> variables,
            Terminal terminal,
            boolean keep,
            Optional<DemoStore> lent)
            throws IOException {
        this.home = Files.createTempDirectory("quorate-demo-");
        this.keep = keep;
        this.commandLines = commandLines;
        this.lent = lent;
        this.terminal = terminal;
        this.variables = new HashMap<>(variables);
        this.variables.put("QUORATE_HOME", home.toString());
        var narrator = Thread.currentThread();
        this.interrupted = ShutdownHook.of(() -> breakOff(narrator));
    }

    /// Members outlive whoever started them, so whoever tells the story has to end them first.
    private void breakOff(Thread narrator) {
        terminal.note("interrupted: putting the demonstration away");
        narrator.interrupt();
        try {
            if (!away.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                terminal.note("warning: members may still run in " + home);
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    Path home() {
        return home;
    }

    Environment environment() {
        return new Environment(
                variables, false, new BufferedReader(Reader.nullReader()), InstantSource.system());
    }

    /// Types a command, shows it and what it says, and returns its document.
    JsonNode type(String... arguments) {
        terminal.note("$ quorate " + String.join(" ", arguments));
        var command = new ArrayList<>(List.of(arguments));
        command.addAll(List.of("-o", "json"));
        var out = new StringWriter();
        execute(command, new PrintWriter(out));
        return out.toString().isBlank()
                ? JsonFormat.mapper().createObjectNode()
                : JsonFormat.mapper().readTree(out.toString());
    }

    /// Types a command and shows what it prints.
    void show(String... arguments) {
        terminal.note("$ quorate " + String.join(" ", arguments));
        execute(List.of(arguments), new PrintWriter(new Indented(terminal), true));
    }

    private void execute(List<String> arguments, PrintWriter out) {
        var line = arguments.toArray(String[]::new);
        var exit =
                commandLines
                        .apply(environment(), line)
                        .setOut(out)
                        .setErr(new PrintWriter(new Indented(terminal), true))
                        .execute(line);
        if (exit != ExitCode.DONE) {
            throw new OperatorException(
                    Failure.FAILED,
                    ErrorCode.DEMO_FAILED,
                    "quorate %s ended with exit code %d"
                            .formatted(String.join(" ", arguments), exit),
                    "Only the demonstration's own clusters in %s are touched.".formatted(home),
                    "read what it says above; quorate doctor looks at this machine");
        }
    }

    /// Ends what still runs, and removes the home unless it is to be kept.
    @Override
    public void close() throws IOException {
        // What interrupted the story must not interrupt this.
        Thread.interrupted();
        try {
            putAway();
        } finally {
            away.countDown();
            interrupted.close();
        }
    }

    private void putAway() throws IOException {
        if (keep) {
            terminal.note("Kept: QUORATE_HOME=%s quorate cluster list".formatted(home));
            return;
        }
        var app = environment().app();
        for (var name : app.stateDirectory().clusters()) {
            var destroy = new String[] {"cluster", "destroy", name, "--confirm", name};
            var said = new StringWriter();
            var exit =
                    commandLines
                            .apply(environment(), destroy)
                            .setOut(new PrintWriter(Writer.nullWriter()))
                            .setErr(new PrintWriter(said, true))
                            .execute(destroy);
            if (exit != ExitCode.DONE) {
                said.toString().lines().forEach(terminal::note);
                terminal.note("warning: members of %s may still run in %s".formatted(name, home));
                return;
            }
            giveBack(name, app.stateDirectory().cluster(name).orElseThrow().record().uid());
        }
        delete(home);
    }

    private void giveBack(String cluster, String uid) {
        if (lent.isEmpty()) {
            return;
        }
        try {
            lent.get().clear(cluster, uid);
        } catch (OperatorException | IOException away) {
            terminal.note(
                    "warning: backups of %s may still be in %s: %s"
                            .formatted(cluster, lent.get().address(), away.getMessage()));
        }
    }

    /// Deletes a directory of the demonstration.
    void delete(Path directory) throws IOException {
        if (!directory.startsWith(home)) {
            throw new IllegalArgumentException(directory + " is not the demonstration's");
        }
        DurableFiles.deleteTree(directory);
    }

    /// What a command says on standard error, moved in.
    private static final class Indented extends Writer {
        private final Terminal terminal;
        private final StringBuilder line = new StringBuilder();

        Indented(Terminal terminal) {
            this.terminal = terminal;
        }

        @Override
        public void write(char[] text, int from, int length) {
            for (int i = from; i < from + length; i++) {
                if (text[i] == '\n') {
                    terminal.note("    " + line);
                    line.setLength(0);
                } else {
                    line.append(text[i]);
                }
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
