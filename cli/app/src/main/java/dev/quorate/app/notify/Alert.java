package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Text;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;

import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A condition in Alertmanager's data model.
///
/// @param labels the identity of the alert
/// @param endsAt empty while the alert is firing
public record Alert(
        Map<String, String> labels,
        Map<String, String> annotations,
        Instant startsAt,
        Optional<Instant> endsAt) {
    static final Set<String> OWN_LABELS =
            Set.of("alertname", "cluster", "condition", "severity", "subject", "type");

    /// A message that a receiver rejects as too large would block all later ones.
    private static final int SUMMARY_MAX = 1000;

    /// @param extra the labels from `daemon.yaml`
    public static Alert of(
            String cluster,
            Condition condition,
            Incident incident,
            Map<String, String> extra,
            RunbookUrl runbook,
            Instant now) {
        var labels = new TreeMap<>(extra);
        labels.put("alertname", "Quorate" + condition.reason().text());
        labels.put("cluster", cluster);
        labels.put("condition", condition.reason().text());
        labels.put("type", condition.type().text());
        labels.put("severity", condition.severity().text());
        if (!condition.subject().isEmpty()) {
            labels.put("subject", condition.subject());
        }
        var summary =
                Text.printable(
                        cluster
                                + ": "
                                + (incident.isConsequence(condition)
                                        ? condition.message()
                                        : incident.summary()));
        var annotations = new TreeMap<>(Map.of("summary", Text.shortened(summary, SUMMARY_MAX)));
        Stream.of(
                        incident.next().map(next -> "Run: " + next.text()),
                        incident.impact().map("Impact: "::concat),
                        incident.coverage().map("Backups: "::concat))
                .flatMap(Optional::stream)
                .reduce((one, other) -> one + "\n" + other)
                .ifPresent(text -> annotations.put("description", text));
        annotations.put("runbook_url", runbook.of(condition.reason()));
        var since = condition.since().filter(now::isAfter).orElse(now);
        return new Alert(labels, annotations, since, Optional.empty());
    }

    /// Alertmanager rejects an alert that ends before it starts, as it could after a clock change.
    Alert endingAt(Instant end) {
        return new Alert(
                labels, annotations, startsAt, Optional.of(end.isAfter(startsAt) ? end : startsAt));
    }

    String cluster() {
        return labels.getOrDefault("cluster", "");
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

    /// Returns the body that Alertmanager would send to a webhook for this alert alone.
    Map<String, Object> webhookBody() {
        var alert =
                Map.of(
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
        return Map.of(
                "version",
                "4",
                "groupKey",
                fingerprint(),
                "truncatedAlerts",
                0,
                "status",
                status(),
                "receiver",
                "quorate",
                "groupLabels",
                labels,
                "commonLabels",
                labels,
                "commonAnnotations",
                annotations,
                "externalURL",
                "",
                "alerts",
                new Object[] {alert});
    }
}
