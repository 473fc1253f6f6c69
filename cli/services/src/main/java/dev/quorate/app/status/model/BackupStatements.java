package dev.quorate.app.status.model;

import dev.quorate.Text;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.app.status.model.Statement.Topic;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Interruption;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.restore.drill.RestoreReadiness;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Composes the [statements][Statement] about a cluster's backups.
///
/// @param conditions all that apply to the cluster
public record BackupStatements(BackupStatus backups, List<Condition> conditions) {

    public Statement snapshots(ClusterStatus.BackupTarget target) {
        Optional<Newest> newest = backups.newest();
        String age = newest.map(last -> backups.ago(last.takenAt())).orElse("none");
        String verified = newest.map(last -> "verified: " + last.level()).orElse("");
        String suspect = backups.suspicion().map("; "::concat).orElse("");
        String text =
                "%s/%s%s; %s%s%s"
                        .formatted(
                                target.store(),
                                backups.spec().name(),
                                target.encrypted() ? ", encrypted" : "",
                                newest.isEmpty()
                                        ? "none recorded"
                                        : "last %s (%s)".formatted(age, verified),
                                nextRun(JobType.SNAPSHOT),
                                suspect);
        return Statement.of(Topic.BACKUPS, text, age, backups.suspicion().orElse(verified))
                .markedIf(newest.isEmpty() || !suspect.isEmpty(), Severity.WARNING);
    }

    Statement secondary() {
        if (backups.secondary().isEmpty()) {
            return Statement.of(Topic.SECONDARY, "");
        }
        SecondaryReport copy = backups.secondary().get();
        String lag = "no complete copy recorded";
        if (copy.currentAsOf().isPresent()) {
            lag = Text.age(copy.lagSeconds()) + " behind";
        }
        return Statement.of(
                Topic.SECONDARY, "%s/%s; %s".formatted(copy.store(), backups.spec().name(), lag));
    }

    /// States what can be restored. A table cell has room only for the most important proviso.
    public Statement window() {
        Statement recorded = recordedWindow();
        Optional<String> proviso = backups.proviso();
        if (proviso.isPresent()) {
            return Statement.of(
                            Topic.WINDOW,
                            proviso.get() + ": " + recorded.text(),
                            "uncertain",
                            proviso.get())
                    .markedIf(true, Severity.WARNING)
                    .markedFor(conditions, Reason.BACKUPS_MISSING);
        }
        if (backups.suspicion().isPresent()) {
            return Statement.of(
                            Topic.WINDOW,
                            recorded.text(),
                            recorded.value(),
                            backups.suspicion().get())
                    .markedIf(true, Severity.WARNING);
        }
        return recorded;
    }

    private Statement recordedWindow() {
        RecoveryWindow window = backups.window();
        if (window.latest().isEmpty() || snapshotIsAfterWindow()) {
            return lastSnapshotOnly();
        }
        Instant start = window.start().orElseThrow();
        Instant end = backups.windowEnd().orElseThrow();
        int gaps = window.gaps().size();
        // Only the archive records when a revision was written.
        String text =
                "any %s from %s to %s%s%s%s"
                        .formatted(
                                backups.archiver().isPresent() ? "point" : "revision",
                                Text.time(start),
                                backups.ago(end),
                                except(window.interruptions()),
                                window.endOfEarlierLineages()
                                        .map(last ->
                                                ", and earlier points until " + Text.time(last))
                                        .orElse(""),
                                gaps == 0
                                        ? ""
                                        : ", " + Text.count(gaps, "gap") + " in the archive");
        String detail = "until " + backups.ago(end);
        if (!window.interruptions().isEmpty()) {
            detail += ", " + Text.count(window.interruptions().size(), "interruption");
        }
        if (gaps > 0) {
            detail += ", " + Text.count(gaps, "gap");
        }
        return Statement.of(Topic.WINDOW, text, Text.age(Duration.between(start, end)), detail)
                .markedIf(gaps > 0, Severity.WARNING);
    }

    private Statement lastSnapshotOnly() {
        if (backups.newest().isEmpty()) {
            return Statement.of(Topic.WINDOW, "no known restore point", "none", "")
                    .markedIf(true, Severity.WARNING);
        }
        String revision = "at revision " + backups.newest().get().revision();
        return Statement.of(Topic.WINDOW, "snapshot " + revision, "snapshot", revision);
    }

