package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.cluster.JournaledOperation;
import dev.quorate.app.cluster.JournaledOperation.State;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the operations that are not yet at their end, and the last one of each cluster.",
            "State: RUNNING somebody works on it, INTERRUPTED nobody does, CLOSED it has ended."
        },
        footer = "  quorate ops list")
public final class OpsListCommand extends BaseCommand {
    @Option(names = "--all", description = "Every operation that the journals have.")
    private boolean all;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var unreadable = new LinkedHashMap<String, Exception>();
        var operations = chosen(JournaledOperation.all(app().stateDirectory(), unreadable));
        unreadable.forEach((name, why) -> ClusterListCommand.warn(terminal, name, why));
        var exit = unreadable.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        if (output.format.document()) {
            terminal.data(
                    Document.items(operations.stream().map(JournaledOperation::document).toList()),
                    output.format);
            return exit;
        }
        var table =
                new Table("ID", "CLUSTER", "WHAT", "SINCE", "BY", "STATE")
                        .fitting(output.format, "WHAT", "BY");
        operations.forEach(one ->
                table.row(
                        one.operation().id(),
                        one.cluster(),
                        one.operation().command(),
                        Text.time(one.operation().openedAt()),
                        one.operation().person(),
                        one.state().name()));
        terminal.data(table);
        return exit;
    }

    private List<JournaledOperation> chosen(List<JournaledOperation> operations) {
        var last = new HashMap<String, JournaledOperation>();
        operations.forEach(one -> last.put(one.cluster(), one));
        return operations.stream()
                .filter(one ->
                        all || one.state() != State.CLOSED || one.equals(last.get(one.cluster())))
                .toList();
    }
}
