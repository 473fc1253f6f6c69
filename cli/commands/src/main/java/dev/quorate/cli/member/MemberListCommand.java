package dev.quorate.cli.member;

import dev.quorate.app.ResultJson;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.MemberTable;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `member list`.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the members of a cluster with their role and state",
            "The exit code is the same as for cluster status."
        },
        footer = {"  quorate member list -c prod", "  quorate member list -c prod -o wide"})
public final class MemberListCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var status = services().status().statusWithPods(option.name, Cluster.STATUS_TIMEOUT);
        terminal.print(
                new ResultJson.Items<>(status.members()),
                output.format,
                result -> MemberTable.print(terminal, result.items(), output.format));
        return ExitCode.of(status.health());
    }
}
