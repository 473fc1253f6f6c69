package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.Revisions;
import dev.quorate.app.backup.WindowInfo;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;

import java.io.IOException;

/// Shows the recovery window.
@Command(
        name = "window",
        description = {
            "Show the recovery window: the revisions that can be restored",
            "A range starts at the oldest uncompacted revision of its first snapshot. Exits with"
                    + " code 3 if there are gaps that retention did not cause."
        },
        footer = {
            "  quorate backup window -c prod",
            "  quorate backup window -c prod --store s3://etcd-backups"
        })
public final class BackupWindowCommand extends RepositoryCommand {
    @Override
    public Integer call() throws IOException {
        try (var scope = openForReading()) {
            var window = services().backups(scope).window(terminal());
            terminal().print(window, output.format, this::print);
            window.unusable().forEach(object -> terminal().warning(object.warning()));
            return window.healthy() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void print(WindowInfo window) {
        var table = new Table("FIRST REV", "LAST REV", "UNTIL", "SNAPSHOTS", "LINEAGE");
        var several = window.items().stream().map(WindowInfo.Range::lineage).distinct().count() > 1;
        for (var range : window.items()) {
            table.row(
                    Long.toString(range.firstRevision()),
                    Long.toString(range.lastRevision()),
                    Text.time(range.until()),
                    Integer.toString(range.snapshots().size()),
                    range.lineage()
                            + (several && range.lineage().equals(window.items().getLast().lineage())
                                    ? " (latest)"
                                    : ""));
        }
        terminal().data(table, "No restorable revisions found.");
        for (var gap : window.gaps()) {
            if (!gap.intended()) {
                var reason =
                        gap.reasons().isEmpty()
                                ? "segments are missing from the store"
                                : String.join("; ", gap.reasons());
                terminal()
                        .warning(
                                "gap at %s: %s"
                                        .formatted(
                                                Revisions.text(
                                                        gap.firstRevision(), gap.lastRevision()),
                                                reason));
            }
        }
    }
}
