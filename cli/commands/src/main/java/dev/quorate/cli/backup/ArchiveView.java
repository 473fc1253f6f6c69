package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.ArchiveService;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Format;

import java.time.Duration;
import java.time.Instant;

/// Prints how far the archive is behind the cluster.
record ArchiveView(Terminal terminal, Format format, Instant now) {
    void print(ArchiveService.Status status) {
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
        if (format == Format.WIDE) {
            status.lineage().ifPresent(lineage -> field("Lineage", lineage.text()));
        }
        for (var gap : status.gaps()) {
            if (!gap.intended()) {
                field(
                        "Gap",
                        gap.revisions().text()
                                + ": "
                                + Text.printable(gap.reason())
                                + (gap.acceptedAt().isPresent() ? " (accepted)" : ""));
            }
        }
    }

    private void print(ArchiveService.Archiver archiver) {
        var state =
                archiver.running()
                        ? archiver.state().replace('_', ' ')
                                + archiver.currentAsOf()
                                        .map(at -> ", current as of " + ago(at))
                                        .orElse("")
                        : "not running (last state %s: %s)"
                                .formatted(
                                        ago(archiver.reportedAt()),
                                        archiver.state().replace('_', ' '));
        field("Archiver", state + archiver.problem().map(why -> "; " + why).orElse(""));
        if (archiver.running() && archiver.usersChanged()) {
            field("Auth", "users or roles changed; the next snapshot will include the change");
        }
    }

    private String ago(Instant time) {
        return Text.ago(Duration.between(time, now));
    }

    private void field(String name, String value) {
        terminal.data(BackupView.field(name, value));
    }
}
