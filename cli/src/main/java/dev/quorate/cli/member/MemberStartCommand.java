package dev.quorate.cli.member;

import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.MembersArgument;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.Intent;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "start",
        description = "Start members on their own data. Always safe, with a quorum or without.",
        footer = "  quorate member start dev-1 -c dev")
public final class MemberStartCommand extends BaseCommand {
    @Mixin private MembersArgument members;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var hosts = members.hosts(cluster);
            var command = "member start %s-c %s".formatted(members.text(), cluster.name());
            return new ClusterOperation(
                            app(),
                            terminal,
                            cluster,
                            new Intent.Start(hosts),
                            cluster.spec(),
                            command)
                    .run(change, output, () -> {});
        }
    }
}
