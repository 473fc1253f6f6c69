package dev.quorate.cli.cluster;

import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.Statement.Topic;
import dev.quorate.cli.cluster.StatusScreen.Rank;
import dev.quorate.cli.command.Environment;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.restore.drill.RestoreReadiness;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Lays out the summary that `cluster status` prints above the member table.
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
                "%s (%s%s)".formatted(status.name(), text(Topic.VERSION), id));
        addVerdict(screen);
        add(screen, Rank.ESSENTIAL, "Quorum", Topic.QUORUM);
        add(screen, Rank.NOTE, "Database", Topic.DATABASE);
        if (wide || status.performance().isPresent()) {
            add(screen, Rank.BACKGROUND, "Latency", Topic.LATENCY);
        }
        addProtection(screen);
        add(screen, Rank.ESSENTIAL, "Operation", Topic.OPERATION);
        add(screen, Rank.CONTEXT, "Daemon", Topic.DAEMON);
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
        add(screen, Rank.NOTE, "Backups", Topic.BACKUPS);
        StoreAddressParser.unitOf(status.backup().store())
                .map(unit -> unit.substring(0, 1).toUpperCase(Locale.ROOT) + unit.substring(1))
                .ifPresent(label -> add(screen, Rank.BACKGROUND, label, Topic.STORE));
        add(screen, Rank.NOTE, "Secondary", Topic.SECONDARY);
        screen.add(Rank.CONTEXT, "Recovery", recovery());
        Optional<RestoreReadiness> readiness = status.protection().readiness();
        boolean restoresInPlace =
                readiness
                        .map(RestoreReadiness::configured)
                        .orElse(status.spec().can(Capability.REPLACE_DATA));
        if (restoresInPlace || wide) {
            add(
                    screen,
                    readiness.isEmpty() ? Rank.BACKGROUND : Rank.NOTE,
                    "Preflight",
                    Topic.PREFLIGHT);
        }
        add(screen, Rank.NOTE, "Archiving", Topic.ARCHIVING);
        if (wide) {
            add(screen, Rank.BACKGROUND, "Certs", Topic.CERTIFICATES);
        }
    }

    private String recovery() {
        String line = text(Topic.WINDOW);
        if (!text(Topic.RPO).isEmpty()) {
            line += " (" + text(Topic.RPO) + ")";
        }
        if (!text(Topic.DRILL).isEmpty()) {
            line += "; " + text(Topic.DRILL);
        }
        return line;
    }

    private void add(StatusScreen screen, Rank rank, String label, Topic topic) {
        String text = text(topic);
        if (!text.isEmpty()) {
            screen.add(rank, label, text);
        }
    }

    private String text(Topic topic) {
        return status.statement(topic).text();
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
}
