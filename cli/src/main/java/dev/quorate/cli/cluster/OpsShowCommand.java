package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.JournaledOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "show",
        description = "Tell the story of an operation: each step, its reason and what came of it.",
        footer = "  quorate ops show 20260102T030405.678Z-replace")
public final class OpsShowCommand extends BaseCommand {
    @Parameters(paramLabel = "ID", description = "As `ops list` shows it.")
    private String id = "";

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var known = JournaledOperation.named(app().stateDirectory(), id, terminal);
        if (output.format.document()) {
            terminal.data(
                    ClusterHistoryCommand.document(known.operation())
                            .with("cluster", known.cluster())
                            .with("state", known.state().name()),
                    output.format);
        } else {
            ClusterHistoryCommand.print(terminal, known.operation());
            if (known.state() == JournaledOperation.State.INTERRUPTED) {
                terminal.note("next:  " + known.next());
            }
        }
        return ExitCode.DONE;
    }
}
