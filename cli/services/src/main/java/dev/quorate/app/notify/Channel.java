package dev.quorate.app.notify;

import dev.quorate.Text;
import dev.quorate.http.HttpRoute;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.spec.codec.LabelsFormat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// A destination of notifications.
public sealed interface Channel {
    /// Returns a description without secrets.
    String name();

    /// Returns the whole destination, which may contain secrets.
    String destination();

    /// Sends one notification.
    ///
    /// @param alerts of one incident, with the same status
    /// @throws IOException if the receiver has not accepted it
    void send(List<Alert> alerts, Instant now) throws IOException, InterruptedException;

    private static byte[] json(Object body) {
        return JsonFormat.mapper().writeValueAsBytes(body);
    }

    /// Posts Alertmanager's webhook body.
    record Webhook(ReceiverUrl url) implements Channel {
        @Override
        public String name() {
            return "webhook " + url;
        }

        @Override
        public String destination() {
            return url.uri().toString();
        }

        @Override
        public void send(List<Alert> alerts, Instant now) throws IOException {
            url.send(HttpRoute.DIRECT, json(Alert.webhookBody(alerts)));
        }
    }

    /// Posts a message to an incoming webhook of Slack or Mattermost.
    record Slack(ReceiverUrl url) implements Channel {
        @Override
        public String name() {
            return "slack " + url;
        }

        @Override
        public String destination() {
            return "slack " + url.uri();
        }

        @Override
        public void send(List<Alert> alerts, Instant now) throws IOException {
            send(alerts.getFirst(), HttpRoute.internet(System.getenv()));
        }

        void send(Alert alert, HttpRoute route) throws IOException {
            // By default, Slack turns each address into a link, also that of a file store.
            url.send(route, json(Map.of("text", text(alert), "parse", "none")));
        }

        private static String text(Alert alert) {
            String state = alert.endsAt().isEmpty() ? alert.label("severity") : alert.status();
            var lines = new ArrayList<String>();
            lines.add(
                    "[%s] %s"
                            .formatted(
                                    state,
                                    escaped(alert.annotations().getOrDefault("summary", ""))));

            String description = alert.annotations().get("description");
            if (description != null) {
                // In a code block, no character of a command counts as formatting.
                lines.add("```\n" + escaped(description) + "\n```");
            }
            String labels =
                    new TreeMap<>(alert.labels())
                            .entrySet().stream()
                                    .filter(label ->
                                            !LabelsFormat.RESERVED.contains(label.getKey()))
                                    .map(label -> label.getKey() + "=" + label.getValue())
                                    .collect(Collectors.joining(", "));
            if (!labels.isEmpty()) {
                lines.add(escaped(labels));
            }
            String runbook = alert.annotations().get(Alert.RUNBOOK);
            if (runbook != null && alert.endsAt().isEmpty()) {
                lines.add("<" + escaped(runbook) + "|Runbook>");
            }
            return String.join("\n", lines);
        }

        /// Keeps a quoted error from becoming a link or a mention, or from ending a code block.
        private static String escaped(String text) {
            return text.replace("&", "&amp;")
                    .replace("<", "&lt;")
                    .replace(">", "&gt;")
                    .replace("```", "'''");
        }
    }

    /// Posts to one Alertmanager instance (prometheus/alertmanager, `docs/alerts_api.md`).
    ///
    /// Alertmanager compares an alert's times with its own clock, and accepts an alert that has
    /// ended by that clock without forwarding it. So no time depends on this machine's clock being
    /// right.
    record Alertmanager(ReceiverUrl url) implements Channel {
        @Override
        public String name() {
            return "alertmanager " + url;
        }

        @Override
        public String destination() {
            return url.uri().toString().replaceFirst("(/api/v2/alerts)?/*$", "/api/v2/alerts");
        }

        @Override
        public void send(List<Alert> alerts, Instant now) throws IOException {
            if (alerts.getFirst().endsAt().isEmpty()) {
                post(alerts.stream().map(Alertmanager::firing).toList());
                return;
            }
            // An alert keeps firing until its end. An empty request asks only for the time.
            Instant latestEnd = post(List.of()).orElse(now);
            post(alerts.stream().map(alert -> alert.endedBy(latestEnd)).toList());
        }

        /// Leaves out the times. The alert then lasts from its arrival, for `resolve_timeout`.
        private static Map<String, Object> firing(Alert alert) {
            return Map.of("labels", alert.labels(), "annotations", alert.annotations());
        }

        private Optional<Instant> post(List<?> alerts) throws IOException {
            return ReceiverUrl.parse(destination()).send(HttpRoute.DIRECT, json(alerts));
        }
    }

    /// Runs a program with the webhook body on its standard input.
    record Command(List<String> arguments) implements Channel {
        private static final Duration TIMEOUT = Duration.ofSeconds(30);

        @Override
        public String name() {
            return "command " + arguments.getFirst();
        }

        @Override
        public String destination() {
            return String.join("\0", arguments);
        }

        @Override
        public void send(List<Alert> alerts, Instant now) throws IOException, InterruptedException {
            Alert alert = alerts.getFirst();
            var environment = new HashMap<>(System.getenv());
            environment.put(
                    "QUORATE_ALERT",
                    "[%s] %s".formatted(alert.status(), alert.annotations().get("summary")));
            var result =
                    new ExternalCommand(arguments, Path.of("/"), environment)
                            .run(TIMEOUT, json(Alert.webhookBody(alerts)));
            if (!result.succeeded()) {
                throw new RejectedException(
                        "exit code " + result.exitCode(), Text.printable(result.lastLine()));
            }
        }
    }
}
