package dev.quorate.manager.observe;

import dev.quorate.manager.observe.ProbeResult.Answered;

import java.time.Duration;

/// Adapts the daemon's poll interval and probe timeout to the cluster's response time, within
/// bounds.
///
/// @param responseTime the smoothed duration of an observation in which all members respond
public record PollInterval(Duration responseTime) {
    public static final PollInterval FIRST = new PollInterval(Duration.ofMillis(250));

    private static final Duration DEADLINE_MIN = Duration.ofSeconds(1);
    private static final Duration DEADLINE_MAX = Duration.ofSeconds(5);
    private static final Duration HEALTHY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration DEGRADED_INTERVAL = Duration.ofMillis(250);

    /// Spreads the load when one daemon monitors many clusters.
    private static final Duration PER_CLUSTER = Duration.ofMillis(15);

    /// Updates the average. Ignores an observation in which a member timed out or knew no leader,
    /// because its duration reflects only the timeout. Hosts without a process refuse connections
    /// immediately and do not matter.
    public PollInterval after(ClusterView view, Duration took) {
        var asked =
                view.hosts().stream().filter(host -> host.running() || !host.reachable()).toList();
        return !asked.isEmpty()
                        && asked.stream()
                                .allMatch(host ->
                                        host.answered().flatMap(Answered::leader).isPresent())
                ? new PollInterval(responseTime.multipliedBy(7).plus(took).dividedBy(8))
                : this;
    }

    public Duration deadline() {
        var wanted = responseTime.multipliedBy(4);
        if (wanted.compareTo(DEADLINE_MIN) < 0) {
            return DEADLINE_MIN;
        }
        return wanted.compareTo(DEADLINE_MAX) > 0 ? DEADLINE_MAX : wanted;
    }

    /// @param healthy whether the cluster is healthy
    public Duration untilNext(boolean healthy, int clusters) {
        var least = healthy ? HEALTHY_INTERVAL : DEGRADED_INTERVAL;
        var fair = PER_CLUSTER.multipliedBy(clusters);
        var slow = responseTime.multipliedBy(healthy ? 4 : 1);
        var longer = fair.compareTo(slow) > 0 ? fair : slow;
        return longer.compareTo(least) > 0 ? longer : least;
    }
}
