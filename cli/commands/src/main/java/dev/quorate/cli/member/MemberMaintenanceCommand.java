package dev.quorate.cli.member;

import dev.quorate.cli.command.PauseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;

/// Implements `quorate member maintenance`.
@Command(
        name = "maintenance",
        description = {
            "Pause automatic repair of one member for a limited time",
            "The daemon does not restart or replace a member that is in maintenance. The command"
                    + " works without a running daemon and without quorum."
        },
        footer = {
            "  quorate member maintenance prod-2 --for 2h -c prod",
            "  quorate member maintenance prod-2 --end -c prod"
        })
public final class MemberMaintenanceCommand extends PauseCommand {

    @Parameters(paramLabel = "MEMBER", description = "Member name, ID or host.")
    private String member = "";

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "Length of the maintenance, such as 90s or 2h (at most 30d).")
    private @Nullable Duration duration;

    @Option(names = "--end", description = "End the maintenance now.")
    private boolean end;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (end == (duration != null)) {
            throw usageError("specify either --for DURATION or --end");
        }
        if (duration != null
                && (duration.isZero() || duration.compareTo(Duration.ofDays(30)) > 0)) {
            throw usageError("--for must be more than 0s and at most 30d");
        }
        try (var cluster = clusters().openFor(option.required(), Capability.REPAIR_AUTOMATICALLY)) {
            return execute(
                    services().pauses().planMaintenance(cluster, member, duration, caller()));
        }
    }
}
