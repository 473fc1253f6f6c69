package dev.quorate.app.automation;

import dev.quorate.OperatorException;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.notify.Alerting;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.StatusService;
import dev.quorate.app.status.model.DaemonDecision;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Holder;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Reports what the daemon has recorded, without contacting a member or a store.
public final class DaemonStatusService {
    private final Clusters clusters;

    public DaemonStatusService(Clusters clusters) {
        this.clusters = clusters;
    }

    /// Returns the status of the daemon. A cluster with unreadable files causes a warning and does
    /// not hide the others.
    public DaemonStatus status(ProgressListener progress) throws IOException {
        var directory = clusters.managerState();
        // One request replaces several for each cluster.
        directory.stateStore().cache();
        var daemons =
                directory.daemons().stream().sorted(Comparator.comparing(Holder::since)).toList();
        var daemon = daemons.stream().findFirst();
        var rows = new ArrayList<DaemonStatus.Entry>();
        for (var name : directory.clusters()) {
            try {
                var state = directory.cluster(name).orElseThrow();
                if (state.record().state() != State.DESTROYED) {
                    var owner = directory.daemon(state).map(DaemonStatus.Instance::of);
                    Optional<DaemonDecision> decision = Optional.empty();
                    if (owner.isPresent() || daemons.isEmpty()) {
                        decision = state.reconcileStatus().map(DaemonDecision::of);
                    }
                    rows.add(
                            new DaemonStatus.Entry(
                                    name,
                                    owner,
                                    decision,
                                    owner.isPresent() ? ActiveConditions.read(state) : List.of()));
                }
            } catch (OperatorException | IOException e) {
                StatusService.warnUnreadable(progress, name, e);
                rows.add(
                        new DaemonStatus.Entry(
                                name, Optional.empty(), Optional.empty(), List.of()));
            }
        }
        return new DaemonStatus(
                daemon.isPresent(),
                daemon.map(Holder::pid),
                daemon.map(Holder::since),
                daemon.map(Holder::user),
                directory.stateStore().shared(),
                daemons.stream().map(DaemonStatus.Instance::of).toList(),
                rows,
                Alerting.ofStatus(directory));
    }
}
