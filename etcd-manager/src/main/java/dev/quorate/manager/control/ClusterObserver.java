package dev.quorate.manager.control;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExternalObserver;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Observes a managed or an external cluster for its [Cluster] handle, and previews plans.
record ClusterObserver(
        ClusterContext context, StoredClusterState state, Optional<ExternalSpec> external) {
    List<Endpoint> endpoints() throws IOException, InterruptedException {
        if (external.isEmpty()) {
            return observe(Observer.Purpose.STATUS).hosts().stream()
                    .filter(HostView::hasCurrentEndpoint)
                    .map(host -> Observer.endpoint(host.spec()))
                    .toList();
        }
        var responding =
                observe(Observer.Purpose.CHANGE).voters().stream()
                        .filter(member -> member.answered().isPresent())
                        .map(MemberView::endpoint)
                        .toList();
        return responding.isEmpty()
                ? external.get().endpoints().stream().map(Endpoint::of).toList()
                : responding;
    }

    KnownMembers knownMembers() throws IOException {
        return external.isEmpty()
                ? KnownMembers.NONE
                : state.knownMembers().ifFrom(external.get().endpoints());
    }

    private ClusterView observe(Observer.Purpose purpose) throws IOException, InterruptedException {
        return observe(context.spec(), ProbeTimeout.NORMAL, brief(ProbeTimeout.NORMAL), purpose);
    }

    static Duration brief(Duration deadline) {
        return deadline.compareTo(Probes.BRIEF) < 0 ? deadline : Probes.BRIEF;
    }

    ClusterView observe(
            ClusterSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        if (external.isPresent()) {
            return observe(external.get(), deadline, retry);
        }
        var managed = spec.requireManaged();
        var view = context.observe(managed, deadline, retry, purpose);
        return state.writable() && ManagedTarget.catchUp(context, managed, view)
                ? context.observe(managed, deadline, retry, purpose)
                : view;
    }

    private ClusterView observe(ExternalSpec spec, Duration deadline, Duration retry)
            throws IOException, InterruptedException {
        var observer =
                new ExternalObserver(
                        new Probes(context.etcd(), retry),
                        spec.endpoints(),
                        context.clock(),
                        context.fanOut());
        var known = knownMembers();
        var view = observer.observe(known, deadline);
        var updated = observer.update(known, view);
        if (!updated.equals(known) && state.writable()) {
            state.write(updated);
        }
        return view;
    }

    /// Previews the steps that this intent would take now.
    ///
    /// Refuses at once if a certificate is outside its validity, because waiting for the members
    /// would not help. Starting and stopping processes needs no TLS.
    PlanPreview preview(Intent intent, ClusterSpec spec, ClusterPki pki)
            throws IOException, InterruptedException {
        var now = context.clock().instant();
        if (!(spec instanceof ManagedSpec wanted)) {
            return PlanPreview.of(
                    spec, observe(Observer.Purpose.CHANGE), history(intent, Map.of(), now), now);
        }

        var seen = state.appliedIndexes();
        var observer = context.observer(intent, wanted, Probes.BRIEF);
        var view =
                ClusterContext.withVersion(
                        intent,
                        observer,
                        observer.observe(wanted, context.owner(), ProbeTimeout.NORMAL));
        if (state.writable() && ManagedTarget.catchUp(context, wanted, view)) {
            return preview(intent, wanted, pki);
        }
        var preview = PlanPreview.of(wanted, view, history(intent, seen, now), now);
        var steps =
                intent instanceof Intent.Start ? preview.steps() : preview.steps().subList(0, 0);
        return CertificateValidity.check(
                        wanted, CertificateValidity.read(wanted, pki, now), view, now)
                .filter(_ -> !(intent instanceof Intent.Stop || intent instanceof Intent.Destroy))
                .filter(_ -> !(intent instanceof Intent.RotateCa rotate && rotate.outage()))
                .map(refusal -> new PlanPreview(steps, refusal))
                .orElse(preview);
    }

    ClusterHistory history(Intent intent, Map<MemberId, Long> seen, Instant now)
            throws IOException {
        return context.historyOf(
                context.historyBuilder(seen), "preview", intent, now, now, List.of());
    }
}
