package dev.quorate.cli.member;

import dev.quorate.app.status.MemberStatus;
import dev.quorate.app.status.StatusService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.Format;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.time.Duration;

@Command(
        name = "list",
        aliases = "ls",
        description = "List the members of a cluster with role and state.",
        footer = "  quorate member list -c dev -o wide")
public final class MemberListCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.name)) {
            var status = StatusService.of(cluster, Duration.ofMillis(1500));
            if (output.format.document()) {
                terminal.data(
                        new Document()
                                .with(
                                        "items",
                                        status.rows().stream()
                                                .map(MemberStatus::document)
                                                .toList()),
                        output.format);
            } else {
                terminal.data(status.table(output.format == Format.WIDE));
                status.troubles().forEach(terminal::note);
            }
            return status.exitCode();
        }
    }
}
