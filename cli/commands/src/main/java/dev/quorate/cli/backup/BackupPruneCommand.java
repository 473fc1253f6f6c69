package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.backup.PruneService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Removes expired backups and archive segments.
@Command(
        name = "prune",
        description = {
            "Remove expired backups and archive segments",
            "Shows the plan and asks for confirmation. Only verified backups count toward"
                    + " retention, and the newest verified backup of each lineage is always kept."
        },
        footer = {
            "  quorate backup prune -c prod",
            "  quorate backup prune -c prod --dry-run",
            "  quorate backup prune -c prod --keep 7 --window 14d"
        })
public final class BackupPruneCommand extends RepositoryChangeCommand {
    @Option(
            names = "--keep",
            paramLabel = "N",
            description = "Keep the newest N verified backups (default: from the spec).")
    private @Nullable Integer keep;

    @Option(
            names = "--window",
            paramLabel = "DURATION",
            description = "Recovery window to keep, such as 14d (default: from the spec).",
            converter = DurationOption.class)
    private @Nullable Duration window;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm a prune that keeps less than the spec, or"
                            + " removes more than half of the backups.")
    private @Nullable String confirm;

    @Mixin private ConfirmOptions change;
    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (keep != null && keep < 1) {
            throw usageError("--keep must be at least 1");
        }
        Duration lockTimeout = waiting.lockTimeout();
        try (var scope = openForWriting()) {
            var service = services().pruning(scope);
            if (!change.dryRun) {
                service.requireAllowed();
            }
            var plan = service.plan(keep, window, caller(), terminal());
            var result = plan.unapplied(change.dryRun);
            if (!change.dryRun && !plan.details().nothingToDo()) {
                printPlan(plan);
                confirm(plan, scope.name());
                result = service.apply(plan, caller(), lockTimeout, terminal());
                services().inventory(scope.owner()).refresh(scope.address(), terminal());
            }
            for (var problem : result.done().corrupt()) {
                terminal()
                        .warning(
                                "some snapshots were not thinned: %s; run quorate backup verify --all -c %s"
                                        .formatted(problem, scope.name()));
            }
            terminal().print(result, output.format, done -> printResult(plan, done));
            Optional<Backup> newest =
                    plan.details().catalogEntries().values().stream()
                            .max(Comparator.comparing(Backup::id));
            if (newest.isPresent()) {
                suggestAcceptance(scope, newest.get());
            }
            if (change.dryRun) {
                failLikeTheRealRun(service);
            }
            return ExitCode.DONE;
        }
    }

    /// Fails a dry run after its output if the real run would be refused. The plan comes first,
    /// because it shows what a confirmation would delete.
    private static void failLikeTheRealRun(PruneService service) throws IOException {
        try {
            service.requireAllowed();
        } catch (OperatorException refused) {
            throw new AfterOutputException(refused);
        }
    }

    private void confirm(PruneService.Plan plan, String cluster) throws IOException {
        if (plan.keepsLessThanSpec()) {
            terminal()
                    .confirmByName(
                            change,
                            confirm,
                            cluster,
                            "This prune (%s) keeps less than the spec of %s (%s)."
                                    .formatted(
                                            plan.policy().text(),
                                            cluster,
                                            plan.configured().text()));
            return;
        }
        var details = plan.details();
        var backups = details.backups();
        if (backups.removesMoreThanHalf()) {
            terminal()
                    .confirmByName(
                            change,
                            confirm,
                            cluster,
                            "This permanently removes more than half of the backups (%d of %d)."
                                    .formatted(
                                            backups.removed().size(), backups.verdicts().size()));
            return;
        }
        if (confirm != null) {
            terminal().confirmByName(change, confirm, cluster, "");
            return;
        }
        terminal()
                .confirm(
                        change,
                        "Permanently remove %s, %s and %s"
                                .formatted(
                                        Text.count(backups.removed().size(), "backup"),
                                        Text.count(details.log().removed().size(), "segment"),
                                        Text.count(details.orphans().size(), "incomplete upload")));
    }

    private void printPlan(PruneService.Plan plan) {
        var terminal = terminal();
        var details = plan.details();
        var table =
                new Table("BACKUP", "REVISION", "STORED", "ACTION", "REASON")
                        .fitting(output.format, "REASON");
        for (var verdict : details.backups().verdicts()) {
            var manifest = details.backup(verdict).manifest();
            table.row(
                    manifest.id().toString(),
                    Long.toString(manifest.revision()),
                    Text.size(manifest.stored().bytes()),
                    verdict.kept() ? "keep" : "remove",
                    verdict.reason());
        }
        (table.isEmpty() ? List.of("No backups found.") : table.lines()).forEach(terminal::note);
        boolean several =
                Stream.concat(
                                        details.backups().verdicts().stream()
                                                .map(verdict -> details.backup(verdict).lineage()),
                                        details.log().lineages().stream()
                                                .map(archive -> archive.lineage()))
                                .distinct()
                                .count()
                        > 1;
        for (var lineage : details.log().lineages()) {
            terminal.note(
                    "Archive%s: keep %s, remove %d (%s): %s"
                            .formatted(
                                    several ? " of lineage " + lineage.lineage() : "",
                                    Text.count(lineage.kept(), "segment"),
                                    lineage.removed().size(),
                                    Text.size(lineage.removedBytes()),
                                    lineage.reason()));
        }
        for (var orphan : details.orphans()) {
            terminal.note(
                    "Remove incomplete upload %s (%s, no manifest since %s)"
                            .formatted(
                                    orphan.data(),
                                    Text.size(orphan.bytes()),
                                    Text.time(orphan.modified())));
        }
        for (var lost : plan.lost()) {
            terminal.warning(
                    "%s would be lost from the spec's recovery window"
                            .formatted(lost.text(several)));
        }
    }

    private void printResult(PruneService.Plan plan, PruneService.Result result) {
        var total = Text.count(result.kept().size() + result.removed().size(), "backup");
        if (result.dryRun()) {
            printPlan(plan);
            var segments = Text.count(plan.details().log().removed().size(), "segment");
            terminal()
                    .data(
                            "Would remove %d of %s and %s: %s stored now, %s afterward. Nothing was changed."
                                    .formatted(
                                            result.removed().size(),
                                            total,
                                            segments,
                                            Text.size(result.storedBytesBefore()),
                                            Text.size(result.storedBytesAfter())));
        } else {
            var done = result.done();
            terminal()
                    .data(
                            "Removed %d of %s and %s, freed %s"
                                    .formatted(
                                            done.backups().size(),
                                            total,
                                            Text.count(done.segments(), "segment"),
                                            Text.size(done.bytes())));
        }
    }
}
