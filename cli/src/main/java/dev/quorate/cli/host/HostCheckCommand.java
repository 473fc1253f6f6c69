package dev.quorate.cli.host;

import dev.quorate.Failure;
import dev.quorate.Text;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate host check`.
@Command(
        name = "check",
        description = {
            "Check whether servers can run members",
            "Checks SSH, sudo, systemd, required programs, the architecture, addresses, ports,"
                + " firewalls, the data directory, disk space, fsync latency and the clock. Makes"
                + " no lasting changes. Commands that add a member run these checks automatically."
                + " On the hosts of an external cluster, only SSH and sudo are checked.",
            "Exits with 3 if there are warnings, with 4 if a check fails, and with 15 if SSH or"
                    + " sudo fails."
        },
        footer = {"  quorate host check -c prod", "  quorate host check -f prod.yaml -o json"})
public final class HostCheckCommand extends BaseCommand {
    @ArgGroup private SpecSource source = new SpecSource();
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var servers = Servers.read(clusters(), source.file, source.cluster);
        var report = services().serverCheck(servers).run();
        terminal().print(report, output.format, this::printText);
        return switch (report.verdict()) {
            case OK -> ExitCode.DONE;
            case WARNING -> ExitCode.WARNINGS;
            case FAILED ->
                    report.accessFailed() ? Failure.HOST_ACCESS.exitCode() : ExitCode.CRITICAL;
        };
    }

    private void printText(ServerCheck.Report report) {
        var terminal = terminal();
        var table =
                new Table("HOST", "CHECK", "STATUS", "VALUE", "EXPECTED")
                        .fitting(output.format, "VALUE");
        for (var item : report.items()) {
            var result = item.result();
            table.row(
                    item.host(),
                    result.check(),
                    result.verdict().name(),
                    result.value(),
                    result.limit());
        }
        terminal.data(table);
        terminal.data("");
        for (var item : report.items()) {
            if (item.result().verdict() != CheckStatus.OK) {
                terminal.data(Text.printable(item.describe()));
                item.result()
                        .remedy()
                        .lines()
                        .forEach(line -> terminal.data("  fix: " + Text.printable(line)));
            }
        }
        terminal.data(
                "%s: %d failed, %s"
                        .formatted(
                                Text.count(report.items().size(), "check"),
                                report.with(CheckStatus.FAILED).size(),
                                Text.count(report.with(CheckStatus.WARNING).size(), "warning")));
    }
}
