package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate cluster scale`.
@Command(
        name = "scale",
        description = {
            "Scale a cluster to 1, 3, 5 or 7 members",
            "Members are added or removed one at a time. A new member joins as a learner and is"
                    + " promoted when it has caught up. A local cluster gets more hosts if it needs"
                    + " them."
        },
        footer = {
            "  quorate cluster scale 5 -c prod",
            "  quorate cluster scale 5 -c prod --dry-run"
        })
public final class ClusterScaleCommand extends ChangeCommand {

    @Parameters(paramLabel = "N", description = "Number of voting members: 1, 3, 5 or 7.")
    private int voters;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (voters != 1 && voters != 3 && voters != 5 && voters != 7) {
            throw usageError(
                    "N must be 1, 3, 5 or 7, not %d (an even number adds no fault tolerance)"
                            .formatted(voters));
        }
        try (var cluster = clusters().openManaged(option.required())) {
            awaitReady(cluster);
            var plan = services().clusterChanges().planScale(cluster, voters);
            return execute(
                    plan,
                    prompt("Scale to " + Text.count(voters, "member")),
                    subject(cluster) + " scaled");
        }
    }
}
