package dev.quorate.cli.cluster;

import dev.quorate.cli.command.PauseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate cluster resume`.
@Command(
        name = "resume",
        description = "Resume automatic repair of a paused cluster",
        footer = {
            "  quorate cluster resume -c prod",
            "  quorate cluster resume -c prod --reason 'maintenance finished' --yes"
        })
public final class ClusterResumeCommand extends PauseCommand {

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Reason, recorded in the history.")
    private String reason = "";

    @Mixin private ClusterArgument option;

    @Override
    public Integer call() throws IOException {
        try (var cluster = clusters().openFor(option.required(), Capability.REPAIR_AUTOMATICALLY)) {
            return execute(services().pauses().planResume(cluster, reason));
        }
    }
}
