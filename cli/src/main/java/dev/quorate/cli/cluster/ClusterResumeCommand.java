package dev.quorate.cli.cluster;

import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate cluster resume`.
@Command(
        name = "resume",
        description = "Resume automatic repair of a paused cluster",
        footer = {
            "  quorate cluster resume prod",
            "  quorate cluster resume prod --reason 'maintenance finished' --yes"
        })
public final class ClusterResumeCommand extends ChangeCommand {

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Cluster name (same as -c).")
    private @Nullable String name;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Reason, recorded in the history.")
    private String reason = "";

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException {
        try (var cluster =
                clusters().openFor(option.or(name).required(), Capability.CHANGE_MEMBERS)) {
            return execute(services().pauses().planResume(cluster, reason));
        }
    }
}
