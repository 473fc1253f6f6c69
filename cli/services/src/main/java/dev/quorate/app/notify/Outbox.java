package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorText;
import dev.quorate.app.status.model.Condition;
import dev.quorate.io.Sha256;
import dev.quorate.manager.json.RecordFile;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The durable queue of one channel. It also stores the incidents that it has queued as firing, so
/// it catches up after a crash or a change of channels.
public final class Outbox {
    static final int PENDING_MAX = 1000;

    /// Alertmanager needs a resolution again if it restarts before it has forwarded it.
    private static final Duration RESOLUTION_REPEATS = Duration.ofMinutes(5);

    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private final Channel channel;
    private final RecordFile<OutboxFile> file;
    private final IncidentTracker incidents;
    private final List<Alert> pending = new ArrayList<>();
    private final Semaphore queued = new Semaphore(0);

    /// The recent resolutions for Alertmanager, by fingerprint.
    private final Map<String, Alert> resolved = new LinkedHashMap<>();

    private boolean unsaved;

    /// @param pending the notifications that the receiver has not accepted, oldest first
    record OutboxFile(int format, List<Alert> pending, List<OpenIncident> incidents) {}

    public Outbox(Path stateDirectory, Channel channel) {
        this.channel = channel;
        var digest = Sha256.newDigest();
        digest.update(channel.destination().getBytes(UTF_8));
        var name = Sha256.of(digest).hex().substring(0, 16) + ".json";
        this.file =
                new RecordFile<>(stateDirectory.resolve("outbox").resolve(name), OutboxFile.class);
        var open = new ArrayList<OpenIncident>();
        try {
            file.read()
                    .ifPresent(stored -> {
                        open.addAll(stored.incidents());
                        pending.addAll(stored.pending());
                    });
        } catch (IOException lost) {
            LOG.warn(
                    "cannot read the notifications queued for {}: {}",
                    channel.name(),
                    ErrorText.of(lost));
        }
        this.incidents = new IncidentTracker(open, channel instanceof Channel.Alertmanager);
    }

    public Channel channel() {
        return channel;
    }

    /// Queues the incidents of a cluster that have begun, got worse or ended.
    public void update(ClusterCheck check) {
        // A trial finds out which conditions are planned, because a state that hangs must not block
        // the alerts of other clusters.
        var planned = new HashMap<Condition, Boolean>();
        var _ =
                new IncidentTracker(open(), false)
                        .update(
                                check.withPlanned(each ->
                                        planned.computeIfAbsent(each, check.planned()::test)));
        synchronized (this) {
            change(() ->
                    incidents.update(check.withPlanned(each -> planned.getOrDefault(each, false))));
        }
    }

    /// Queues an alert that is sent once, and has no resolution.
    public synchronized void announce(Alert alert) {
        change(() -> List.of(alert));
    }

    private synchronized List<OpenIncident> open() {
        return incidents.open();
    }

    /// Ends the incidents of all other clusters.
    public synchronized void retain(Set<String> clusters, Instant now) {
        change(() ->
                incidents.remove(each -> !clusters.contains(each.cluster())).stream()
                        .flatMap(each -> each.resolved(IncidentOutcome.abandoned(), now).stream())
                        .toList());
    }

    /// Leaves a cluster's incidents to another daemon. That daemon cannot know those that have just
    /// ended.
    public synchronized void forget(String cluster, Instant now) {
        change(() ->
                incidents.remove(each -> each.cluster().equals(cluster)).stream()
                        .filter(OpenIncident::quiet)
                        .flatMap(each ->
                                each.resolved(IncidentOutcome.handedOver(each), now).stream())
                        .toList());
        // A repeated resolution would end an alert that the other daemon has sent since.
        resolved.values().removeIf(alert -> alert.cluster().equals(cluster));
    }

    /// Applies a change, queues its alerts, and saves the outbox unless only texts have changed.
    /// The text of an alert changes with every check, and is not worth a write.
    private void change(Supplier<List<Alert>> change) {
        List<OpenIncident.Finding> before = findings();
        List<Alert> alerts = change.get();
        alerts.forEach(this::queue);
        if (unsaved || !alerts.isEmpty() || !before.equals(findings())) {
            save();
        }
    }

    private List<OpenIncident.Finding> findings() {
        return incidents.open().stream().flatMap(each -> each.findings().stream()).toList();
    }

