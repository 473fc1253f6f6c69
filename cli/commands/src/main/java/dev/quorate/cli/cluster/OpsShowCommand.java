package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.JournaledOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate ops show`.
@Command(
        name = "show",
        description = "Show the steps of an operation with their reasons and results",
        footer = {
            "  quorate ops show 20260102T030405.678Z-replace",
            "  quorate ops show 20260102T030405.678Z-replace -o json"
        })
public final class OpsShowCommand extends BaseCommand {

    @Parameters(paramLabel = "ID", description = "Operation ID from `quorate ops list`.")
    private String id = "";

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var operation = services().operations().find(id, terminal);
        terminal.print(
                operation.details(),
                output.format,
                details -> {
                    ClusterHistoryCommand.printWithSteps(terminal, details.item());
                    if (details.state() == JournaledOperation.State.INTERRUPTED) {
                        terminal.next(operation.resumeCommand());
                    }
                });
        return ExitCode.DONE;
    }
}
