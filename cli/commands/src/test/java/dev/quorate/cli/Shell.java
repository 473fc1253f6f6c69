package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.TestState;
import dev.quorate.cli.command.Environment;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/// Runs the real command line in this process, non-interactively, with its own state directory.
///
/// @param variables added to the environment
public record Shell(Path stateRoot, InstantSource clock, Map<String, String> variables) {

    public Shell(Path stateRoot, InstantSource clock) {
        this(stateRoot, clock, Map.of());
    }

    public Shell(Path stateRoot) {
        this(stateRoot, InstantSource.system());
    }

    /// The exit code and output of a command.
    public record Result(int exit, String out, String err) {

        public Result expect(int code) {
            assertThat(exit).as("%s%s", out, err).isEqualTo(code);
            return this;
        }

        /// Asserts an error in the standard format: problem, what is unchanged, next step.
        public Result expectRefusal(int code, String... texts) {
            assertThat(expect(code).err)
                    .contains(texts)
                    .containsPattern("(?m)^error: .+")
                    .containsPattern("(?m)^       .+")
                    .containsPattern("(?m)^next:  .+");
            return this;
        }

        public JsonNode json() {
            return JsonMapper.shared().readTree(out);
        }
    }

    public Environment environment() {
        var all = new HashMap<>(new TestState(stateRoot).variables());
        all.putAll(variables);
        return new Environment(all, false, new BufferedReader(Reader.nullReader()), clock);
    }

    /// Registers a single-member cluster without starting it.
    public void register(String name) throws IOException {
        new TestState(stateRoot).register(name, clock);
    }

    public Result run(String... arguments) {
        return run(environment(), arguments);
    }

    public static Result run(Environment environment, String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        var exit =
                Main.commandLine(environment, arguments)
                        .setOut(new PrintWriter(out, true))
                        .setErr(new PrintWriter(err, true))
                        .execute(arguments);
        return new Result(exit, out.toString(), err.toString());
    }
}
