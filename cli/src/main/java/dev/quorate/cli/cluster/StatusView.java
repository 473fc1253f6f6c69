package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.DaemonDecision;
import dev.quorate.app.status.model.Incident;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.cli.command.Environment;
import dev.quorate.restore.drill.RestoreReadiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Formats the summary that `cluster status` prints above the member table.
///
/// @param wide whether to add the cluster ID and the certificate expiry
/// @param color whether to color the verdict with ANSI escape codes
record StatusView(ClusterStatus status, boolean wide, boolean color) {
    private static final int LABEL_WIDTH = 11;

    /// Returns whether output may be colored. See https://no-color.org.
    static boolean useColor(Environment environment) {
        var variables = environment.variables();
        return environment.terminal()
                && variables.getOrDefault("NO_COLOR", "").isEmpty()
                && !"dumb".equals(variables.get("TERM"));
    }

    List<String> lines() {
        var recovery = status.protection();
        var lines = new ArrayList<String>();
        add(
                lines,
                "Cluster",
                "%s (etcd %s, %s%s)"
                        .formatted(
                                status.name(),
                                status.etcdVersion(),
                                status.mode(),
                                wide && !status.clusterId().isEmpty()
                                        ? ", ID " + status.clusterId()
                                        : ""));
        add(lines, "Status", verdict());
        if (color) {
            // Added after wrapping, because escape codes take no space on the screen.
            lines.set(
                    1,
                    lines.get(1)
                            .replaceFirst(
                                    status.health().name(),
                                    "\033[1;%dm$0\033[0m".formatted(ansiColor())));
        }
        status.incidents().stream()
                .flatMap(each -> each.impact().stream())
                .forEach(text -> add(lines, "Impact", text));
        add(lines, "Quorum", quorum());
        add(lines, "Database", database());
        add(lines, "Backups", backups(status.backup(), recovery));
        if (status.backup().store().startsWith("s3:")) {
            add(lines, "Bucket", status.backup().protection());
        }
        recovery.secondary()
                .ifPresent(copy ->
                        add(
                                lines,
                                "Secondary",
                                "%s/%s; %s"
                                        .formatted(
                                                copy.store(),
                                                status.name(),
                                                copy.currentAsOf().isPresent()
                                                        ? Text.age(copy.lagSeconds()) + " behind"
                                                        : "no complete copy yet")));
        add(lines, "Recovery", recovery(recovery));
        add(lines, "Preflight", readiness(recovery));
        archiving(recovery).ifPresent(text -> add(lines, "Archiving", text));
        if (wide) {
            add(
                    lines,
                    "Certs",
                    "earliest expiry " + status.certs().earliestExpiry().orElse("unknown"));
        }
        status.operation()
                .ifPresent(operation ->
                        add(
                                lines,
                                "Operation",
                                "%s, started by %s at %s"
                                        .formatted(
                                                operation.command(),
                                                operation.user(),
                                                Text.time(operation.since()))));
        status.automation()
                .daemonPid()
                .ifPresent(pid ->
                        add(lines, "Daemon", "running (pid %d)%s".formatted(pid, decisions())));
        for (var incident : status.incidents()) {
            if (!incident.first().affectsHealth()) {
                add(
                        lines,
                        incident.first().needsAttention() ? "Warning" : "Note",
                        incident.summary());
            }
        }
        return lines;
    }

    private static void add(List<String> lines, String label, String text) {
        lines.addAll(
                Text.wrapped(
                        label + " ".repeat(LABEL_WIDTH - label.length()) + Text.printable(text),
                        " ".repeat(LABEL_WIDTH)));
    }

    private String verdict() {
        var causes =
                status.incidents().stream()
                        .filter(incident -> incident.first().affectsHealth())
                        .map(Incident::summary)
                        .toList();
        return status.health() + (causes.isEmpty() ? "" : ": " + String.join("; ", causes));
    }

    private int ansiColor() {
        return switch (status.health()) {
            case HEALTHY -> 32;
            case DEGRADED -> 33;
            case CRITICAL, UNKNOWN -> 31;
        };
    }

    private String quorum() {
        if (status.clusterId().isEmpty()) {
            return "unknown";
        }
        var quorum = status.quorum();
        var leader =
                status.members().stream()
                        .filter(member -> status.leader().filter(member.id()::equals).isPresent())
                        .findFirst()
                        .map(member -> "leader " + member.label())
                        .orElse("no leader");
        return "%s healthy, %d required, %s%s"
                .formatted(
                        status.healthyVoters(),
                        quorum.required(),
                        leader,
                        status.confirmed() ? "" : " (the member list may be stale)");
    }

