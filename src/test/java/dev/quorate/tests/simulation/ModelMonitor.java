package dev.quorate.tests.simulation;

import dev.quorate.app.notify.Alert;
import dev.quorate.app.notify.Channel;
import dev.quorate.app.notify.ClusterCheck;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.Outbox;
import dev.quorate.app.notify.ReceiverUrl;
import dev.quorate.app.notify.RpoGrace;
import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Stands in for the daemon's periodic check of the conditions. The real [Outbox] of a webhook
/// queues the notifications, and never delivers them.
final class ModelMonitor {
    private static final Duration TICK = Duration.ofMillis(25);

    private final Outbox outbox;
    private final ModelProgram program;
    private final Duration interval;
    private final Duration intervalInOperation;
    private int earlier;
    private List<Condition> previous = List.of();
    private List<Condition> active = List.of();
    volatile boolean sawDegraded;

    /// Suspends the checks.
    volatile boolean blind;

    /// Starts a monitor that checks more often than the daemon, and ignores what it finds first.
    ModelMonitor(Deployment deployment) {
        this(deployment, Duration.ofSeconds(1), TICK);
        deployment.pass(4);
        earlier = outbox.notifications().size();
    }

    /// @param intervalInOperation applies during operations, which take only moments in the model
    ModelMonitor(Deployment deployment, Duration interval, Duration intervalInOperation) {
        this.interval = interval;
        this.intervalInOperation = intervalInOperation;
        outbox =
                new Outbox(
                        deployment.home(),
                        new Channel.Webhook(
                                new ReceiverUrl(URI.create("http://127.0.0.1:1/hook"))));

        var model = new ModelPorts(deployment, "monitor");
        program = model.program;
        program.start(() -> watch(deployment, model.ports()));
    }

    static StoredClusterState stateOf(Deployment deployment, Ports ports) throws IOException {
        return new Services(Map.of("QUORATE_HOME", deployment.home().toString()), ports)
                .clusters()
                .managerState()
                .clusterDirectory(Deployment.CLUSTER);
    }

    private void watch(Deployment deployment, Ports ports)
            throws IOException, InterruptedException {
        var services = new Services(Map.of("QUORATE_HOME", deployment.home().toString()), ports);
        StoredClusterState state = stateOf(deployment, ports);
        RpoGrace.daemonStarted(state, ports.clock().instant());
        while (true) {
            if (!blind) {
                check(services, state, ports.clock());
            }
            pause(state);
        }
    }

    private void check(Services services, StoredClusterState state, InstantSource clock)
            throws IOException, InterruptedException {
        ClusterRecord.State lifecycle = state.record().state();
        List<Condition> found =
                services.status().status(Deployment.CLUSTER, Cluster.STATUS_TIMEOUT).conditions();
        if (state.record().state() != lifecycle) {
            // The daemon too discards a probe from before the end of a restore.
            return;
        }
        Instant now = clock.instant();
        confirm(found, now);
        List<Incident> incidents = Incident.of(active, Optional.empty());
        outbox.update(
                ClusterCheck.of(
                        state, found, incidents, () -> present(services), DaemonConfig.NONE, now));
    }

    private static Optional<Incident.Context> present(Services services) {
        try (Cluster cluster = services.clusters().open(Deployment.CLUSTER)) {
            return Optional.of(
                    new Incident.Context(
                            cluster.observe(Cluster.STATUS_TIMEOUT), FactReader.backups(cluster)));
        } catch (IOException | InterruptedException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /// As in the daemon, a condition begins when two consecutive checks find it.
    private void confirm(List<Condition> found, Instant now) {
        var confirmed = new ArrayList<Condition>();
        for (Condition condition : found) {
            if (previous.stream().anyMatch(condition::isSameFinding)) {
                Condition first =
                        active.stream()
                                .filter(condition::isSameFinding)
                                .findFirst()
                                .orElse(condition);
                confirmed.add(condition.withSince(first.since().orElse(now)));
            }
        }
        previous = found;
        active = confirmed;
        if (active.stream().anyMatch(Condition::affectsHealth)) {
            sawDegraded = true;
        }
    }

    private void pause(StoredClusterState state) throws IOException {
        for (long tick = 0; tick < interval.dividedBy(intervalInOperation); tick++) {
            program.sleep(intervalInOperation);
            if (state.locks().holder(LockManager.Role.OPERATION).isPresent()) {
                return;
            }
        }
    }

    void kill() {
        program.kill();
    }

    /// Returns the first alert of each notification, which supplies its text.
    List<Alert> alerts() {
        return outbox.notifications().stream().skip(earlier).map(List::getFirst).toList();
    }

    /// Returns the condition of each notification, or `resolved`.
    List<String> sent() {
        return alerts().stream()
                .map(alert ->
                        alert.endsAt().isPresent()
                                ? "resolved"
                                : Objects.requireNonNull(alert.labels().get("condition")))
                .toList();
    }
}
