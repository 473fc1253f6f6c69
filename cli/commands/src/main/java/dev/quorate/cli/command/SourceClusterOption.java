package dev.quorate.cli.command;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.util.Optional;

/// The option that restores another cluster's backups in place. With it, `-c` names only the
/// target, and the options that select backups describe the source.
public final class SourceClusterOption {
    static final String NAME = "--from-cluster";

    @Option(
            names = NAME,
            paramLabel = "NAME",
            description =
                    "With --in-place: restore the backups of this other cluster, as into a fresh"
                            + " installation. --recovery-kit, --store, --trust and --identity are"
                            + " then for that cluster.")
    private @Nullable String name;

    public Optional<String> name() {
        return Optional.ofNullable(name);
    }

    /// Returns the source that a command was given; empty also if it has no such option.
    public static Optional<String> of(CommandLine commandLine) {
        return KitInput.mixins(commandLine.getCommandSpec(), SourceClusterOption.class)
                .findFirst()
                .flatMap(SourceClusterOption::name);
    }
}
