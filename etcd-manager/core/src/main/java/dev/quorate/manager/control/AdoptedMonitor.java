package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Monitors an adopted cluster. While its spec asks for automatic repair, a [ClusterReconciler]
/// takes over.
public final class AdoptedMonitor implements ClusterMonitor {
    /// Nothing is repaired, so there is no need to poll as often as for a managed cluster.
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private final ClusterReconciler.Supervisor daemon;
    private final Clock clock;
    private EventRecorder events;
    private Optional<ClusterReconciler> repair = Optional.empty();
    private AdoptedCluster cluster;

    /// @param cluster closed with the monitor
    public AdoptedMonitor(AdoptedCluster cluster, ClusterReconciler.Supervisor daemon)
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
        boolean repairs =
                spec.repairsAutomatically()
                        && cluster.record().state() == ClusterRecord.State.ACTIVE;
        if (!cluster.connectsAsIn(spec) || repairs != repair.isPresent()) {
            reopen(repairs);
        }
        if (repair.isPresent()) {
            return repair.get().round();
        }
        var begun = Stopwatch.start(clock);
        var view = cluster.context().observe(DEADLINE, Cluster.brief(DEADLINE));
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
                    problem + "; the daemon does not recover a quorum",
                    view.at(),
                    Optional.empty());
        }
        return INTERVAL;
    }

    @Override
    public void report(OperatorException problem) throws IOException {
        if (repair.isPresent()) {
            repair.get().report(problem);
        } else {
            events.refused(
                    problem.code().name(), problem.problem(), problem.remedy(), clock.instant());
        }
    }

    private void reopen(boolean repairs) throws IOException {
        AdoptedCluster reopened = cluster.reopen();
        close();
        cluster = reopened;
        repair = Optional.empty();
        if (repairs) {
            repair =
                    Optional.of(
                            ClusterReconciler.create(
                                    cluster.context(),
                                    daemon,
                                    _ -> {
                                        throw new IllegalStateException(
                                                "the owner provides the binaries");
                                    }));
        } else {
            events = EventRecorder.of(cluster.state(), daemon.listener());
        }
    }

    @Override
    public void close() {
        repair.ifPresentOrElse(ClusterReconciler::close, cluster::close);
    }
}
