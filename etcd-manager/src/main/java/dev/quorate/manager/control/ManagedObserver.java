package dev.quorate.manager.control;

import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Observes a cluster through its hosts and its members.
record ManagedObserver(ClusterContext context, StoredClusterState state)
        implements ClusterObserver {
    @Override
    public ClusterView observe(
            ClusterSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        ManagedSpec managed = spec.requireManaged();
        ClusterView view = context.observe(managed, deadline, retry, purpose);
        // Every observation keeps what the hosts say about this manager.
        var _ = state.claims().compare(view);
        if (state.writable() && ManagedDriver.catchUp(context, managed, view)) {
            return context.observe(managed, deadline, retry, purpose);
        }
        return view;
    }

    @Override
    public List<Endpoint> endpoints() throws IOException, InterruptedException {
        return observe(Observer.Purpose.STATUS).hosts().stream()
                .filter(HostView::hasCurrentEndpoint)
                .map(host -> Observer.endpoint(host.spec()))
                .toList();
    }

    @Override
    public KnownMembers knownMembers() {
        return KnownMembers.NONE;
    }

    @Override
    public OperationReport defragment(
            Cluster.Request request, LockManager.HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        return context.defragment(request, lock, listener);
    }

    /// Refuses at once if a certificate is outside its validity, because waiting for the members
    /// would not help. Starting and stopping processes needs no TLS.
    @Override
    public PlanPreview preview(Intent intent, ClusterSpec spec, ClusterPki pki)
            throws IOException, InterruptedException {
        var now = context.clock().instant();
        ManagedSpec wanted = spec.requireManaged();

        var seen = state.appliedIndexes();
        var observer = context.observer(intent, wanted, Probes.BRIEF);
        var view =
                ClusterContext.withVersion(
                        intent,
                        observer,
                        observer.observe(wanted, context.owner(), ProbeTimeout.NORMAL));
        if (state.writable() && ManagedDriver.catchUp(context, wanted, view)) {
            return preview(intent, wanted, pki);
        }
        Optional<Decision.Refuse> deposed = context.subject().fence().orElseThrow().refusal(view);
        if (deposed.isPresent()) {
            return new PlanPreview(List.of(), deposed.get());
        }
        var preview = PlanPreview.of(wanted, view, history(intent, seen, now), now);
        var steps =
                intent instanceof Intent.Start ? preview.steps() : preview.steps().subList(0, 0);
        boolean needsNoTls =
                intent instanceof Intent.Stop
                        || intent instanceof Intent.Destroy
                        || (intent instanceof Intent.RotateCa rotate && rotate.outage());
        if (needsNoTls) {
            return preview;
        }
        List<Usable> certificates = CertificateValidity.read(wanted, pki, now);
        List<Usable> forClients = CertificateValidity.readForClients(wanted, pki, now);
        boolean connects = CertificateValidity.check(wanted, forClients, view, now).isEmpty();
        if (connects && mayIgnorePeerCertificates(intent, preview)) {
            return preview;
        }
        return CertificateValidity.check(wanted, certificates, view, now)
                .map(refusal -> new PlanPreview(steps, refusal))
                .orElse(preview);
    }

    /// Returns true if the [MemberPreflight] decides about them, which an operator can override, or
    /// if the plan changes nothing or continues the interrupted operation.
    private boolean mayIgnorePeerCertificates(Intent intent, PlanPreview preview)
            throws IOException {
        if (preview.end() instanceof Decision.Refuse) {
            return false;
        }
        return preview.steps().isEmpty()
                || preview.steps().stream()
                        .anyMatch(next -> MemberPreflight.guards(intent, next.step()))
                || ClusterContext.continues(state.journal().open(), intent);
    }
}
