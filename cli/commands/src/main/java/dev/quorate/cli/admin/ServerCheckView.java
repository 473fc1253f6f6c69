package dev.quorate.cli.admin;

import dev.quorate.Text;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

/// Prints the checks of servers, with a fix for each problem.
record ServerCheckView(Terminal terminal, Format format) {
    void print(ServerCheck.Report report) {
        var table =
                new Table("HOST", "CHECK", "STATUS", "VALUE", "EXPECTED").fitting(format, "VALUE");
        for (var item : format == Format.WIDE ? report.items() : report.grouped()) {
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
        for (var item : report.grouped()) {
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
