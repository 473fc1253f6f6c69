package dev.quorate.cli.member;

import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.MembersArgument;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.manager.plan.model.Intent;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "stop",
        description = "Stop members. Refused where it would cost the quorum.",
        footer = "  quorate member stop dev-1 -c dev")
public final class MemberStopCommand extends BaseCommand {
    @Mixin private MembersArgument members;

    @Mixin private OverrideOptions override;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var hosts = members.hosts(cluster);
            var command =
                    "member stop %s-c %s%s"
                            .formatted(members.text(), cluster.name(), override.text());
            return new ClusterOperation(
                            app(),
                            terminal,
                            cluster,
                            new Intent.Stop(
                                    hosts, override.accepts("quorum-margin", spec.commandLine())),
                            cluster.spec(),
                            command)
                    .run(change, output, () -> terminal.confirm(change, "Stop"));
        }
    }
}
