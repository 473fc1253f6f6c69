package dev.quorate.cli;

import dev.quorate.app.TestState;
import dev.quorate.cli.command.Environment;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.InstantSource;

/// Runs the real command line in this process, non-interactively, with its own state directory.
public record Shell(Path stateRoot, InstantSource clock) {
    public Shell(Path stateRoot) {
        this(stateRoot, InstantSource.system());
    }

    /// The exit code and output of a command.
    public record Result(int exit, String out, String err) {}

    public Environment environment() {
        return new Environment(
                new TestState(stateRoot).variables(),
                false,
                new BufferedReader(Reader.nullReader()),
                clock);
    }

    /// Registers a single-member cluster without starting it.
    public void register(String name) throws IOException {
        new TestState(stateRoot).register(name, clock);
    }

    public Result run(String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        var exit =
                Main.commandLine(environment(), arguments)
                        .setOut(new PrintWriter(out, true))
                        .setErr(new PrintWriter(err, true))
                        .execute(arguments);
        return new Result(exit, out.toString(), err.toString());
    }
}
