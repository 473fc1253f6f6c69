package dev.quorate.cli;

import dev.quorate.cli.command.Environment;
import dev.quorate.manager.spec.local.FreePorts;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Runs the real command line in this process, non-interactively, with its own state directory.
public record Shell(Path home, InstantSource clock) {
    public Shell(Path home) {
        this(home, InstantSource.system());
    }

    /// The exit code and output of a command.
    public record Result(int exit, String out, String err) {}

    public Environment environment() {
        return new Environment(
                Map.of(
                        "QUORATE_HOME", home.toString(),
                        "QUORATE_CACHE", home.resolveSibling("cache").toString(),
                        "PATH", System.getenv("PATH")),
                false,
                new BufferedReader(Reader.nullReader()),
                clock);
    }

    /// Registers a single-member cluster without starting it.
    public void register(String name) throws IOException {
        var spec =
                new LocalClusterSpec(FreePorts.of(home), Set.of())
                        .create(name, 1, EtcdVersion.DEFAULT, home.resolve("data"));
        try (var cluster = environment().app().clusters().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
        }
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
