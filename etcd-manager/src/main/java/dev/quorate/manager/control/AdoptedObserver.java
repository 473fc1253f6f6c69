package dev.quorate.manager.control;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.node.NodeAccess;
import dev.quorate.manager.node.NodeExecutor;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExternalObserver;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Observes a cluster through etcd's API, and remembers its members. The nodes are inspected only
/// for the planner.
public record AdoptedObserver(
        ClusterContext context,
        StoredClusterState state,
        ExternalSpec access,
        Supplier<NodeAccess> nodes)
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
        return PlanPreview.of(spec, observeFor(intent), history(intent, Map.of(), now), now);
    }

    @Override
    public KnownMembers knownMembers() throws IOException {
        return state.knownMembers().ifFrom(access.endpoints());
    }

    @Override
    public OperationReport defragment(
            Cluster.Request request, LockManager.HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        return context.runAdopted(request, lock, listener);
    }

    ClusterView observeFor(Intent intent) throws IOException, InterruptedException {
        ClusterView view = observe(Observer.Purpose.CHANGE);
        return intent.concernsHosts() ? addNodes(view, Observer.Purpose.CHANGE) : view;
    }

    ClusterView addNodes(ClusterView view, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        return access.restoresOnHosts()
                ? nodes.get().observer().addNodes(view, access, purpose)
                : view;
    }

    void expireInspections() {
        nodes.get().observer().expireInspections();
    }

    StepRunner executor(ClusterSpec spec) {
        return new NodeExecutor(spec, context.etcd(), () -> nodes.get().hosts());
    }
}
