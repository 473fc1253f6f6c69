package dev.quorate.cli.restore;

import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.cli.option.TargetOptions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The options that decide which saved files an empty kubeadm node gets.
public final class NodeFileOptions {
    @Option(
            names = "--files-at",
            paramLabel = "TIME",
            description =
                    "Rebuild empty kubeadm nodes with the last files that were saved until this"
                            + " time (default: the newest).")
    private @Nullable String at;

    @Option(
            names = "--accept-file",
            paramLabel = "PATH",
            description =
                    "Write this file on empty kubeadm nodes although it changed after the restored"
                            + " point or is outside kubeadm's directories. Repeatable.")
    private List<String> accepted = new ArrayList<>();

    /// Returns the operator's decisions.
    ///
    /// @throws ParameterException if the time is invalid
    public FileRebuild.Choice choice(Instant now, CommandLine commandLine) {
        var time =
                Optional.ofNullable(at)
                        .map(text -> TargetOptions.time("--files-at", text, now, commandLine));
        return new FileRebuild.Choice(time, Set.copyOf(accepted));
    }
}
