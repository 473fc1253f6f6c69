package dev.quorate.cli.demo;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.wiring.Services;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.state.etcd.EtcdStateSettings;

import picocli.CommandLine;

import tools.jackson.databind.JsonNode;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;

/// Runs and prints the demo's commands in a temporary state directory, and cleans up when closed.
final class DemoShell implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final BiFunction<Environment, String[], CommandLine> commandLines;
    private final Path stateRoot;
    private final Environment environment;
    private final Terminal terminal;
    private final boolean keep;
    private final Optional<DemoStore> userStore;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Shutdown.Registration hook;
    private Stopwatch timer = Stopwatch.start();
    private boolean printed;

    private record Output(int exit, String out, String err) {}

    DemoShell(
            BiFunction<Environment, String[], CommandLine> commandLines,
            Map<String, String> variables,
            Terminal terminal,
            boolean keep,
            Optional<DemoStore> userStore)
            throws IOException {
        this.commandLines = commandLines;
        this.stateRoot = Files.createTempDirectory("quorate-demo-");
        this.terminal = terminal;
        this.keep = keep;
        this.userStore = userStore;
        var demoVariables = new HashMap<>(variables);
        demoVariables.put("QUORATE_HOME", stateRoot.toString());
        demoVariables.remove(EtcdStateSettings.URL);
        this.environment =
                new Environment(
                        demoVariables,
                        false,
                        new BufferedReader(Reader.nullReader()),
                        InstantSource.system());
        var demoThread = Thread.currentThread();
        this.hook = Shutdown.onSignal(() -> abort(demoThread));
    }

    /// Interrupts the demo and waits for its cleanup, because members outlive this process.
    private void abort(Thread demoThread) {
        terminal.note("Interrupted; cleaning up");
        demoThread.interrupt();
        try {
            if (!closed.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                terminal.warning("members may still be running in " + stateRoot);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    Services services() {
        return environment.services();
    }

    Terminal terminal() {
        return terminal;
    }

    void print(String line) {
        terminal.data(line);
    }

    void heading(String title) {
        print((printed ? "\n# " : "# ") + title);
        printed = true;
    }

    /// Prints a command and restarts the timer.
    void command(String line) {
        print("$ " + line);
        startTimer();
    }

    void startTimer() {
        timer = Stopwatch.start();
    }

    /// Prints an outcome with the time since the timer was restarted.
    void result(String text) {
        print("  ✔ %s (%s)".formatted(text, Text.duration(timer.elapsed())));
    }

    /// Runs a `quorate` command without printing its output.
    void run(String line) {
        require(line, "", false);
    }

    /// Runs a `quorate` command and returns its JSON result.
    JsonNode json(String line) {
        return JsonFormat.mapper().readTree(require(line, " -o json", false));
    }

    /// Runs a `quorate` command and prints its result. Warnings do not stop the demo.
    void show(String line) {
        require(line, "", true).lines().forEach(row -> print("  " + row));
    }

    private String require(String line, String hiddenOptions, boolean allowWarnings) {
        command("quorate " + line);
        var output = execute(line + hiddenOptions);
        if (output.exit() == ExitCode.DONE
                || (allowWarnings && output.exit() == ExitCode.WARNINGS)) {
            return output.out();
        }
        output.err().lines().forEach(error -> terminal.note("    " + error));
        throw ErrorCode.FAILED.error(
                "'quorate %s' exited with code %d".formatted(line, output.exit()),
                "Only the demo's own clusters in %s were changed.".formatted(stateRoot),
                Subcommand.DOCTOR.run().comment("checks this machine"));
    }

    private Output execute(String line) {
        var arguments = line.split(" ");
        var out = new StringWriter();
        var err = new StringWriter();
        var exit =
                commandLines
                        .apply(environment, arguments)
                        .setOut(new PrintWriter(out))
                        .setErr(new PrintWriter(err))
                        .execute(arguments);
        return new Output(exit, out.toString(), err.toString());
    }

    /// Deletes a directory inside the temporary state directory.
    void delete(Path directory) throws IOException {
        if (!directory.startsWith(stateRoot)) {
            throw new IllegalArgumentException(directory + " is outside the demo's directory");
        }
        command("rm -rf " + directory);
        DurableFiles.deleteTree(directory);
    }

    /// Polls a condition, and fails the demo if it does not hold in time.
    static void await(String description, Deadline.Condition condition)
            throws IOException, InterruptedException {
        if (!Deadline.after(TIMEOUT).await(POLL_INTERVAL, condition)) {
            throw new IllegalStateException(
                    "timed out after %s waiting for %s"
                            .formatted(Text.duration(TIMEOUT), description));
        }
    }

    /// Waits until the user presses Ctrl-C.
    void awaitInterrupt() {
        while (!Thread.interrupted()) {
            LockSupport.park();
        }
    }

    /// Destroys the clusters and deletes the state directory, unless `--keep` was given.
    @Override
    public void close() throws IOException {
        // The interrupt that ended the demo must not also end the cleanup.
        Thread.interrupted();
        try {
            if (keep) {
                terminal.next(
                        Remedy.shell(
                                "QUORATE_HOME=%s quorate cluster list"
                                        .formatted(ShellText.quoted(stateRoot.toString()))));
            } else {
                cleanUp();
            }
        } finally {
            closed.countDown();
            hook.close();
        }
    }

    private void cleanUp() throws IOException {
        var state = services().clusters().managerState();
        for (var name : state.clusters()) {
            var output = execute("cluster destroy %1$s --confirm %1$s".formatted(name));
            if (output.exit() != ExitCode.DONE) {
                output.err().lines().forEach(terminal::note);
                terminal.warning(
                        "members of %s may still be running in %s".formatted(name, stateRoot));
                return;
            }
            if (userStore.isPresent()) {
                deleteBackups(
                        userStore.get(), name, state.cluster(name).orElseThrow().record().uid());
            }
        }
        DurableFiles.deleteTree(stateRoot);
    }

    private void deleteBackups(DemoStore store, String cluster, String uid) {
        try {
            store.clear(cluster, uid);
        } catch (OperatorException | IOException e) {
            terminal.warning(
                    "backups of %s may remain in %s: %s"
                            .formatted(cluster, store.address(), e.getMessage()));
        }
    }
}
