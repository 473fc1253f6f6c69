package dev.quorate.app.notify;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.http.HttpRoute;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Sends a test alert to each channel.
public final class NotificationService {
    private final Clusters clusters;
    private final HttpRoute internet;
    private final InstantSource clock;

    /// @param daemonVariables the environment of the daemon, which selects the proxy for Slack
    public NotificationService(
            Clusters clusters, Map<String, String> daemonVariables, InstantSource clock) {
        this.internet = HttpRoute.internet(daemonVariables);
        this.clusters = clusters;
        this.clock = clock;
    }

    /// The outcome for one channel.
    public record Delivery(String channel, boolean delivered, Optional<Problem> error) {}

    /// Sends a test notification to each channel. The heartbeat URL is not called, because a call
    /// would hide a missed RPO.
    public List<Delivery> test() throws IOException, InterruptedException {
        var home = clusters.managerState().root();
        var config = DaemonConfig.read(home);
        if (config.channels().isEmpty()) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "no notification channel is configured in " + home.resolve(DaemonConfig.FILE),
                    "Nothing was sent.",
                    Remedy.check(
                            "add this line to the file: notifications: [{webhook: {url:"
                                    + " \"https://HOST/PATH\"}}]"));
        }
        var labels = new TreeMap<>(config.labels());
        labels.putAll(Map.of("alertname", "QuorateTest", "severity", "info"));
        var summary =
                Map.of("summary", "test from quorate daemon notify-test; no action is needed");
        var now = clock.instant();
        var alert = new Alert(labels, summary, now, Optional.empty());
        var deliveries = new ArrayList<Delivery>();
        for (var channel : config.channels()) {
            Optional<Problem> error = Optional.empty();
            try {
                send(channel, alert);
                // Alertmanager would not forward an alert that ends at once. There, it expires.
                if (!(channel instanceof Channel.Alertmanager)) {
                    send(channel, alert.endingAt(clock.instant()));
                }
            } catch (IOException failed) {
                error =
                        Optional.of(
                                new Problem(ErrorText.plain(String.valueOf(failed.getMessage()))));
            }
            deliveries.add(new Delivery(channel.name(), error.isEmpty(), error));
        }
        return deliveries;
    }

    private void send(Channel channel, Alert alert) throws IOException, InterruptedException {
        if (channel instanceof Channel.Slack slack) {
            slack.send(alert, internet);
        } else {
            channel.send(List.of(alert), clock.instant());
        }
    }
}