    private void queue(Alert alert) {
        if (alert.endsAt().isEmpty()) {
            resolved.remove(alert.fingerprint());
        } else if (channel instanceof Channel.Alertmanager) {
            resolved.put(alert.fingerprint(), alert);
        }
        pending.add(alert);
        queued.release();
        if (pending.size() > PENDING_MAX) {
            // The last state of each alert is kept if possible.
            var all = pending.stream().map(Alert::fingerprint).toList();
            var superseded = all.stream().filter(each -> all.indexOf(each) < all.lastIndexOf(each));
            var dropped = pending.remove((int) superseded.findFirst().map(all::indexOf).orElse(0));
            LOG.warn(
                    "dropped a notification, because the queue for {} is full: {}",
                    channel.name(),
                    dropped.labels());
        }
    }

    /// Sends the queued notifications in order. For Alertmanager, it repeats the recent resolutions
    /// before them, and the firing alerts after them. A rejection delays only the same alert. No
    /// lock is held while the receiver responds.
    public void deliver(InstantSource clock) throws IOException, InterruptedException {
        queued.drainPermits();
        var rejected = new LinkedHashMap<String, RejectedException>();
        for (Alert alert : deliveredResolutions(clock.instant())) {
            var _ = send(List.of(alert), clock, new HashMap<>());
        }
        for (List<Alert> notification : notifications()) {
            if (notification.stream().map(Alert::fingerprint).anyMatch(rejected::containsKey)) {
                continue;
            }
            // A receiver that rejects every end must still learn that the incident has begun again.
            if (send(notification, clock, rejected) || endIsOutdated(notification.getFirst())) {
                notification.forEach(alert -> rejected.remove(alert.fingerprint()));
                delivered(notification);
            }
        }
        if (channel instanceof Channel.Alertmanager) {
            for (var alert : firing()) {
                var _ = send(List.of(alert), clock, rejected);
            }
        }
        if (!rejected.isEmpty()) {
            throw rejected.firstEntry().getValue();
        }
    }

    private boolean send(
            List<Alert> alerts, InstantSource clock, Map<String, RejectedException> rejected)
            throws IOException, InterruptedException {
        try {
            channel.send(alerts, clock.instant());
            return true;
        } catch (RejectedException rejection) {
            alerts.forEach(alert -> rejected.put(alert.fingerprint(), rejection));
            return false;
        }
    }

    private synchronized List<Alert> deliveredResolutions(Instant now) {
        resolved.values()
                .removeIf(alert -> {
                    Duration age = Duration.between(alert.endsAt().orElseThrow(), now).abs();
                    return age.compareTo(RESOLUTION_REPEATS) > 0;
                });
        return resolved.values().stream().filter(alert -> !pending.contains(alert)).toList();
    }

    private synchronized boolean endIsOutdated(Alert alert) {
        return alert.endsAt().isPresent()
                && pending.stream()
                        .skip(pending.indexOf(alert) + 1L)
                        .anyMatch(each ->
                                each.endsAt().isEmpty()
                                        && each.groupKey().equals(alert.groupKey()));
    }

    /// Returns the notifications that the receiver has not accepted, oldest first. The alerts of an
    /// incident end in one notification.
    public synchronized List<List<Alert>> notifications() {
        var notifications = new ArrayList<List<Alert>>();
        for (Alert alert : pending) {
            if (notifications.isEmpty()
                    || !endTogether(notifications.getLast().getFirst(), alert)) {
                notifications.add(new ArrayList<>());
            }
            notifications.getLast().add(alert);
        }
        return notifications;
    }

    private static boolean endTogether(Alert one, Alert other) {
        return one.endsAt().isPresent()
                && other.endsAt().isPresent()
                && one.groupKey().equals(other.groupKey());
    }

    private synchronized void delivered(List<Alert> alerts) {
        alerts.forEach(pending::remove);
        save();
    }

    /// Returns the alerts that have begun and not ended.
    synchronized List<Alert> firing() {
        return incidents.open().stream().flatMap(each -> each.alerts().stream()).toList();
    }

    /// Waits until a notification is queued, at most for `timeout`.
    public void await(Duration timeout) throws InterruptedException {
        var _ = queued.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// Writes the outbox, and only logs a failure. A full disk must not stop notifications, so the
    /// queue stays in memory until a write works.
    private void save() {
        try {
            file.createDirectory().write(new OutboxFile(1, pending, incidents.open()));
            unsaved = false;
        } catch (IOException failed) {
            if (!unsaved) {
                LOG.warn(
                        "cannot store the notifications queued for {}: {}",
                        channel.name(),
                        ErrorText.of(failed));
            }
            unsaved = true;
        }
    }
}
