package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.release.Machine;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// A condition in Alertmanager's data model.
///
/// @param labels the labels that identify the alert
/// @param endsAt empty while the alert is firing
public record Alert(
        Map<String, String> labels,
        Map<String, String> annotations,
        Instant startsAt,
        Optional<Instant> endsAt) {
    /// The label that all alerts of one incident share, besides the cluster.
    static final String INCIDENT = "incident";

    /// The annotation with the repair that the daemon has announced.
    static final String ACTION = "action";

    static final String RUNBOOK = "runbook_url";

    /// A message that a receiver rejects as too large would block all later ones.
    private static final int SUMMARY_MAX = 1000;

    /// Drops a link to a file, which a receiver cannot open. Version 0.1.0 has stored such links in
    /// outboxes, and `runbookUrl` may still have one.
    public Alert {
        if (annotations.getOrDefault(RUNBOOK, "").startsWith("file:")) {
            annotations = new TreeMap<>(annotations);
            annotations.remove(RUNBOOK);
        }
    }

    /// @param name the value of [#INCIDENT]
    static Alert of(ClusterCheck check, String name, Condition condition, Incident incident) {
        String cluster = check.cluster();
        Instant now = check.now();
        var labels = new TreeMap<>(check.config().labels());
        if (!name.isEmpty()) {
            labels.put(INCIDENT, name);
        }
        labels.put("alertname", "Quorate" + condition.reason().text());
        labels.put("cluster", cluster);
        labels.put("condition", condition.reason().text());
        labels.put("type", condition.type().text());
        labels.put("severity", condition.severity().text());
        if (!condition.subject().isEmpty()) {
            labels.put("subject", condition.subject());
        }
        var annotations = text(check, condition, incident);
        check.config()
                .runbookUrl()
                .ifPresent(page -> annotations.put(RUNBOOK, page.of(condition.reason())));
        var since = condition.since().filter(now::isAfter).orElse(now);
        return new Alert(labels, annotations, since, Optional.empty());
    }

    /// Returns the annotations that say what has happened, and who does what next.
    private static Map<String, String> text(
            ClusterCheck check, Condition condition, Incident incident) {
        Repairs repairs = check.repairs();
        Optional<String> plan =
                repairs.plans(incident).stream().reduce((one, other) -> one + ". " + other);

        var lines = new ArrayList<String>();
        if (repairs.cover(incident)) {
            lines.add(
                    "No action is needed. Quorate repairs the member unless it recovers first, and"
                            + " reports a failed repair.");
        } else {
            // The refusal of a cluster without quorum would only repeat the summary.
            if (incident.root() == Condition.Reason.MEMBER_UNHEALTHY
                    && incident.first().type() != Condition.Type.AVAILABILITY) {
                repairs.obstacle().ifPresent(why -> lines.add("No repair: " + Text.printable(why)));
            }
            Remedy next =
                    remedy(condition, incident)
                            .orElse(Subcommand.CLUSTER_STATUS.on(check.cluster()));
            boolean command = next.steps().getFirst().kind() != RemedyStep.Kind.CHECK;
            lines.add((command ? "Run: " : "Next: ") + text(next));
        }
        incident.impact().ifPresent(impact -> lines.add("Impact: " + impact));
        incident.coverage().ifPresent(coverage -> lines.add("Backups: " + coverage));

        var annotations = new TreeMap<String, String>();
        annotations.put(
                "summary",
                summary(check.cluster(), incident.summary()) + plan.map(". "::concat).orElse(""));
        annotations.put("description", String.join("\n", lines));
        plan.ifPresent(action -> annotations.put(ACTION, action));
        return annotations;
    }

    /// Returns the steps for the reader of a notification, who has another shell than the daemon.
    static String text(Remedy remedy) {
        return Machine.current().remedies().render(remedy).text();
    }

    private static Optional<Remedy> remedy(Condition condition, Incident incident) {
        if (!condition.equals(incident.first()) && incident.faults().contains(condition)) {
            return condition.remedy().or(incident::next);
        }
        return incident.next();
    }

    private static String summary(String cluster, String text) {
        return Text.shortened(Text.printable(cluster + ": " + text), SUMMARY_MAX);
    }

    /// Returns the end of this alert. Its labels stay, because Alertmanager matches them.
    Alert resolved(IncidentOutcome resolution, Instant now) {
        var text = new TreeMap<>(annotations);
        text.keySet().removeAll(Set.of(ACTION, "description"));
        text.put("summary", summary(cluster(), resolution.summary()));
        if (!resolution.details().isEmpty()) {
            text.put(
                    "description",
                    resolution.details().stream()
                            .map(Text::printable)
                            .collect(Collectors.joining("\n")));
        }
        return new Alert(labels, text, startsAt, endsAt).endingAt(now);
    }

    Alert withTextOf(Alert other) {
        return new Alert(labels, other.annotations, startsAt, endsAt);
    }

    Alert startingAt(Instant start) {
        return new Alert(labels, annotations, start, endsAt);
    }

    Alert withoutAction() {
        var text = new TreeMap<>(annotations);
        text.remove(ACTION);
        return new Alert(labels, text, startsAt, endsAt);
    }

    /// Returns this alert with an end that is not before its start. Alertmanager rejects an alert
    /// that ends before it starts, as it could after a clock change.
    Alert endingAt(Instant end) {
        return new Alert(
                labels, annotations, startsAt, Optional.of(end.isAfter(startsAt) ? end : startsAt));
    }

    /// Returns this alert with a start and an end that are not after the given time.
    Alert endedBy(Instant latest) {
        Instant end = endsAt.filter(latest::isAfter).orElse(latest);
        return startingAt(startsAt.isAfter(end) ? end : startsAt).endingAt(end);
    }

    boolean isAbout(Condition condition) {
        return label("condition").equals(condition.reason().text())
                && label("subject").equals(condition.subject());
    }

    String cluster() {
        return label("cluster");
    }

    String label(String name) {
        return labels.getOrDefault(name, "");
    }

    Condition.Severity severity() {
        return Condition.Severity.valueOf(label("severity").toUpperCase(Locale.ROOT));
    }

    /// Identifies the incident. The test alert has none.
    String groupKey() {
        return labels.containsKey(INCIDENT) ? cluster() + "/" + label(INCIDENT) : fingerprint();
    }

    String status() {
        return endsAt.isEmpty() ? "firing" : "resolved";
    }

    /// Returns the FNV-1a hash of the labels, as Alertmanager computes it (prometheus/common,
    /// `model/signature.go`).
    String fingerprint() {
        var hash = 0xcbf29ce484222325L;
        for (var label : new TreeMap<>(labels).entrySet()) {
            for (var text : new String[] {label.getKey(), label.getValue()}) {
                for (var each : text.getBytes(UTF_8)) {
                    hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
                }
                hash = (hash ^ 0xff) * 0x100000001b3L;
            }
        }
        return HexFormat.of().toHexDigits(hash);
    }

    private Map<String, Object> webhookEntry() {
        return Map.of(
                "status",
                status(),
                "labels",
                labels,
                "annotations",
                annotations,
                "startsAt",
                startsAt,
                "endsAt",
                endsAt.map(Instant::toString).orElse("0001-01-01T00:00:00Z"),
                "generatorURL",
                "",
                "fingerprint",
                fingerprint());
    }

    /// Returns the body that Alertmanager would send to a webhook for a group.
    ///
    /// @param alerts of one incident, with the same status. The first supplies the annotations.
    static Map<String, Object> webhookBody(List<Alert> alerts) {
        Alert first = alerts.getFirst();
        var common = new TreeMap<>(first.labels);
        alerts.forEach(alert -> common.entrySet().retainAll(alert.labels.entrySet()));
        var group = new TreeMap<>(common);
        group.keySet().retainAll(Set.of("cluster", INCIDENT));
        return Map.of(
                "version",
                "4",
                "groupKey",
                first.groupKey(),
                "truncatedAlerts",
                0,
                "status",
                first.status(),
                "receiver",
                "quorate",
                "groupLabels",
                group,
                "commonLabels",
                common,
                "commonAnnotations",
                first.annotations,
                "externalURL",
                "",
                "alerts",
                alerts.stream().map(Alert::webhookEntry).toList());
    }
}
