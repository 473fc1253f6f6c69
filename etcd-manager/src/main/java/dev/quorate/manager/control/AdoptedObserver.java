package dev.quorate.manager.control;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExternalObserver;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// Observes a cluster through etcd's API alone, and remembers its members.
record AdoptedObserver(ClusterContext context, StoredClusterState state, ExternalSpec access)
        implements ClusterObserver {
    @Override
    public ClusterView observe(
            ClusterSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        var observer =
                new ExternalObserver(
                        new Probes(context.etcd(), retry),
                        access.endpoints(),
                        context.clock(),
                        context.fanOut());
        KnownMembers known = knownMembers();
        ClusterView view = observer.observe(known, deadline);
        KnownMembers updated = observer.update(known, view);
        if (!updated.equals(known) && state.writable()) {
            state.write(updated);
        }
        return view;
    }

    @Override
    public List<Endpoint> endpoints() throws IOException, InterruptedException {
        List<Endpoint> responding =
                observe(Observer.Purpose.CHANGE).voters().stream()
                        .filter(member -> member.answered().isPresent())
                        .map(MemberView::endpoint)
                        .toList();
        return responding.isEmpty()
                ? access.endpoints().stream().map(Endpoint::of).toList()
                : responding;
    }

    @Override
    public PlanPreview preview(Intent intent, ClusterSpec spec, ClusterPki pki)
            throws IOException, InterruptedException {
        Instant now = context.clock().instant();
        return PlanPreview.of(
                spec, observe(Observer.Purpose.CHANGE), history(intent, Map.of(), now), now);
    }

    @Override
    public KnownMembers knownMembers() throws IOException {
        return state.knownMembers().ifFrom(access.endpoints());
    }

    @Override
    public OperationReport defragment(
            Cluster.Request request, LockManager.HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        return context.defragment(request, lock, () -> observe(Observer.Purpose.CHANGE), listener);
    }
}
