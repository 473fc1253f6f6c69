package dev.quorate.daemon;

import dev.quorate.Backoff;
import dev.quorate.OperatorException;
import dev.quorate.app.activity.PerformanceRecorder;
import dev.quorate.app.notify.ClusterCheck;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.MassDeletionAlerts;
import dev.quorate.app.notify.Outbox;
import dev.quorate.app.notify.RejectedException;
import dev.quorate.app.status.RejectedNotifications;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Sends conditions to the channels while this daemon is active. Each channel has its own thread,
/// so a receiver that is down delays nothing else.
final class Notifier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

    /// Alertmanager forgets its alerts when it restarts.
    private static final Duration RESEND_INTERVAL = Duration.ofSeconds(30);

    private final DaemonConfig config;
    private final InstantSource clock;
    private final List<Outbox> outboxes;
    private final List<Thread> senders;

    /// The last rejection of each channel that has not accepted everything since.
    private final Map<Outbox, String> rejections = new ConcurrentHashMap<>();

    private volatile boolean closed;

    Notifier(DaemonConfig config, Path stateDirectory, InstantSource clock) {
        this.config = config;
        this.clock = clock;
        this.outboxes =
                config.channels().stream().map(each -> new Outbox(stateDirectory, each)).toList();
        this.senders =
                outboxes.stream()
                        .map(each -> Thread.ofVirtual().name("notify").start(() -> send(each)))
                        .toList();
    }

    /// Queues the differences from the cluster's previous conditions.
    void update(StoredClusterState state, List<Condition> active) {
        var check =
                ClusterCheck.ofEarlier(
                        state, Incident.of(active, Optional.empty()), config, clock.instant());
        outboxes.forEach(outbox -> outbox.update(check));
    }

    /// @param found all conditions of the check, including those that have not been confirmed
    void update(
            StoredClusterState state,
            List<Condition> found,
            List<Incident> incidents,
            Supplier<Optional<Incident.Context>> present) {
        var check = ClusterCheck.of(state, found, incidents, present, config, clock.instant());
        outboxes.forEach(outbox -> outbox.update(check));
        try {
            RejectedNotifications.record(state, rejections.values().stream().sorted().toList());
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            // The outage of the state has its own condition.
            LOG.atDebug().setCause(failed).log("cannot record the rejected notifications");
        }
    }

    /// Returns the task that queues an alert for each mass deletion in a cluster.
    MassDeletionAlerts massDeletions(StoredClusterState state, PerformanceRecorder.Opener opener) {
        return new MassDeletionAlerts(
                state, opener, config, alert -> outboxes.forEach(outbox -> outbox.announce(alert)));
    }

    /// Leaves a cluster's alerts to another daemon.
    void forget(String cluster) {
        outboxes.forEach(outbox -> outbox.forget(cluster, clock.instant()));
    }

    /// Ends the alerts of all other clusters, which were destroyed or forgotten.
    void retain(Set<String> clusters) {
        var now = clock.instant();
        outboxes.forEach(outbox -> outbox.retain(clusters, now));
    }

    /// Returns the number of queued notifications by channel name, which need not be unique.
    Map<String, Integer> queueLengths() {
        return outboxes.stream()
                .collect(
                        Collectors.toMap(
                                each -> each.channel().name(),
                                each -> each.notifications().size(),
                                Integer::sum));
    }

    private void send(Outbox outbox) {
        var channel = outbox.channel();
        var retry = Backoff.standard();
        var failing = false;
        try {
            while (!closed) {
                try {
                    outbox.deliver(clock);
                    rejections.remove(outbox);

                    if (failing) {
                        LOG.info("notifications to {} work again", channel.name());
                    }
                    failing = false;
                    retry.reset();
                } catch (IOException | RuntimeException failed) {
                    if (failed instanceof RejectedException rejection) {
                        rejections.put(outbox, channel.name() + ": " + rejection.summary());
                    }
                    if (!failing && !closed) {
                        LOG.warn(
                                "cannot notify {}, retrying: {}",
                                channel.name(),
                                failed.getMessage());
                    }
                    failing = true;
                }
                outbox.await(failing ? retry.next() : RESEND_INTERVAL);
            }
        } catch (InterruptedException _) {
            // The next daemon sends the rest.
        }
    }

    /// Waits briefly, so that a command that is running is killed before the process exits.
    @Override
    public void close() throws InterruptedException {
        closed = true;
        senders.forEach(Thread::interrupt);
        for (var sender : senders) {
            sender.join(Duration.ofSeconds(1));
        }
    }
}
