package dev.quorate.cli.restore;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate dr status`.
@Command(
        name = "status",
        description = {
            "Show recent drills and their recovery times",
            "Exits with code 3 if no drill has run or the last one failed."
        },
        footer = {"  quorate dr status -c prod", "  quorate dr status -c prod --last 1 -o json"})
public final class DrStatusCommand extends BaseCommand {
    @Option(
            names = "--last",
            paramLabel = "N",
            description = "Number of drills to show (default: 10).")
    private int last = 10;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private TrustOption trust;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        if (last < 1) {
            throw usageError("--last must be at least 1");
        }
        var terminal = terminal();
        if (!output.format.document() && store.address(spec.commandLine()).isEmpty()) {
            localRecords(option.name)
                    .ifPresent(local ->
                            terminal.data(
                                    "Local record: "
                                            + local.drill()
                                                    .map(DrStatusCommand::describe)
                                                    .orElse("no drill")));
        }
        try (var scope =
                trust.open(
                        services().repositories(), option.name, store.choice(spec.commandLine()))) {
            markIfUnverified(scope);
            var history = services().drills(scope).history(last);
            if (output.format.document()) {
                terminal.data(history, output.format);
            } else if (!history.items().isEmpty()) {
                DrillView.lines(history).forEach(terminal::data);
            } else {
                terminal.data("No drills found for cluster \"%s\".".formatted(scope.name()));
                if (scope.cluster().isPresent()) {
                    terminal.next(forSameStore(Subcommand.DR_DRILL.on(scope.name())));
                }
            }
            return history.lastPassed() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private static String describe(LatestDrill drill) {
        return "the drill of %s %s"
                .formatted(
                        Text.time(drill.at()),
                        drill.problem()
                                .map(why -> "FAILED: " + Text.printable(why.text()))
                                .orElse("passed"));
    }
}
