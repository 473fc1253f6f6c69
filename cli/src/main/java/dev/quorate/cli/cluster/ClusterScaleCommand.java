package dev.quorate.cli.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.Intent;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "scale",
        description = "Bring a cluster to 1, 3, 5 or 7 voters, one learner at a time.",
        footer = "  quorate cluster scale 5 -c dev")
public final class ClusterScaleCommand extends BaseCommand {
    @Parameters(paramLabel = "N", description = "The number of voters wanted: 1, 3, 5 or 7.")
    private int voters;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        if (voters != 1 && voters != 3 && voters != 5 && voters != 7) {
            throw usageError(
                    "N: %d voters are not 1, 3, 5 or 7 (an even number tolerates no more)"
                            .formatted(voters));
        }
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var view = cluster.observe(AppContext.PROBE_TIMEOUT);
            var wanted =
                    LocalHostAllocator.of(app(), cluster.spec(), view, voters).withMembers(voters);
            var command = "cluster scale %d -c %s".formatted(voters, cluster.name());
            return new ClusterOperation(
                            app(), terminal, cluster, new Intent.Reconcile(), wanted, command)
                    .run(
                            change,
                            output,
                            () -> terminal.confirm(change, "Scale to %d voters".formatted(voters)));
        }
    }
}
