package dev.quorate.cli.maintenance;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.OverrideOptions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.Optional;

/// Implements `quorate cluster defrag`.
@Command(
        name = "defrag",
        description = {
            "Free unused database space, and recover from a full quota",
            "Defragments one member at a time, followers first. A member serves no requests during"
                + " its turn. If etcd has raised a NOSPACE alarm, this also compacts the history"
                + " that the backups have, and disarms the alarm."
        },
        footer = {
            "  quorate cluster defrag -c prod",
            "  quorate cluster defrag -c prod --dry-run",
            "  quorate cluster defrag -c prod --threshold 30 --yes",
            "  quorate cluster defrag -c prod --compact"
        })
@OverrideOptions.Checks(SafetyCheck.PREFLIGHT)
public final class ClusterDefragCommand extends ChangeCommand {
    @Mixin private ClusterArgument option;
    @Mixin private OverrideOptions override;

    @Option(
            names = "--threshold",
            paramLabel = "PERCENT",
            description =
                    "Skip members with less unused space; 0 skips none (default: 10). Ignored after"
                            + " a compaction or an alarm.")
    private String threshold = "10";

    @Option(
            names = "--compact",
            negatable = true,
            description =
                    "Discard etcd's history first: as far as it is archived, or all of it if"
                            + " archiving is disabled.")
    private @Nullable Boolean compact;

    @Override
    public Integer call() throws IOException, InterruptedException {
        override.validate(spec.commandLine());
        if (!threshold.matches("([0-9]{1,2}|100)%?")) {
            throw usageError("--threshold must be a whole percentage from 0 to 100");
        }
        try (var cluster = clusters().open(option.required())) {
            awaitReady(cluster);
            var plan =
                    services()
                            .defrag()
                            .plan(
                                    cluster,
                                    Integer.parseInt(threshold.replace("%", "")),
                                    Optional.ofNullable(compact),
                                    terminal());
            return execute(override.applyTo(plan), prompt("Apply"), subject(cluster));
        }
    }
}
