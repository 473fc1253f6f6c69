package dev.quorate.cli.cluster;

import dev.quorate.Text;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.DaemonDecision;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.SecondaryReport;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Interruption;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.cli.cluster.StatusScreen.Rank;
import dev.quorate.cli.command.Environment;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.restore.drill.RestoreReadiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/// Formats the summary that `cluster status` prints above the member table.
///
/// @param wide whether to show every line in full, with the cluster ID and the certificate expiry
/// @param color whether to color the verdict with ANSI escape codes
record StatusView(ClusterStatus status, boolean wide, boolean color) {

    /// Returns whether output may be colored. See https://no-color.org.
    static boolean useColor(Environment environment) {
        var variables = environment.variables();
        return environment.terminal()
                && variables.getOrDefault("NO_COLOR", "").isEmpty()
                && !"dumb".equals(variables.get("TERM"));
    }

    /// @param height the rows that the summary may use during an outage
    List<String> lines(int height) {
        var screen = new StatusScreen();
        String id = wide && !status.clusterId().isEmpty() ? ", ID " + status.clusterId() : "";
        screen.add(
                Rank.ESSENTIAL,
                "Cluster",
                "%s (etcd %s, %s%s)"
                        .formatted(status.name(), status.etcdVersion(), status.mode(), id));
        addVerdict(screen);
        screen.add(Rank.ESSENTIAL, "Quorum", quorum());
        screen.add(Rank.NOTE, "Database", database());
        if (wide || status.performance().isPresent()) {
            screen.add(
                    Rank.BACKGROUND,
                    "Latency",
                    status.performance()
                            .map(Performance::summary)
                            .orElse("unknown: no daemon has measured it in the last 5 minutes"));
        }
        addProtection(screen);
        addAutomation(screen);
        addWarnings(screen);
        if (status.health() == Health.HEALTHY) {
            screen.removeUnknown();
        }
        List<String> lines =
                wide || status.health() == Health.HEALTHY
                        ? screen.complete()
                        : screen.fitted(height);
        if (!color) {
            return lines;
        }
        // Added after wrapping, because escape codes take no space on the screen.
        return lines.stream()
                .map(line ->
                        line.replaceFirst(
                                "^(Status +)([A-Z]+)",
                                "$1\033[1;%dm$2\033[0m".formatted(ansiColor())))
                .toList();
    }

    private void addVerdict(StatusScreen screen) {
        List<Incident> incidents =
                status.incidents().stream()
                        .filter(incident -> incident.first().affectsHealth())
                        .toList();
        if (incidents.isEmpty()) {
            screen.add(Rank.ESSENTIAL, "Status", status.health().name());
            return;
        }
        Incident worst = incidents.getFirst();
        List<String> risk =
                worst.conditions().stream()
                        .filter(each -> each.reason() == Reason.NO_FAILURE_TOLERANCE)
                        .map(Condition::message)
                        .filter(worst.effects()::contains)
                        .toList();
        screen.add(
                Rank.ESSENTIAL,
                "Status",
                status.health()
                        + ": "
                        + worst.causes().getFirst()
                        + (risk.isEmpty() ? "" : "; " + risk.getFirst()));
        Reason verdict = worst.faults().getFirst().reason();
        String label =
                verdict == Reason.QUORUM_LOST || verdict == Reason.UNREACHABLE ? "Cause" : "Also";
        worst.causes().stream().skip(1).forEach(cause -> screen.addBrief(Rank.CAUSE, label, cause));
        incidents.stream()
                .skip(1)
                .forEach(incident ->
                        incident.causes()
                                .forEach(cause ->
                                        addBriefly(screen, Rank.CAUSE, "Also", incident, cause)));

        var impact = new ArrayList<String>();
        incidents.forEach(incident -> incident.impact().ifPresent(impact::add));
        incidents.forEach(incident -> impact.addAll(incident.effects()));
        impact.removeAll(risk);
        if (!impact.isEmpty()) {
            screen.add(Rank.ESSENTIAL, "Impact", String.join("; ", impact));
        }
    }

