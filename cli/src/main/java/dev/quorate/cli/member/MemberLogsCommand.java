package dev.quorate.cli.member;

import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;

@Command(
        name = "logs",
        description = "Print the last lines of a member's log.",
        footer = "  quorate member logs dev-1 -c dev -n 50")
public final class MemberLogsCommand extends BaseCommand {
    @Parameters(paramLabel = "MEMBER", description = "Name, id or host of the member.")
    private String member = "";

    @Option(
            names = {"-n", "--lines"},
            paramLabel = "N",
            description = "How many lines (default: ${DEFAULT-VALUE}).")
    private int lines = 20;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.name)) {
            var host =
                    MemberHosts.host(
                                    cluster.observe(Duration.ofMillis(500)), member, cluster.name())
                            .host();
            cluster.hosts().log(host, Math.max(1, lines)).forEach(terminal::data);
        }
        return ExitCode.DONE;
    }
}
