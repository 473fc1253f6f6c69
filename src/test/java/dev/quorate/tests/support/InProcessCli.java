package dev.quorate.tests.support;

import dev.quorate.app.wiring.Ports;
import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.manager.simulation.Killed;
import dev.quorate.manager.spec.local.TestPorts;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Runs commands in the test's JVM, which is fast and shares the test's S3 credentials. Use
/// [Quorate] for commands that must be killed.
///
/// @param home `QUORATE_HOME`
/// @param clock the clock that commands use
/// @param variables added to the test's environment
public record InProcessCli(Path stateRoot, InstantSource clock, Map<String, String> variables) {
    public InProcessCli(Path stateRoot) {
        this(stateRoot, InstantSource.system());
    }

    public InProcessCli(Path stateRoot, InstantSource clock) {
        this(stateRoot, clock, Map.of());
    }

    /// Runs a command to completion.
    public CommandRun run(String... arguments) {
        return execute(null, all -> Ports.system(all, clock), arguments);
    }

    /// Runs a command on a terminal, and confirms every prompt.
    ///
    /// @param cluster the name to type
    public CommandRun confirming(String cluster, String... arguments) {
        return confirming(all -> Ports.system(all, clock), cluster, () -> {}, arguments);
    }

    /// @param ports creates the ports from the environment variables
    /// @param atPrompt runs while a prompt waits for its answer
    public CommandRun confirming(
            Function<Map<String, String>, Ports> ports,
            String cluster,
            Runnable atPrompt,
            String... arguments) {
        UnaryOperator<String> answers =
                printed -> {
                    atPrompt.run();
                    return printed.endsWith("[y/N] ") ? "y" : cluster;
                };
        return execute(answers, ports, arguments);
    }

    /// Runs a command on the given ports.
    ///
    /// @param answers maps standard error so far to the answer; null without a terminal
    public CommandRun execute(
            @Nullable UnaryOperator<String> answers,
            Function<Map<String, String>, Ports> ports,
            String[] arguments) {
        var all = new HashMap<>(System.getenv());
        if (!variables.containsKey("QUORATE_FIRST_PORT")) {
            all.put("QUORATE_FIRST_PORT", TestPorts.firstOf(stateRoot));
        }
        all.put("NO_COLOR", "1");
        all.putAll(variables);
        all.put("QUORATE_HOME", stateRoot.toString());
        var out = new StringWriter();
        var err = new StringWriter();
        var input =
                new BufferedReader(Reader.nullReader()) {
                    @Override
                    public @Nullable String readLine() {
                        if (answers == null) {
                            return null;
                        }
                        var answer = answers.apply(err.toString());
                        err.append(answer).append('\n');
                        return answer;
                    }
                };
        var environment = new Environment(all, answers != null, input, ports.apply(all));
        int code;
        var commandLine =
                Main.commandLine(environment, arguments)
                        .setOut(new PrintWriter(out, true))
                        .setErr(new PrintWriter(err, true));
        var handler = commandLine.getExecutionExceptionHandler();
        commandLine.setExecutionExceptionHandler((failed, command, parsed) -> {
            if (failed.getCause() instanceof Killed killed) {
                throw killed;
            }
            return handler.handleExecutionException(failed, command, parsed);
        });
        try {
            code = commandLine.execute(arguments);
        } catch (Killed _) {
            // A simulated process ends as after SIGKILL.
            code = 137;
        }
        return new CommandRun(String.join(" ", arguments), code, out.toString(), err.toString())
                .withoutInternals();
    }

    /// Runs a command and asserts that it succeeds.
    public CommandRun succeed(String... arguments) {
        return run(arguments).expect(0);
    }
}