    private void addProtection(StatusScreen screen) {
        BackupStatus recovery = status.protection();
        screen.add(Rank.NOTE, "Backups", backups(status.backup(), recovery));
        Optional<String> unit = StoreAddressParser.unitOf(status.backup().store());
        if (unit.isPresent()) {
            String label =
                    unit.get().substring(0, 1).toUpperCase(Locale.ROOT) + unit.get().substring(1);
            screen.add(Rank.BACKGROUND, label, status.backup().protection());
        }
        recovery.secondary()
                .ifPresent(copy ->
                        screen.add(
                                Rank.NOTE,
                                "Secondary",
                                "%s/%s; %s"
                                        .formatted(
                                                copy.store(),
                                                status.name(),
                                                copy.currentAsOf().isPresent()
                                                        ? Text.age(copy.lagSeconds()) + " behind"
                                                        : "no complete copy recorded")));
        boolean hasCopy = recovery.secondary().flatMap(SecondaryReport::currentAsOf).isPresent();
        String proviso = "";
        if (status.has(Reason.STORE_UNREACHABLE)) {
            proviso =
                    hasCopy
                            ? "see the secondary store; if the primary returns: "
                            : "only if the backup store returns: ";
        } else if (status.has(Reason.BACKUPS_MISSING) && recovery.window().latest().isPresent()) {
            proviso = "uncertain, because backups are missing: ";
        }
        screen.add(Rank.CONTEXT, "Recovery", proviso + recovery(recovery));
        boolean restoresInPlace =
                recovery.readiness()
                        .map(RestoreReadiness::configured)
                        .orElse(status.spec().can(Capability.REPLACE_DATA));
        if (restoresInPlace || wide) {
            screen.add(
                    recovery.readiness().isEmpty() ? Rank.BACKGROUND : Rank.NOTE,
                    "Preflight",
                    readiness(recovery));
        }
        archiving(recovery).ifPresent(text -> screen.add(Rank.NOTE, "Archiving", text));
        if (wide) {
            screen.add(
                    Rank.BACKGROUND,
                    "Certs",
                    "earliest expiry "
                            + status.certs().earliestExpiry().map(Text::time).orElse("unknown"));
        }
    }

    private void addAutomation(StatusScreen screen) {
        status.operation()
                .ifPresent(operation ->
                        screen.add(
                                Rank.ESSENTIAL,
                                "Operation",
                                "%s, started by %s at %s"
                                        .formatted(
                                                operation.command(),
                                                operation.user(),
                                                Text.time(operation.since()))));
        status.automation()
                .daemonPid()
                .ifPresent(pid ->
                        screen.add(
                                Rank.CONTEXT,
                                "Daemon",
                                "running (pid %d)%s".formatted(pid, decisions())));
    }

    private void addWarnings(StatusScreen screen) {
        for (Incident incident : status.incidents()) {
            if (!incident.first().affectsHealth()) {
                addBriefly(
                        screen,
                        Rank.CONTEXT,
                        incident.first().needsAttention() ? "Warning" : "Note",
                        incident,
                        incident.summary());
            }
        }
    }

    /// Adds a line that an outage may shorten or leave out, unless it explains the next steps for a
    /// pod.
    private static void addBriefly(
            StatusScreen screen, Rank rank, String label, Incident incident, String text) {
        switch (incident.root()) {
            case POD_BLOCKED, REPAIR_REFUSED, POD_UNINSPECTED, MEMBER_AHEAD ->
                    screen.add(Rank.ESSENTIAL, label, text);
            default -> screen.addBrief(rank, label, text);
        }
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
                        + (recovery.newest().isEmpty() && recovery.window().latest().isEmpty()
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
            return "restore in place: not checked yet; the next drill checks it";
        }
        RestoreReadiness last = recovery.readiness().get();
        return "restore in place: %s (checked %s)%s"
                .formatted(last.verdict(), recovery.ago(last.at()), last.details());
    }

    private static String window(BackupStatus recovery) {
        if (recovery.window().latest().isEmpty() || snapshotIsAfterWindow(recovery)) {
            return recovery.newest()
                    .map(backup -> "snapshot at revision " + backup.revision())
                    .orElse("no known restore point");
        }
        RecoveryWindow window = recovery.window();
        int gaps = window.gaps().size();
        // Only the archive records when a revision was written.
        return "any %s from %s to %s%s%s%s"
                .formatted(
                        recovery.archiver().isPresent() ? "point" : "revision",
                        Text.time(window.start().orElseThrow()),
                        recovery.ago(recovery.windowEnd().orElseThrow()),
                        except(window.interruptions()),
                        window.endOfEarlierLineages()
                                .map(end -> ", and earlier points until " + Text.time(end))
                                .orElse(""),
                        gaps == 0 ? "" : ", " + Text.count(gaps, "gap") + " in the archive");
    }

    /// Returns whether the newest snapshot is later than the recovery window, and there is no
    /// archiver. The window is that of the last listing. Without an archive, nothing links a later
    /// snapshot to it.
    private static boolean snapshotIsAfterWindow(BackupStatus recovery) {
        long last = recovery.window().latest().orElseThrow().last();
        return recovery.archiver().isEmpty()
                && recovery.newest().filter(backup -> backup.revision() > last).isPresent();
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
                .map(decision -> "; " + describe(decision))
                .collect(Collectors.joining());
    }

    private static String describe(DaemonDecision decision) {
        if (decision.message().startsWith(decision.label())) {
            return decision.message();
        }
        return decision.label() + ": " + decision.message();
    }
}
