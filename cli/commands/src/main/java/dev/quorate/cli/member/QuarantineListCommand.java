package dev.quorate.cli.member;

import dev.quorate.Text;
import dev.quorate.app.ResultJson.Items;
import dev.quorate.app.recovery.QuarantineService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.ArrayList;

/// Implements `quorate member quarantine list`.
@Command(
        name = "list",
        aliases = "ls",
        description = "List quarantined member data",
        footer = {
            "  quorate member quarantine list -c prod",
            "  quorate member quarantine list -c prod -o json"
        })
public final class QuarantineListCommand extends BaseCommand {

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var warnings = new ArrayList<String>();
        try (var cluster = clusters().openManaged(option.name)) {
            terminal()
                    .print(
                            new Items<>(services().quarantine().list(cluster, warnings)),
                            output.format,
                            this::printText);
        }
        warnings.forEach(terminal()::warning);
        return warnings.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void printText(Items<QuarantineService.Item> quarantined) {
        var table = new Table("HOST", "NAME", "REASON", "SIZE", "TIME");
        for (var item : quarantined.items()) {
            table.row(
                    item.host(),
                    item.name(),
                    item.reason(),
                    Text.size(item.bytes()),
                    Text.time(item.at()));
        }
        terminal().data(table, "No quarantined data found.");
    }
}
