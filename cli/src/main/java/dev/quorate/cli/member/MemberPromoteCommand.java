package dev.quorate.cli.member;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.MemberHosts;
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
        name = "promote",
        description = "Give a learner its vote, whoever added it.",
        footer = "  quorate member promote 8e9e05c52164694d -c dev")
public final class MemberPromoteCommand extends BaseCommand {
    @Parameters(paramLabel = "MEMBER", description = "Name or id of the member.")
    private String member = "";

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var view = cluster.observe(AppContext.PROBE_TIMEOUT);
            var learner = MemberHosts.member(view, member, cluster.name());
            var command = "member promote %s -c %s".formatted(member, cluster.name());
            return new ClusterOperation(
                            app(),
                            terminal,
                            cluster,
                            new Intent.Promote(learner.member().id()),
                            cluster.spec(),
                            command)
                    .run(
                            change,
                            output,
                            () -> terminal.confirm(change, "Give %s a vote".formatted(member)));
        }
    }
}
