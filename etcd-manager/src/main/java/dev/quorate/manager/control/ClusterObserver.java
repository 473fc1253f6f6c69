package dev.quorate.manager.control;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.LockManager;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// Observes a cluster for its [Cluster] handle, and previews plans.
sealed interface ClusterObserver permits ManagedObserver, AdoptedObserver {
    ClusterContext context();

    /// @param retry the deadline for a call that failed once
    ClusterView observe(
            ClusterSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException;

    default ClusterView observe(Observer.Purpose purpose) throws IOException, InterruptedException {
        return observe(context().spec(), ProbeTimeout.NORMAL, brief(ProbeTimeout.NORMAL), purpose);
    }

    List<Endpoint> endpoints() throws IOException, InterruptedException;

    KnownMembers knownMembers() throws IOException;

    /// Previews the steps that this intent would take now.
    PlanPreview preview(Intent intent, ClusterSpec spec, ClusterPki pki)
            throws IOException, InterruptedException;

    OperationReport defragment(
            Cluster.Request request, LockManager.HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException;

    default ClusterHistory history(Intent intent, Map<MemberId, Long> seen, Instant now)
            throws IOException {
        return context()
                .historyOf(context().historyBuilder(seen), "preview", intent, now, now, List.of());
    }

    static Duration brief(Duration deadline) {
        return deadline.compareTo(Probes.BRIEF) < 0 ? deadline : Probes.BRIEF;
    }
}
