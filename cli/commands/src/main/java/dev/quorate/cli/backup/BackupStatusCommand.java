package dev.quorate.cli.backup;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.ArchiveService;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.WindowInfo;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Shows the state of the archive and the recovery window.
@Command(
        name = "status",
        description = {
            "Show what can be restored, and how far the archive is behind",
            "Reads the backup store and works without the daemon. The table is the recovery window."
                + " A range starts at the oldest uncompacted revision of its first snapshot."
                + " CONFIRMED is the revision up to which snapshots have confirmed the archive.",
            "Exits with code 3 if nothing can be restored, the cluster was rolled back, or there is"
                + " a suspicious object, a mismatch, an undecided fork or a gap that retention did"
                + " not cause. A gap or a mismatch counts until it is accepted or leaves the"
                + " retention."
        },
        footer = {
            "  quorate backup status -c prod",
            "  quorate backup status -c prod --store s3://etcd-backups"
        })
public final class BackupStatusCommand extends RepositoryCommand {
    private record Result(@JsonUnwrapped WindowInfo window, ArchiveService.Status archive) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        // The store may take long to respond, or not respond at all.
        if (!output.format.document() && store.address(spec.commandLine()).isEmpty()) {
            localRecords(option.name).ifPresent(this::printLocal);
        }
        try (var scope = openForReading()) {
            BackupService.Restorable restorable = services().backups(scope).restorable(terminal());
            WindowInfo window = restorable.window();
            var result = new Result(window, services().archive(scope).status());
            terminal().print(result, output.format, this::print);
            window.unusable().forEach(object -> terminal().warning(object.warning()));
            warnOf(window.unread());
            if (window.branches().stream().anyMatch(branch -> branch.state().equals("undecided"))) {
                terminal()
                        .warning(
                                "the backups have forked: several writers have stored data for this"
                                        + " cluster");
                scope.cluster().ifPresent(cluster -> suggestChoice(window, cluster.name()));
            }
            if (restorable.suspect().isPresent()) {
                warnOfSuspect(scope, restorable.suspect().get());
            }
            Remedy next = nextSteps(scope, restorable, result.archive());
            next.ifAny().ifPresent(this::suggest);
            boolean lost = restorable.suspect().filter(Backup::lostHistory).isPresent();
            return next.isEmpty() && !lost ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void warnOfSuspect(BackupScope scope, Backup backup) throws IOException {
        String warning =
                "backup %s is suspect: %s"
                        .formatted(
                                backup.id(),
                                Text.printable(backup.suspicions().getFirst().message()));
        if (!backup.lostHistory()) {
            warning +=
                    "; --latest refuses if it needs this backup, but --to-revision and --to-time"
                            + " can use it";
        }
        terminal().warning(warning);
        suggestAcceptance(scope, backup);
    }

    /// Returns a step for each problem. The exit code follows from the steps, so it always has one.
    private static Remedy nextSteps(
            BackupScope scope, BackupService.Restorable restorable, ArchiveService.Status archive)
            throws IOException {
        String cluster = scope.name();
        Remedy steps = Remedy.NONE;
        WindowInfo window = restorable.window();
        if (!window.healthy()) {
            boolean onlyForked = !window.branches().isEmpty() && window.unusable().isEmpty();
            if (onlyForked && scope.clusterExists()) {
                steps = Subcommand.CLUSTER_STATUS.on(cluster).comment("explains the branches");
            } else {
                steps = Subcommand.BACKUP_VERIFY.on(cluster).comment("lists the problems");
            }
        }
        if (window.items().isEmpty() || archive.rolledBack()) {
            if (scope.clusterExists()) {
                steps =
                        steps.then(
                                Subcommand.BACKUP_NOW
                                        .on(cluster)
                                        .comment("stores the cluster's current data"));
            } else {
                steps =
                        steps.then(
                                Subcommand.BACKUP_LIST
                                        .on(cluster)
                                        .comment("shows why no backup is usable"));
            }
        }
        if (!restorable.openGaps().isEmpty()) {
            String where = scope.isConfiguredStore() ? "" : "on the cluster's manager; ";
            steps =
                    steps.then(
                            Subcommand.BACKUP_ACCEPT_LOSS
                                    .on(cluster)
                                    .comment(where + "stops reporting the lost revisions"));
        }
        return steps;
    }

    private void printLocal(BackupStatus local) {
        String problem =
                local.archiveProblem().map(why -> "; " + Text.printable(why.text())).orElse("");
        terminal().data(BackupView.field("Local", local.restorable() + problem));
    }

    private void print(Result result) {
        new ArchiveView(terminal(), output.format, services().clock().instant())
                .print(result.archive());
        result.window().lastDrill().ifPresent(this::printDrill);
        terminal().data("");
        printWindow(result.window());
    }

    private void printDrill(LatestDrill.Report drill) {
        String outcome =
                drill.problem()
                        .map(why -> "FAILED: " + Text.printable(why.text()))
                        .orElse("passed in " + Text.duration(drill.seconds()));
        terminal().data(BackupView.field("Drill", Text.time(drill.at()) + ", " + outcome));
    }

    private void printWindow(WindowInfo window) {

        var several =
                window.items().stream().map(item -> item.revisions().lineage()).distinct().count()
                        > 1;
        boolean withLineage =
                several || !window.branches().isEmpty() || output.format == Format.WIDE;
        var headings =
                new ArrayList<>(
                        List.of("FIRST REV", "LAST REV", "CONFIRMED", "UNTIL", "SNAPSHOTS"));
        if (withLineage) {
            headings.add("LINEAGE");
        }
        var table = new Table(headings.toArray(String[]::new));
        Optional<WindowInfo.Item> latest =
                window.items().stream()
                        .filter(range ->
                                several
                                        && window.latest()
                                                .equals(Optional.of(range.revisions().lineage())))
                        .max(Comparator.comparingLong(range -> range.revisions().last()));
        for (var range : window.items()) {
            LineageId lineage = range.revisions().lineage();
            var cells =
                    new ArrayList<>(
                            List.of(
                                    Long.toString(range.revisions().first()),
                                    Long.toString(range.revisions().last()),
                                    Long.toString(range.confirmedRevision()),
                                    Text.time(range.until()),
                                    Integer.toString(range.snapshotCount())));
            if (withLineage) {
                cells.add(lineage + (latest.equals(Optional.of(range)) ? " (latest)" : ""));
            }
            table.row(cells.toArray(String[]::new));
        }
        terminal().data(table, "No restorable revisions found.");
        if (!window.branches().isEmpty()) {
            printBranches(window);
        }
        window.mismatches().forEach(mismatch -> terminal().warning(mismatch.text()));
        for (var gap : window.gaps()) {
            if (!gap.intended()) {
                var reason =
                        gap.reasons().isEmpty()
                                ? "segments are missing from the store"
                                : String.join("; ", gap.reasons());
                terminal().warning("gap at %s: %s".formatted(gap.revisions().text(), reason));
            }
        }
    }

    private void printBranches(WindowInfo window) {
        var table = new Table("BRANCH", "STATE", "LAST REV", "UNTIL", "WRITER");
        for (var branch : window.branches()) {
            table.row(
                    branch.id(),
                    branch.state(),
                    Long.toString(branch.lastRevision()),
                    Text.time(branch.until()),
                    branch.writer() + (branch.own() ? ", this manager" : ""));
        }
        terminal().data("");
        terminal().data(table, "");
        for (var branch : window.branches()) {
            if (branch.unconfirmed()) {
                String writer = branch.writtenHere() ? "this manager" : "its writer";
                terminal()
                        .warning(
                                "branch %s has no past: %s could not confirm that its cluster continues another branch"
                                        .formatted(branch.id(), writer));
            }
            if (branch.writtenHere() && List.of("minority", "abandoned").contains(branch.state())) {
                terminal()
                        .warning(
                                "this manager writes to the %s branch, which restores do not use"
                                        .formatted(branch.state()));
            }
        }
    }

    private void suggestChoice(WindowInfo window, String cluster) {
        var undecided =
                window.branches().stream()
                        .filter(branch -> branch.state().equals("undecided"))
                        .toList();
        var own = undecided.stream().filter(WindowInfo.BranchInfo::writtenHere).toList();
        for (var branch : own.isEmpty() ? undecided : own) {
            suggest(
                    Subcommand.BACKUP_CHOOSE_BRANCH
                            .on(cluster)
                            .with(branch.id())
                            .comment("only if this branch is the real cluster's"));
        }
    }
}
