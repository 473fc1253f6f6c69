package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;

import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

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

    static final Set<String> OWN_LABELS =
            Set.of(INCIDENT, "alertname", "cluster", "condition", "severity", "subject", "type");

    /// A message that a receiver rejects as too large would block all later ones.
    private static final int SUMMARY_MAX = 1000;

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
        var summary = Text.printable(cluster + ": " + incident.summary());
        var annotations = new TreeMap<>(Map.of("summary", Text.shortened(summary, SUMMARY_MAX)));
        Optional<Remedy> remedy = incident.next();
        if (!condition.equals(incident.first()) && incident.faults().contains(condition)) {
            remedy = condition.remedy().or(incident::next);
        }
        Stream.of(
                        remedy.map(next -> "Run: " + next.text()),
                        incident.impact().map("Impact: "::concat),
                        incident.coverage().map("Backups: "::concat))
                .flatMap(Optional::stream)
                .reduce((one, other) -> one + "\n" + other)
                .ifPresent(text -> annotations.put("description", text));
        annotations.put("runbook_url", check.config().runbookUrl().of(condition.reason()));
        var since = condition.since().filter(now::isAfter).orElse(now);
        return new Alert(labels, annotations, since, Optional.empty());
    }

    /// Returns this alert with an end that is not before its start. Alertmanager rejects an alert
    /// that ends before it starts, as it could after a clock change.
    Alert endingAt(Instant end) {
        return new Alert(
                labels, annotations, startsAt, Optional.of(end.isAfter(startsAt) ? end : startsAt));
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
