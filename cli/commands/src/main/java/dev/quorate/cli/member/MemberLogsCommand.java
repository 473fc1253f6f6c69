package dev.quorate.cli.member;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate member logs`.
@Command(
        name = "logs",
        description = {
            "Print the last lines of a member's etcd log",
            "On a server, the log is in the journal of the unit quorate-etcd-CLUSTER. A local"
                + " member logs to DATA_DIR.log, which is rotated to DATA_DIR.log.1 above 64 MiB."
        },
        footer = {
            "  quorate member logs prod-1 -c prod",
            "  quorate member logs prod-1 -c prod -n 200"
        })
public final class MemberLogsCommand extends BaseCommand {

    @Parameters(paramLabel = "MEMBER", description = "Member name, ID or host.")
    private String member = "";

    @Option(
            names = {"-n", "--lines"},
            paramLabel = "N",
            description = "Number of lines (default: ${DEFAULT-VALUE}).")
    private int lines = 20;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().openFor(option.name, Capability.CHANGE_MEMBERS)) {
            services().members().logs(cluster, member, lines).forEach(terminal()::data);
        }
        return ExitCode.DONE;
    }
}
