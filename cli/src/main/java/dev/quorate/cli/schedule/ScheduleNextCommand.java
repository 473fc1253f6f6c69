package dev.quorate.cli.schedule;

import dev.quorate.Text;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Shows the upcoming runs of schedules.
@Command(
        name = "next",
        description = "Show upcoming scheduled runs",
        footer = {
            "  quorate backup schedule next -c prod",
            "  quorate backup schedule next snapshot -c prod --count 5"
        })
public final class ScheduleNextCommand extends BaseCommand {
    private static final int COUNT_MAX = 1_000;

    @Parameters(
            paramLabel = "SCHEDULE",
            arity = "0..1",
            description = ScheduleCommand.NAME_HELP + " Default: all.")
    private @Nullable String name;

    @Option(
            names = "--count",
            paramLabel = "N",
            description = "Number of runs to show per schedule (default: ${DEFAULT-VALUE}).")
    private int count = 3;

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        if (count < 1 || count > COUNT_MAX) {
            throw usageError("--count must be between 1 and " + COUNT_MAX);
        }
        var runs = services().schedules().next(option.name, name, count);
        var table = new Table("TIME", "LOCAL TIME", "SCHEDULE");
        runs.items().forEach(run -> table.row(Text.time(run.at()), run.local(), run.name()));
        terminal()
                .print(runs, output.format, _ -> terminal().data(table, "No runs are scheduled."));
        return ExitCode.DONE;
    }
}
