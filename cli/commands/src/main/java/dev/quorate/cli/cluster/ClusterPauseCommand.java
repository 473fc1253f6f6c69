package dev.quorate.cli.cluster;

import dev.quorate.cli.command.PauseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate cluster pause`.
@Command(
        name = "pause",
        description = {
            "Pause automatic repair of a cluster",
            "Until `quorate cluster resume`, the daemon does not restart or replace members or"
                    + " renew certificates. Backups and commands are not affected."
        },
        footer = {
            "  quorate cluster pause -c prod --reason 'network maintenance'",
            "  quorate cluster pause -c prod --reason 'investigating INC-4711' --yes"
        })
public final class ClusterPauseCommand extends PauseCommand {

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            required = true,
            description = "Reason, shown in the status and recorded in the history.")
    private String reason = "";

    @Mixin private ClusterArgument option;

    @Override
    public Integer call() throws IOException {
        try (var cluster = clusters().openFor(option.required(), Capability.REPAIR_AUTOMATICALLY)) {
            return execute(services().pauses().planPause(cluster, reason, caller()));
        }
    }
}