    private String database() {
        var quota = status.quotaBytes();
        var revision = status.revision().map(Object::toString).orElse("unknown");
        return status.databaseSize()
                .map(size ->
                        quota.isEmpty()
                                ? "%s, revision %s".formatted(Text.size(size), revision)
                                : "%s of %s (%d%%), revision %s"
                                        .formatted(
                                                Text.size(size),
                                                Text.size(quota.get()),
                                                size * 100 / quota.get(),
                                                revision))
                .orElse("unknown");
    }

    static String backups(ClusterStatus.BackupTarget target, BackupStatus recovery) {
        var last =
                recovery.newest()
                        .map(backup ->
                                "last %s (verified: %s)"
                                        .formatted(recovery.ago(backup.takenAt()), backup.level()))
                        .orElse("none recorded");
        return "%s/%s%s; %s%s"
                .formatted(
                        target.store(),
                        recovery.spec().name(),
                        target.encrypted() ? ", encrypted" : "",
                        last,
                        nextRun(recovery, JobType.SNAPSHOT));
    }

    static String recovery(BackupStatus recovery) {
        var objective =
                recovery.spec()
                        .objectives()
                        .rpo()
                        .map(rpo -> ", objective " + Text.age(rpo))
                        .orElse("");
        var text =
                window(recovery)
                        + (recovery.newest().isEmpty() && recovery.window().isEmpty()
                                ? ""
                                : " (RPO %s%s)".formatted(Text.age(recovery.rpo()), objective));
        if (recovery.drill().isEmpty() && recovery.spec().drills().isEmpty()) {
            return text;
        }
        var drill =
                recovery.drill()
                        .map(last ->
                                last.problem().isPresent()
                                        ? "last drill FAILED " + recovery.ago(last.at())
                                        : "last drill passed %s in %s"
                                                .formatted(
                                                        recovery.ago(last.at()),
                                                        Text.duration(
                                                                Duration.ofMillis(
                                                                        last.tookMillis()))))
                        .orElse("no drill yet");
        return text + "; " + drill + nextRun(recovery, JobType.DRILL);
    }

    private static String readiness(BackupStatus recovery) {
        if (recovery.readiness().isEmpty()) {
            return "restore in place: not checked yet; a drill checks it";
        }
        RestoreReadiness last = recovery.readiness().get();
        return "restore in place: %s (checked %s)%s"
                .formatted(last.verdict(), recovery.ago(last.at()), last.details());
    }

    private static String window(BackupStatus recovery) {
        if (recovery.window().isEmpty()) {
            return recovery.newest()
                    .map(backup -> "snapshot at revision " + backup.revision())
                    .orElse("no known restore point");
        }
        var window = recovery.window().get();
        // Revisions that retention removed are not gaps.
        var gaps = window.gaps().stream().filter(gap -> !gap.intended()).count();
        // Only the archive records when a revision was written.
        return "any %s from %s to %s%s"
                .formatted(
                        recovery.archiver().isPresent() ? "point" : "revision",
                        Text.time(window.start()),
                        recovery.ago(recovery.windowEnd().orElseThrow()),
                        gaps == 0 ? "" : ", " + Text.count(gaps, "gap") + " in the archive");
    }

    /// Announces the next run only if a daemon is there to start it.
    private static String nextRun(BackupStatus recovery, JobType type) {
        if (!recovery.daemonRunning()) {
            return "";
        }
        return recovery.nextRun(type)
                .map(next -> ", next in " + Text.age(Duration.between(recovery.now(), next)))
                .orElse("");
    }

    /// Describes the archiver, unless it is keeping up or another line already explains its
    /// absence.
    static Optional<String> archiving(BackupStatus recovery) {
        if (recovery.spec().backup().archive().isEmpty()) {
            return Optional.of("disabled");
        }
        var failing = recovery.archiveProblem().isPresent();
        if (!failing && (recovery.archiving() || !recovery.daemonRunning())) {
            return Optional.empty();
        }
        return Optional.of(
                (failing ? "FAILING" : "not running")
                        + recovery.archiver()
                                .flatMap(ArchiverHeartbeat::currentAsOf)
                                .map(time ->
                                        ", %s behind"
                                                .formatted(
                                                        Text.age(
                                                                Duration.between(
                                                                        time, recovery.now()))))
                                .orElse("")
                        + recovery.archivedRevision()
                                .map(revision -> " (revision " + revision + ")")
                                .orElse(""));
    }

    /// Lists the daemon's current actions, waits and refusals. Incidents have their own lines.
    private String decisions() {
        return status.automation().decision().stream()
                .flatMap(DaemonDecision::all)
                .filter(decision -> !decision.healthy())
                .filter(decision -> !status.explains(decision))
                .map(decision -> "; %s: %s".formatted(decision.label(), decision.message()))
                .collect(Collectors.joining());
    }
}
