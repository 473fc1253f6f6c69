package dev.quorate.cli.backup;

import dev.quorate.app.recovery.SplitBrainService;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Implements `quorate backup accept-loss`.
@Command(
        name = "accept-loss",
        description = {
            "Stop reporting backups or data that were lost outside Quorate",
            "Checks the store again, lists what is missing, and ends the BackupsMissing,"
                + " ArchiveMismatch, HistoryLost, NewLineage, ContinuityUnverified, SplitBrain and"
                + " OldDataUnexamined conditions. Nothing is deleted, and the backup of a split"
                + " brain stays held."
        },
        footer = {"  quorate backup accept-loss -c prod"})
public final class BackupAcceptLossCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private ConfirmOptions confirm;
    @Mixin private OutputOptions output;

    private record Result(
            boolean dryRun,
            Optional<String> missing,
            Optional<String> lostHistory,
            List<String> mismatches,
            List<String> oldData) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = clusters().open(option.required())) {
            var service = services().inventory(cluster);
            var inventory = service.scan();
            var loss = inventory.loss();
            loss.ifPresent(text -> terminal.note("Missing from the backup store: " + text));
            var lineage = service.afterLostHistory();
            var history = lineage.flatMap(CurrentLineage::lost).map(CurrentLineage.Point::text);
            history.ifPresent(
                    end -> terminal.note("Missing from the cluster: the history up to " + end));
            if (history.isEmpty()) {
                history = lineage.flatMap(CurrentLineage::previous);
                history.ifPresent(old ->
                        terminal.note(
                                "Missing from the cluster: any writes in lineage %s that its owner has rolled back"
                                        .formatted(old)));
            }
            lineage.flatMap(CurrentLineage::unverified)
                    .ifPresent(doubt ->
                            terminal.note("May be missing from the cluster: " + doubt.message()));
            var mismatches =
                    service.openMismatches().stream().map(HistoryFindings.Mismatch::text).toList();
            mismatches.forEach(text -> terminal.note("Not used for restores: " + text));
            SplitBrainService splitBrains = services().splitBrains(terminal);
            // Whatever can be saved is saved before the operator gives it up.
            ReturnedCopies returned =
                    confirm.dryRun
                            ? splitBrains.find(cluster)
                            : splitBrains.examine(cluster, caller(), terminal);
            List<String> oldData = returned.describeOpen();
            oldData.forEach(terminal::warning);
            var found =
                    !mismatches.isEmpty()
                            || !oldData.isEmpty()
                            || loss.isPresent()
                            || lineage.isPresent();
            var accept = found && !confirm.dryRun;
            if (accept) {
                terminal.confirm(confirm, "Stop reporting this loss");
                service.acceptLoss(inventory, lineage, caller());
                splitBrains.accept(cluster, returned, caller());
            }
            String text;
            if (accept) {
                text = "The loss is accepted.";
            } else if (found) {
                text = "Nothing was changed.";
            } else {
                text = "Nothing is missing.";
            }
            terminal.print(
                    new Result(confirm.dryRun, loss, history, mismatches, oldData),
                    output.format,
                    _ -> terminal.data(text));
            return ExitCode.DONE;
        }
    }
}
