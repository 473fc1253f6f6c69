package dev.quorate.daemon;

import dev.quorate.app.notify.DaemonConfig.Heartbeat;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// Calls the heartbeat URL while the backups of every cluster are known to work.
final class HeartbeatSender {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

    /// Conditions are checked every two seconds, so an older result means that the check fails.
    private static final long CHECK_MAX_AGE = Duration.ofSeconds(30).toNanos();

    private static final long RETRY_DELAY_MAX = Duration.ofSeconds(15).toNanos();

    private final LongSupplier nanos;
    private final Map<String, Check> checks = new ConcurrentHashMap<>();
    private final long started;
    private volatile Set<String> clusters = Set.of();
    private volatile boolean others;
    private long due;
    private String warned = "";

    private record Check(long at, Optional<String> problem) {}

    HeartbeatSender(LongSupplier nanos) {
        this.nanos = nanos;
        this.started = nanos.getAsLong();
        this.due = started;
    }

    /// Sets the clusters that must have passed a recent check.
    ///
    /// @param others whether other daemons monitor further clusters
    void expect(Set<String> names, boolean others) {
        clusters = names;
        this.others = others;
        checks.keySet().retainAll(names);
    }

    void checked(String cluster, Optional<String> backupProblem) {
        checks.put(cluster, new Check(nanos.getAsLong(), backupProblem));
    }

    /// Calls the URL if a call is due and allowed. Only one thread may call this method.
    void tick(Heartbeat heartbeat) {
        var now = nanos.getAsLong();
        if (now - due < 0) {
            return;
        }
        var obstacle = obstacle(now);
        if (obstacle.isPresent()) {
            // The first checks after a start take a moment.
            if (now - started > CHECK_MAX_AGE) {
                warn("heartbeat withheld", obstacle.get());
            }
            return;
        }
        try {
            heartbeat.url().send(new byte[0]);
            due = now + heartbeat.every().toNanos();
            if (!warned.isEmpty()) {
                LOG.info("heartbeat resumed");
            }
            warned = "";
        } catch (IOException failed) {
            due = now + Math.min(heartbeat.every().toNanos(), RETRY_DELAY_MAX);
            warn(
                    "cannot send the heartbeat to " + heartbeat.url(),
                    String.valueOf(failed.getMessage()));
        }
    }

    private Optional<String> obstacle(long now) {
        var expected = clusters;
        for (var name : expected) {
            var check = checks.get(name);
            if (check == null || now - check.at() > CHECK_MAX_AGE) {
                return Optional.of(name + ": the state of its backups is unknown");
            } else if (check.problem().isPresent()) {
                return Optional.of(name + ": " + check.problem().get());
            }
        }
        return expected.isEmpty() && !others ? Optional.of("no clusters found") : Optional.empty();
    }

    /// Logs a problem once, even if its cause contains a changing age.
    private void warn(String problem, String cause) {
        if (!problem.equals(warned)) {
            LOG.warn("{}: {}", problem, cause);
        }
        warned = problem;
    }
}
