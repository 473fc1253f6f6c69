package dev.quorate.cli.cluster;

import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate cluster leader move`.
@Command(
        name = "move",
        description = "Transfer leadership to another voter",
        footer = {
            "  quorate cluster leader move -c prod",
            "  quorate cluster leader move prod-2 -c prod"
        })
public final class LeaderMoveCommand extends ChangeCommand {

    @Parameters(
            paramLabel = "MEMBER",
            arity = "0..1",
            description = "Name or ID of the new leader (default: the most up-to-date follower).")
    private @Nullable String member;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().open(option.required())) {
            awaitReady(cluster);
            return execute(
                    services().clusterChanges().planLeaderMove(cluster, member),
                    Terminal.Prompt.NONE,
                    subject(cluster));
        }
    }
}
