package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.inventory.AcceptanceService;
import dev.quorate.app.recovery.SplitBrainService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
                + " brain stays held. Gaps and mismatches in the archive are accepted in the store,"
                + " for all machines; restores still refuse their revisions.",
            "After HistoryLost, the cluster's present data becomes --latest, and the earlier"
                    + " backups expire again. This needs the cluster's name.",
            "With --backup, accepts only that suspect backup, with its key count or its lost"
                    + " history. Restores then select it, later backups are compared with it, and"
                    + " pruning resumes."
        },
        footer = {
            "  quorate backup accept-loss -c prod",
            "  quorate backup accept-loss -c prod --backup 20260302T101500.000Z-4711",
            "  quorate backup accept-loss -c prod --former-store s3://old-backups"
        })
public final class BackupAcceptLossCommand extends BaseCommand {
    private static final String EFFECT =
            "Once it is accepted, --latest restores the data without the lost keys, and earlier"
                    + " backups expire again.";

    private static final String GIVE_UP =
            "This gives up the earlier data, and makes the present data the latest.";

    @Mixin private ClusterOption option;
    @Mixin private ConfirmOptions confirm;
    @Mixin private OutputOptions output;

    @Option(
            names = "--backup",
            paramLabel = "ID",
            description =
                    "Accept the key count of this suspect backup, after an intended deletion.")
    private Optional<String> backup = Optional.empty();

    @Option(
            names = "--former-store",
            paramLabel = "ADDRESS",
            converter = StoreOptions.PlainPath.class,
            description =
                    "Accept that this former store is gone, or that no recovery kit names it. Ends"
                            + " FormerStoreUnmarked.")
    private Optional<String> formerStore = Optional.empty();

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Cluster name, to confirm giving up a history that the cluster has lost.")
    private @Nullable String confirmedName;

    private record KeyCountResult(boolean dryRun, String backup, long keys, boolean accepted) {}

    private record FormerStoreResult(boolean dryRun, String formerStore) {}

    private record Result(
            boolean dryRun,
            Optional<String> missing,
            Optional<String> lostHistory,
            List<String> mismatches,
            List<String> gaps,
            List<String> oldData) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().open(option.required())) {
            if (formerStore.isPresent()) {
                givenOptions()
                        .refuse("cannot be used with --former-store", "--backup", "--confirm");
                acceptGone(cluster, formerStore.get());
            } else if (backup.isPresent()) {
                acceptKeyCount(cluster, backup.get());
            } else {
                acceptLosses(cluster);
            }
            return ExitCode.DONE;
        }
    }

    private void acceptGone(Cluster cluster, String name) throws IOException {
        var terminal = terminal();
        EscrowService service = services().escrows(cluster.managerState());
        StoreAddress store = service.findUnmarked(cluster, name);
        terminal.note(
                "The former store %s has no mark. If it still has backups, an earlier copy of the recovery kit restores old data from it."
                        .formatted(store.id()));
        if (!confirm.dryRun) {
            terminal.confirm(confirm, "Stop reporting this store");
            service.acceptGone(cluster, store, caller());
        }
        String text = confirm.dryRun ? "Nothing was changed." : "The store is no longer reported.";
        terminal.print(
                new FormerStoreResult(confirm.dryRun, store.id()),
                output.format,
                _ -> terminal.data(text));
    }

    private void acceptKeyCount(Cluster cluster, String id)
            throws IOException, InterruptedException {
        var terminal = terminal();
        AcceptanceService service = services().acceptances(cluster);
        Backup named = service.findAcceptable(id);
        String text;
        if (named.suspect()) {
            terminal.note(
                    "Backup %s is suspect: %s"
                            .formatted(
                                    named.id(),
                                    Text.printable(named.suspicions().getFirst().message())));
            terminal.note(EFFECT);
            text = "Nothing was changed.";
        } else {
            text = "Backup %s is not suspect.".formatted(named.id());
        }
        boolean accept = named.suspect() && !confirm.dryRun;
        if (accept) {
            if (named.lostHistory()) {
                terminal.confirmByName(confirm, confirmedName, cluster.name(), GIVE_UP);
                text =
                        "The loss of the history before backup %s is accepted."
                                .formatted(named.id());
            } else {
                terminal.confirm(
                        confirm,
                        "Accept that the cluster has "
                                + Text.count(named.manifest().keys(), "key"));
                text = "The key count of backup %s is accepted.".formatted(named.id());
            }
            service.accept(named, caller(), terminal);
        }
        String line = text;
        terminal.print(
                new KeyCountResult(
                        confirm.dryRun, named.id().toString(), named.manifest().keys(), accept),
                output.format,
                _ -> terminal.data(line));
        suggestKeyCount(service);
    }

    /// Suggests accepting the key count of a backup that is still suspect. A later backup can be
    /// suspect because of the same deletion.
    private void suggestKeyCount(AcceptanceService service) throws IOException {
        if (!confirm.dryRun) {
            service.awaitingAcceptance().map(Backup::acceptLoss).ifPresent(terminal()::next);
        }
    }

    private void acceptLosses(Cluster cluster) throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().inventory(cluster);
        var inventory = service.scan();
        var loss = inventory.loss();
        loss.ifPresent(text -> terminal.note("Missing from the backup store: " + text));
        var lineage = service.afterLostHistory();
        AcceptanceService acceptances = services().acceptances(cluster);
        Optional<AcceptanceService.Lost> lost = acceptances.lostHistory();
        Optional<String> history = lost.map(AcceptanceService.Lost::end);
        if (history.isPresent()) {
            terminal.note("Missing from the cluster: the history up to " + history.get());
            terminal.note(EFFECT);
        } else {
            history = lineage.flatMap(CurrentLineage::previous).map(LineageId::text);
            history.ifPresent(old ->
                    terminal.note(
                            "Missing from the cluster: any writes in lineage %s that its owner has rolled back"
                                    .formatted(old)));
        }
        lineage.flatMap(CurrentLineage::unverified)
                .ifPresent(doubt ->
                        terminal.note("May be missing from the cluster: " + doubt.message()));
        List<Gap> open = acceptances.openGaps();
        List<String> gaps =
                open.stream()
                        .filter(gap -> !gap.mismatch())
                        .map(BackupAcceptLossCommand::describe)
                        .toList();
        gaps.forEach(text -> terminal.note("Missing from the archive: " + text));
        var mismatches =
                open.stream()
                        .filter(Gap::mismatch)
                        .map(gap -> HistoryFindings.Mismatch.of(gap).text())
                        .toList();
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
                !open.isEmpty()
                        || !oldData.isEmpty()
                        || loss.isPresent()
                        || lineage.isPresent()
                        || lost.isPresent();
        var accept = found && !confirm.dryRun;
        if (accept) {
            if (lost.isPresent()) {
                terminal.confirmByName(confirm, confirmedName, cluster.name(), GIVE_UP);
            } else {
                terminal.confirm(confirm, "Stop reporting this loss");
            }
            service.acceptLoss(inventory, lineage, caller());
            if (lost.isPresent()) {
                acceptances.accept(lost.get().newest(), caller(), terminal);
            }
            splitBrains.accept(cluster, returned, caller());
            acceptances.acceptGaps(open, caller(), terminal);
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
                new Result(confirm.dryRun, loss, history, mismatches, gaps, oldData),
                output.format,
                _ -> terminal.data(text));
        suggestKeyCount(acceptances);
    }

    private static String describe(Gap gap) {
        return "%s (%s)".formatted(gap.revisions().text(), Text.printable(gap.reason()));
    }
}
