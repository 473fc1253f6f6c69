package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// The durable queue of one channel. It derives notifications by comparing the current alerts with
/// those that it has queued as firing, so it also catches up after a crash or a change of channels.
public final class Outbox {
    static final int PENDING_MAX = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private final Channel channel;
    private final RecordFile<OutboxFile> file;
    private final List<Alert> firing = new ArrayList<>();
    private final List<Alert> pending = new ArrayList<>();
    private final Semaphore queued = new Semaphore(0);
    private boolean unsaved;

    /// @param pending the notifications that the receiver has not accepted, oldest first
    record OutboxFile(int format, List<Alert> firing, List<Alert> pending) {}

    public Outbox(Path stateDirectory, Channel channel) {
        this.channel = channel;
        var digest = Sha256.newDigest();
        digest.update(channel.destination().getBytes(UTF_8));
        var name = Sha256.of(digest).hex().substring(0, 16) + ".json";
        this.file =
                new RecordFile<>(stateDirectory.resolve("outbox").resolve(name), OutboxFile.class);
        try {
            file.read()
                    .ifPresent(stored -> {
                        firing.addAll(stored.firing());
                        pending.addAll(stored.pending());
                    });
        } catch (IOException lost) {
            LOG.warn(
                    "cannot read the notifications queued for {}: {}",
                    channel.name(),
                    lost.toString());
        }
    }

    public Channel channel() {
        return channel;
    }

    /// Queues the alerts that have begun or ended.
    ///
    /// @param current all alerts of the clusters that `clusters` selects
    public synchronized void update(Predicate<String> clusters, List<Alert> current, Instant now) {
        var before = firing.stream().filter(alert -> clusters.test(alert.cluster())).toList();
        var changes = new ArrayList<>(absent(current, before));
        absent(before, current).forEach(ended -> changes.add(ended.endingAt(now)));
        firing.removeAll(before);
        firing.addAll(current);
        changes.forEach(this::queue);
        if (unsaved || !changes.isEmpty()) {
            save();
        }
    }

    /// Stops repeating a cluster's alerts without ending them, because another daemon sends them.
    public synchronized void forget(String cluster) {
        if (firing.removeIf(alert -> alert.cluster().equals(cluster))) {
            save();
        }
    }

    private static List<Alert> absent(List<Alert> alerts, List<Alert> from) {
        var known = from.stream().map(Alert::labels).toList();
        return alerts.stream().filter(alert -> !known.contains(alert.labels())).toList();
    }

    private void queue(Alert alert) {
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

    /// Sends the queued notifications in order, and then repeats the firing alerts to Alertmanager.
    /// A rejection delays only the same alert. No lock is held while the receiver responds.
    public void deliver(InstantSource clock) throws IOException, InterruptedException {
        queued.drainPermits();
        var rejected = new LinkedHashMap<String, RejectedException>();
        for (var alert : pending()) {
            var fingerprint = alert.fingerprint();
            if (rejected.containsKey(fingerprint)) {
                continue;
            }
            // A receiver that rejects every end must still learn that the alert has begun again.
            if (send(alert, clock, rejected) || endIsOutdated(alert)) {
                rejected.remove(fingerprint);
                delivered(alert);
            }
        }
        if (channel instanceof Channel.Alertmanager) {
            for (var alert : firing()) {
                var _ = send(alert, clock, rejected);
            }
        }
        if (!rejected.isEmpty()) {
            throw rejected.firstEntry().getValue();
        }
    }

    private boolean send(Alert alert, InstantSource clock, Map<String, RejectedException> rejected)
            throws IOException, InterruptedException {
        try {
            channel.send(alert, clock.instant());
            return true;
        } catch (RejectedException rejection) {
            rejected.put(alert.fingerprint(), rejection);
            return false;
        }
    }

    private synchronized boolean endIsOutdated(Alert alert) {
        return alert.endsAt().isPresent()
                && pending.stream()
                        .anyMatch(each ->
                                each.endsAt().isEmpty() && each.labels().equals(alert.labels()));
    }

    /// Returns the notifications that the receiver has not accepted, oldest first.
    public synchronized List<Alert> pending() {
        return List.copyOf(pending);
    }

    private synchronized void delivered(Alert alert) {
        pending.remove(alert);
        save();
    }

    public synchronized boolean isFiring(Alert alert) {
        return absent(List.of(alert), firing).isEmpty();
    }

    /// Returns the alerts that have begun and not ended.
    synchronized List<Alert> firing() {
        return List.copyOf(firing);
    }

    /// Waits until a notification is queued, at most for `timeout`.
    public void await(Duration timeout) throws InterruptedException {
        var _ = queued.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// A full disk must not stop notifications, so the queue stays in memory until a write works.
    private void save() {
        try {
            file.createDirectory().write(new OutboxFile(1, firing, pending));
            unsaved = false;
        } catch (IOException failed) {
            if (!unsaved) {
                LOG.warn(
                        "cannot store the notifications queued for {}: {}",
                        channel.name(),
                        failed.toString());
            }
            unsaved = true;
        }
    }
}
