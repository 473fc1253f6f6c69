package dev.quorate.manager.control;

import dev.quorate.SafetyCheck;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.ProbeTimeout;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.node.NodeExecutor;
import dev.quorate.manager.observe.AdoptedObserver;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Observes an adopted cluster through etcd's API, remembers its members, and runs operations on
/// its nodes. The nodes are inspected only for the planner.
public final class AdoptedContext extends ClusterContext {
    private final AdoptedCluster cluster;
    private final ManagerFence fence;

    /// Most StatefulSets with one voter have one replica, so other pods are looked for only once.
    private final AtomicBoolean siblingsProbed = new AtomicBoolean();

    /// The connection settings with which the cluster was opened, or to which it was narrowed.
    private volatile AdoptedAccess access;

    AdoptedContext(AdoptedCluster cluster, AdoptedAccess access, FanOut fanOut) {
        super(cluster.state(), cluster.etcd(), fanOut, cluster.clock());
        this.cluster = cluster;
        this.fence = cluster.newFence();
        this.access = access;
    }

    @Override
    AdoptedSpec spec() throws IOException {
        return cluster.spec();
    }

    @Override
    DataDiagnosis diagnosis() {
        return cluster.nodes().diagnosis();
    }

    @Override
    Optional<ManagerFence> fence() {
        return Optional.of(fence);
    }

    @Override
    Optional<MemberPreflight> preflight() throws IOException {
        return Optional.of(cluster.preflight());
    }

    @Override
    Optional<EndpointsHook> hook(ClusterSpec spec) {
        return Optional.empty();
    }

    void narrowTo(AdoptedAccess narrowed) {
        access = narrowed;
    }

    /// @param retry the deadline for a call that failed once
    ClusterView observe(Duration deadline, Duration retry)
            throws IOException, InterruptedException {
        var observer =
                new AdoptedObserver(
                        new Probes(etcd(), retry), access.endpoints(), clock(), fanOut());
        KnownMembers known = knownMembers();
        ClusterView view = observer.observe(known, deadline);
        if (access.statefulSet().isPresent()
                && view.voters().size() == 1
                && !siblingsProbed.getAndSet(true)) {
            view =
                    observer.observeWithSiblings(
                            known, view, access.statefulSet().get().name(), deadline);
        }
        KnownMembers updated = observer.update(known, view);
        if (!updated.equals(known) && cluster.state().writable()) {
            cluster.state().write(updated);
        }
        return view;
    }

    private ClusterView observe() throws IOException, InterruptedException {
        return cluster.observe(ProbeTimeout.NORMAL);
    }

    List<Endpoint> endpoints() throws IOException, InterruptedException {
        List<Endpoint> responding =
                observe().voters().stream()
                        .filter(member -> member.answered().isPresent())
                        .map(MemberView::endpoint)
                        .toList();
        return responding.isEmpty()
                ? access.endpoints().stream().map(Endpoint::of).toList()
                : responding;
    }

    KnownMembers knownMembers() throws IOException {
        return cluster.state().knownMembers().ifFrom(access.endpoints());
    }

    ClusterView observeFor(Intent intent) throws IOException, InterruptedException {
        if (access.statefulSet().isPresent()) {
            cluster.nodes().stops().expect(stoppedBy(intent));
        }
        ClusterView view = observe();
        return intent.concernsHosts() ? addNodes(view, Observer.Purpose.CHANGE) : view;
    }

    private static List<String> stoppedBy(Intent intent) {
        return switch (intent) {
            case Intent.Stop stop -> stop.hosts();
            case Intent.Restart restart -> restart.hosts();
            default -> intent.joiningHost().stream().toList();
        };
    }

    ClusterView addNodes(ClusterView view, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        if (!cluster.can(Capability.CHANGE_MEMBERS)) {
            return view;
        }
        ClusterView seen = cluster.nodes().observer().addNodes(view, access, purpose);
        if (access.statefulSet().isEmpty()
                || !seen.quorum().held()
                || seen.hosts().stream().noneMatch(seen::lacksWritesOf)) {
            return seen;
        }
        // A volume is read many seconds after the probes, so a pod that still replicates seems
        // ahead.
        return seen.probedAgain(observe());
    }

    void expireInspections() {
        cluster.nodes().observer().expireInspections();
    }

    /// Runs an operation, or resumes it if it was interrupted. The owner provides the binaries.
    public OperationReport run(Request request, HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        AdoptedSpec spec = spec();
        return run(
                request,
                lock,
                open(request, spec, lock),
                () -> observeFor(request.intent()),
                executor(spec, request.intent().waives(SafetyCheck.UNREACHABLE_HOSTS)),
                listener);
    }

    @Override
    public OperationReport defragment(Request request, HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        return run(request, lock, listener);
    }

    StepRunner executor(AdoptedSpec spec) {
        return executor(spec, /* abandons= */ false);
    }

    private StepRunner executor(AdoptedSpec spec, boolean abandons) {
        return new NodeExecutor(spec, etcd(), cluster::nodes, abandons);
    }

    @Override
    void close() {
        cluster.close();
    }
}
