package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.ArchiveService;
import dev.quorate.app.backup.Revisions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import picocli.CommandLine.Command;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/// Shows how far the archive is behind the cluster.
@Command(
        name = "status",
        description = {
            "Show how far the archive is behind the cluster",
            "Reads the backup store and works without the daemon. Exits with code 3 if nothing is"
                + " archived, the archive has gaps or suspicious objects, or the cluster was rolled"
                + " back."
        },
        footer = {
            "  quorate backup archive status -c prod",
            "  quorate backup archive status -c prod --store s3://etcd-backups -o json"
        })
public final class ArchiveStatusCommand extends RepositoryCommand {
    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!output.format.document() && store.address(spec.commandLine()).isEmpty()) {
            localRecords(option.name)
                    .ifPresent(local ->
                            field(
                                    "Local",
                                    local.restorable()
                                            + local.archiveProblem()
                                                    .map(why -> "; " + Text.printable(why))
                                                    .orElse("")));
        }
        try (var scope = openForReading()) {
            var status = services().archive(scope).status();
            terminal().print(status, output.format, this::print);
            return status.healthy() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void print(ArchiveService.Status status) {
        var source =
                status.archivedAt()
                        .map(at -> ", received " + ago(at))
                        .orElse(" (snapshot only; no later change is archived yet)");
        field(
                "Archived",
                status.archivedRevision()
                        .map(revision -> "revision " + revision + source)
                        .orElse("nothing"));
        field(
                "Cluster",
                status.clusterRevision()
                        .map(revision -> "revision " + revision)
                        .orElse("revision unknown (no response)"));
        status.behindRevisions().ifPresent(count -> field("Lag", Text.count(count, "revision")));
        if (status.rolledBack()) {
            field(
                    "Warning",
                    "the cluster was rolled back to before the archived revision; the daemon will"
                            + " archive its new history");
        }
        field(
                "Spool",
                "%s (%s) waiting for upload"
                        .formatted(
                                Text.count(status.spool().segments(), "segment"),
                                Text.size(status.spool().bytes())));
        status.daemon().ifPresent(this::print);
        if (output.format == Format.WIDE) {
            status.lineage().ifPresent(lineage -> field("Lineage", lineage));
        }
        for (var gap : status.gaps()) {
            if (!gap.intended()) {
                field(
                        "Gap",
                        Revisions.text(gap.firstRevision(), gap.lastRevision())
                                + ": "
                                + Text.printable(gap.reason()));
            }
        }
        status.unusable().forEach(object -> terminal().warning(object.warning()));
    }

    private void print(ArchiveService.Archiver archiver) {
        var state =
                archiver.running()
                        ? archiver.state()
                                + archiver.currentAsOf()
                                        .map(at -> ", current as of " + ago(at))
                                        .orElse("")
                        : "not running (last state %s: %s)"
                                .formatted(ago(archiver.reportedAt()), archiver.state());
        field("Archiver", state + archiver.problem().map("; "::concat).orElse(""));
        if (archiver.running() && archiver.usersChanged()) {
            field("Auth", "users or roles changed; the next snapshot will include the change");
        }
    }

    private String ago(Instant time) {
        return Text.ago(Duration.between(time, services().clock().instant()));
    }

    private void field(String name, String value) {
        terminal().data(BackupView.field(name, value));
    }
}
