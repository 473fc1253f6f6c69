package dev.quorate.cli.option;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.util.Optional;

/// The option that selects a cluster.
public final class ClusterOption {
    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "NAME",
            description =
                    "Cluster name. Reading, dry runs and backup now default to the only cluster.")
    public @Nullable String name;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /// A command that knows whether it is harmless enough to run without `-c`.
    public interface Defaulting {
        /// Returns the only cluster, or empty if this run must name its cluster.
        Optional<String> defaultCluster() throws IOException;
    }

    /// Returns the name for a command that changes the cluster. Only a harmless run has a default.
    public String required() throws IOException {
        if (name == null && command.commandLine().getCommand() instanceof Defaulting running) {
            name = running.defaultCluster().orElse(null);
        }
        if (name == null) {
            throw new ParameterException(command.commandLine(), "Missing required option: -c NAME");
        }
        return name;
    }
}
