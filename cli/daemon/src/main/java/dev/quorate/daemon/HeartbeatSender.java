package dev.quorate.daemon;

import dev.quorate.Deadline;
import dev.quorate.MonotonicClock;
import dev.quorate.Problem;
import dev.quorate.Stopwatch;
import dev.quorate.app.notify.DaemonConfig.Heartbeat;
import dev.quorate.http.HttpRoute;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Calls the heartbeat URL while the backups of every cluster are known to work.
final class HeartbeatSender {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

    /// Conditions are checked every two seconds, so an older result means that the check fails.
    private static final Duration CHECK_MAX_AGE = Duration.ofSeconds(30);

    private static final Duration RETRY_DELAY_MAX = Duration.ofSeconds(15);

    private final MonotonicClock clock;
    private final Map<String, Check> checks = new ConcurrentHashMap<>();
    private final Stopwatch started;
    private volatile Set<String> clusters = Set.of();
    private volatile boolean others;
    private Deadline due = Deadline.EXPIRED;
    private String warned = "";

    private record Check(Stopwatch age, Optional<Problem> problem) {}

    HeartbeatSender(MonotonicClock clock) {
        this.clock = clock;
        this.started = Stopwatch.start(clock);
    }

    /// Sets the clusters that must have passed a recent check.
    ///
    /// @param others whether other daemons monitor further clusters
    void expect(Set<String> names, boolean others) {
        clusters = names;
        this.others = others;
        checks.keySet().retainAll(names);
    }

    void checked(String cluster, Optional<Problem> backupProblem) {
        checks.put(cluster, new Check(Stopwatch.start(clock), backupProblem));
    }

    /// Calls the URL if a call is due and allowed. Only one thread may call this method.
    void tick(Heartbeat heartbeat) {
        var now = Stopwatch.start(clock);
        if (!due.expired()) {
            return;
        }
        var obstacle = obstacle();
        if (obstacle.isPresent()) {
            // The first checks after a start take a moment.
            if (started.reached(CHECK_MAX_AGE)) {
                warn("heartbeat withheld", obstacle.get().text());
            }
            return;
        }
        try {
            heartbeat.url().send(HttpRoute.internet(System.getenv()), new byte[0]);
            due = new Deadline(now, heartbeat.every());
            if (!warned.isEmpty()) {
                LOG.info("heartbeat resumed");
            }
            warned = "";
        } catch (IOException failed) {
            due = new Deadline(now, Collections.min(List.of(heartbeat.every(), RETRY_DELAY_MAX)));
            warn(
                    "cannot send the heartbeat to " + heartbeat.url(),
                    String.valueOf(failed.getMessage()));
        }
    }

    private Optional<Problem> obstacle() {
        var expected = clusters;
        for (var name : expected) {
            var check = checks.get(name);
            if (check == null || check.age().elapsed().compareTo(CHECK_MAX_AGE) > 0) {
                return Optional.of(new Problem(name + ": the state of its backups is unknown"));
            } else if (check.problem().isPresent()) {
                return Optional.of(new Problem(name + ": " + check.problem().get()));
            }
        }
        return expected.isEmpty() && !others
                ? Optional.of(new Problem("no clusters found"))
                : Optional.empty();
    }

    /// Logs a problem once, even if its cause contains a changing age.
    private void warn(String problem, String cause) {
        if (!problem.equals(warned)) {
            LOG.warn("{}: {}", problem, cause);
        }
        warned = problem;
    }
}
