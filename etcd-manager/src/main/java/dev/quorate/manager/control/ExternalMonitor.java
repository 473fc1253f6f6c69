package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Monitors an external cluster. It reports observations like a [ClusterReconciler], but has no
/// planner and therefore cannot change the cluster.
public final class ExternalMonitor implements ClusterMonitor {
    /// Nothing is repaired, so there is no need to poll as often as for a managed cluster.
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private final ClusterReconciler.Supervisor daemon;
    private final Clock clock;
    private final EventRecorder events;
    private Cluster cluster;

    /// @param cluster closed with the monitor
    public ExternalMonitor(Cluster cluster, ClusterReconciler.Supervisor daemon)
            throws IOException {

        this.cluster = cluster;
        this.daemon = daemon;
        this.clock = cluster.clock();
        this.events = EventRecorder.of(cluster.state(), daemon.listener());
    }

    @Override
    public Duration round() throws IOException, InterruptedException {
        daemon.check();
        var spec = cluster.spec();
        if (!cluster.connectsAsIn(spec)) {
            var reopened = cluster.reopen();
            cluster.close();
            cluster = reopened;
        }
        var begun = Stopwatch.start(clock);
        var view = cluster.observe(spec, DEADLINE);
        daemon.listener().observed(spec, view, begun.elapsed());
        events.outstanding(List.of(), view.at());
        if (view.quorum().held()) {
            events.healthy("the cluster has quorum", view.at());
        } else {
            var problem =
                    view.answers().isEmpty()
                            ? "no member is responding"
                            : "quorum cannot be confirmed";
            events.waiting(
                    problem + "; Quorate does not repair adopted clusters",
                    view.at(),
                    Optional.empty());
        }
        return INTERVAL;
    }

    @Override
    public void report(OperatorException problem) throws IOException {
        events.refused(problem.code().name(), problem.problem(), problem.remedy(), clock.instant());
    }

    @Override
    public void close() {
        cluster.close();
    }
}
