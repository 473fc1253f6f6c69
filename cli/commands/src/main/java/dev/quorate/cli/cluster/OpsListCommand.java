package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.cluster.OperationService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate ops list`.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List unfinished operations and the latest operation of each cluster",
            "An operation is RUNNING, INTERRUPTED (unfinished, and no process is working on it) or"
                    + " CLOSED (finished, successfully or not). Exits with code 3 if a cluster's"
                    + " journal cannot be read."
        },
        footer = {"  quorate ops list", "  quorate ops list --all -o json"})
public final class OpsListCommand extends BaseCommand {

    @Option(names = "--all", description = "List all operations.")
    private boolean all;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var listing = services().operations().list(all, terminal());
        terminal().print(listing, output.format, this::printText);
        return listing.complete() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void printText(OperationService.Listing listing) {
        var table =
                new Table("ID", "CLUSTER", "COMMAND", "STARTED", "USER", "STATE")
                        .fitting(output.format, "COMMAND", "USER");
        for (var item : listing.items()) {
            table.row(
                    item.id(),
                    item.cluster(),
                    item.command(),
                    Text.time(item.since()),
                    item.user(),
                    item.state().name());
        }
        terminal().data(table, "No operations found.");
    }
}