    /// Returns whether the newest snapshot is later than the recovery window, and there is no
    /// archiver. The window is that of the last listing. Without an archive, nothing links a later
    /// snapshot to it.
    private boolean snapshotIsAfterWindow() {
        long last = backups.window().latest().orElseThrow().last();
        return backups.archiver().isEmpty()
                && backups.newest().filter(backup -> backup.revision() > last).isPresent();
    }

    private static String except(List<Interruption> interruptions) {
        if (interruptions.isEmpty()) {
            return "";
        }
        Interruption last = interruptions.getLast();
        String period = "from %s to %s".formatted(Text.time(last.from()), Text.time(last.to()));
        if (interruptions.size() == 1) {
            return ", except for a restore or rollback " + period;
        }
        return ", except for %d restores or rollbacks, the last %s"
                .formatted(interruptions.size(), period);
    }

    public Statement rpo() {
        Optional<String> objective =
                backups.spec().objectives().rpo().map(most -> "objective " + Text.age(most));
        String rpo = "no backup";
        String text = "";
        if (backups.newest().isPresent() || backups.window().latest().isPresent()) {
            rpo = Text.age(backups.rpo());
            text = "RPO " + rpo + objective.map(", "::concat).orElse("");
        }
        return Statement.of(Topic.RPO, text, rpo, objective.orElse("no objective"))
                .markedFor(conditions, Reason.RPO_MISSED);
    }

    Statement drill() {
        String next = nextRun(JobType.DRILL);
        if (backups.drill().isEmpty()) {
            String text = backups.spec().drills().isEmpty() ? "" : "no drill yet" + next;
            return Statement.of(Topic.DRILL, text, "never", "");
        }
        LatestDrill last = backups.drill().get();
        String result = "FAILED";
        String detail = backups.ago(last.at());
        if (last.problem().isEmpty()) {
            result = "passed";
            detail += " in " + Text.duration(BackupStatus.duration(last));
        }
        return Statement.of(
                        Topic.DRILL,
                        "last drill %s %s%s".formatted(result, detail, next),
                        result,
                        detail)
                .markedFor(conditions, Reason.DRILL_FAILED)
                .markedFor(conditions, Reason.RTO_MISSED);
    }

    Statement preflight() {
        String result = "not checked yet; the next drill checks it";
        if (backups.readiness().isPresent()) {
            RestoreReadiness last = backups.readiness().get();
            result =
                    "%s (checked %s)%s"
                            .formatted(last.verdict(), backups.ago(last.at()), last.details());
        }
        return Statement.of(Topic.PREFLIGHT, "restore in place: " + result);
    }

    /// Has no text while the archiver keeps up, or while a missing daemon explains its absence.
    public Statement archiving() {
        if (backups.spec().backup().archive().isEmpty()) {
            return Statement.of(Topic.ARCHIVING, "disabled", "disabled", "");
        }
        Optional<String> revision = backups.archivedRevision().map(last -> "revision " + last);
        String detail = revision.map("up to "::concat).orElse("");
        boolean failing = backups.archiveProblem().isPresent();
        if (!failing && backups.archiving()) {
            return Statement.of(Topic.ARCHIVING, "", "running", detail);
        }
        String state = failing ? "FAILING" : "not running";
        String behind =
                backups.archiver()
                        .flatMap(ArchiverHeartbeat::currentAsOf)
                        .map(time ->
                                ", %s behind"
                                        .formatted(Text.age(Duration.between(time, backups.now()))))
                        .orElse("");
        String text = "";
        if (failing || backups.daemonRunning()) {
            text = state + behind + revision.map(last -> " (" + last + ")").orElse("");
        }
        return Statement.of(Topic.ARCHIVING, text, state, detail.isEmpty() ? "" : detail + behind)
                .markedFor(conditions, Reason.ARCHIVE_FAILING)
                .markedFor(conditions, Reason.SPOOL_FULL);
    }

    /// Announces the next run only if a daemon is there to start it.
    private String nextRun(JobType type) {
        if (!backups.daemonRunning()) {
            return "";
        }
        return backups.nextRun(type)
                .map(next -> ", next in " + Text.age(Duration.between(backups.now(), next)))
                .orElse("");
    }
}
