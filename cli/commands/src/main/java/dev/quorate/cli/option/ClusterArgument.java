package dev.quorate.cli.option;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;

/// `-c NAME` and its shorthand `NAME`, for the `cluster` commands that have no other argument.
public final class ClusterArgument {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Short for -c NAME.")
    private @Nullable String shorthand;

    @Mixin private ClusterOption option;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /// Returns the given name, or null.
    ///
    /// @throws ParameterException if the two forms name different clusters
    public @Nullable String name() {
        if (shorthand == null) {
            return option.name;
        }
        if (option.name != null && !option.name.equals(shorthand)) {
            throw new ParameterException(
                    command.commandLine(),
                    "two clusters were given: '%s' and -c '%s'".formatted(shorthand, option.name));
        }
        return shorthand;
    }

    /// See [ClusterOption#required].
    public String required() throws IOException {
        String name = name();
        return name == null ? option.required() : name;
    }
}
