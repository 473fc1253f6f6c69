package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.activity.HistoryReport;
import dev.quorate.app.activity.IncidentPeriod;
import dev.quorate.app.cluster.HistoryItem;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;

/// Implements `quorate cluster history`.
@Command(
        name = "history",
        description = {
            "Show the operations, events and incidents of a cluster",
            "Lists, oldest first, what each operation changed, with its user and result, and the"
                + " pauses, maintenance and refusals. The table leaves out the periods in which the"
                + " daemon only waited. A second table has the incidents that the daemon has"
                + " observed, with their start, duration and cause."
        },
        footer = {"  quorate cluster history -c prod", "  quorate cluster history -c prod --steps"})
public final class ClusterHistoryCommand extends BaseCommand {

    @Option(names = "--steps", description = "Show each step of each operation, with its reason.")
    private boolean steps;

    @Option(
            names = "--waits",
            description = "Also list the periods in which the daemon only waited.")
    private boolean waits;

    @Mixin private ClusterArgument option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        HistoryReport history = services().activity(AgeIdentities.NONE).history(option.name());
        terminal().print(history, output.format, this::printText);
        return ExitCode.DONE;
    }

    private void printText(HistoryReport history) {
        printOperations(history.items());
        if (!history.incidents().isEmpty()) {
            terminal().data("");
            printIncidents(history.incidents());
        }
    }

    private void printIncidents(List<IncidentPeriod> incidents) {
        var table =
                new Table("INCIDENT START", "DURATION", "SEVERITY", "CAUSE")
                        .fitting(output.format, "CAUSE");
        for (IncidentPeriod incident : incidents) {
            table.row(
                    Text.time(incident.startedAt()),
                    incident.durationText(),
                    incident.severity().text(),
                    incident.cause());
        }
        table.lines().forEach(terminal()::data);
    }

    private void printOperations(List<HistoryItem> items) {
        var terminal = terminal();
        if (steps && !items.isEmpty()) {
            items.forEach(item -> printWithSteps(terminal, item));
            return;
        }
        var table =
                new Table("TIME", "CHANGE", "USER", "STEPS", "RESULT")
                        .fitting(output.format, "CHANGE", "USER", "RESULT");
        List<HistoryItem> shown = items.stream().filter(item -> waits || !item.pastWait()).toList();
        for (var item : shown) {
            table.row(
                    Text.time(item.openedAt()),
                    item.headline(),
                    item.user(),
                    item.id().isPresent() ? Long.toString(item.stepsDone()) : "",
                    item.result());
        }
        terminal.data(table, "No operations found.");
        if (shown.size() < items.size()) {
            terminal.data(
                    "Not shown: %s in which the daemon only waited and changed nothing (--waits)."
                            .formatted(Text.count(items.size() - shown.size(), "period")));
        }
    }

    static void printWithSteps(Terminal terminal, HistoryItem item) {
        terminal.data(
                "%s %s by %s: %s"
                        .formatted(
                                Text.time(item.openedAt()),
                                item.headline(),
                                item.user(),
                                item.result()));
        for (var entry : item.entries()) {
            terminal.data(
                    "  %s %-7s %s%s"
                            .formatted(
                                    Text.time(entry.at()),
                                    entry.type(),
                                    entry.step(),
                                    entry.reason().isEmpty() ? "" : ": " + entry.reason()));
        }
        if (!item.remedy().isEmpty()) {
            terminal.data("  next: " + item.remedy().text().replace("\n", "\n        "));
        }
    }
}
