package dev.quorate.cli.option;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The option that selects a cluster.
public final class ClusterOption {
    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "NAME",
            description = "Cluster name. A command that only reads defaults to the only cluster.")
    public @Nullable String name;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /// Returns the name for a command that changes the cluster, which never uses a default.
    public String required() {
        if (name == null) {
            throw new ParameterException(command.commandLine(), "Missing required option: -c NAME");
        }
        return name;
    }
}
