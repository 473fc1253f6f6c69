package dev.quorate.manager.control;

import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.MemberVersions;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.ProbeTimeout;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExpectedOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A cluster whose hosts, binaries, flags and certificates Quorate chooses.
public final class ManagedCluster extends Cluster {
    private final ManagerFence fence;
    private final ManagedContext context;

    /// Opens the cluster without reading its spec, so that a damaged spec does not lock it.
    ManagedCluster(ManagerState managerState, StoredClusterState state, ClusterConnector connector)
            throws IOException {
        ClusterPki pki = state.openPki();
        super(managerState, state, connector, pki, tls(pki));
        this.fence = newFence();
        this.context =
                new ManagedContext(
                        state,
                        new StoredSubject(),
                        etcd(),
                        hosts(),
                        connector.fanOut(),
                        MemberCertificates.from(pki),
                        clock());
    }

    private final class StoredSubject implements ManagedContext.Subject {
        private final DataDiagnosis diagnosis = diagnosisOf(new DataDiagnosis.OnHosts(hosts()));

        @Override
        public ManagedSpec spec() throws IOException {
            return ManagedCluster.this.spec();
        }

        @Override
        public String managerUid() throws IOException {
            return managerState().managerUid(state());
        }

        @Override
        public DataDiagnosis diagnosis() {
            return diagnosis;
        }

        @Override
        public Optional<ManagerFence> fence() {
            return Optional.of(fence);
        }

        @Override
        public Optional<MemberPreflight> preflight() throws IOException {
            return Optional.of(ManagedCluster.this.preflight());
        }

        @Override
        public Optional<EndpointsHook> hook(ClusterSpec spec) {
            if (spec.endpointsHook().isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    new EndpointsHook(
                            spec.endpointsHook(), state(), managerState().root(), clock()));
        }
    }

    @Override
    public ManagedSpec spec() throws IOException {
        ManagedSpec spec =
                switch (managerState().spec(state())) {
                    case ManagedSpec managed -> managed;
                    case AdoptedSpec _ -> throw otherKindInSpec(state(), "managed");
                };
        state().refreshFiles(spec);
        return spec;
    }

    @Override
    public boolean can(Capability wanted) {
        return true;
    }

    @Override
    public void require(Capability wanted) {}

    @Override
    public ManagedContext context() {
        return context;
    }

    @Override
    public Hosts hosts() {
        return super.hosts();
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException, InterruptedException {
        return hosts().log(host, linesMax);
    }

    @Override
    public List<Endpoint> endpoints() throws IOException, InterruptedException {
        return observeForStatus(ProbeTimeout.NORMAL).hosts().stream()
                .filter(HostView::hasCurrentEndpoint)
                .map(host -> Observer.endpoint(host.spec()))
                .toList();
    }

    @Override
    public ClusterView observeWithHosts(Duration deadline)
            throws IOException, InterruptedException {
        return observe(deadline);
    }

    /// Observes the cluster using a different spec than the stored one.
    public ClusterView observe(ManagedSpec spec, Duration deadline)
            throws IOException, InterruptedException {
        return observe(spec, deadline, brief(deadline), Observer.Purpose.CHANGE);
    }

    @Override
    ClusterView observe(Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        return observe(spec(), deadline, retry, purpose);
    }

    private ClusterView observe(
            ManagedSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        ClusterView view = context.observe(spec, deadline, retry, purpose);
        // Every observation keeps what the hosts say about this manager.
        var _ = new ClaimState(state()).compare(view);
        if (state().writable() && ManagedDriver.catchUp(context, spec, view)) {
            return context.observe(spec, deadline, retry, purpose);
        }
        return view;
    }

    @Override
    public MemberPreflight preflight() throws IOException {
        return new MemberPreflight(spec(), pki(), etcd(), view -> view, clock());
    }

    @Override
    public PlanPreview preview(Intent intent) throws IOException, InterruptedException {
        return preview(intent, spec());
    }

    /// Previews the steps that this intent would take now, with another spec than the stored one.
    ///
    /// Refuses at once if a certificate is outside its validity, because waiting for the members
    /// would not help. Starting and stopping processes needs no TLS.
    public PlanPreview preview(Intent intent, ManagedSpec wanted)
            throws IOException, InterruptedException {
        var now = clock().instant();

        var seen = state().appliedIndexes();
        var observer = context.observer(intent, wanted, Probes.BRIEF);
        var view =
                ManagedContext.withVersion(
                        intent,
                        observer,
                        observer.observe(wanted, context.owner(), ProbeTimeout.NORMAL));
        if (state().writable() && ManagedDriver.catchUp(context, wanted, view)) {
            return preview(intent, wanted);
        }
        Optional<Decision.Refuse> deposed = fence.refusal(view);
        if (deposed.isPresent()) {
            return new PlanPreview(List.of(), deposed.get());
        }
        var preview = context.preview(wanted, view, history(intent, seen, now), now);
        var steps =
                intent instanceof Intent.Start ? preview.steps() : preview.steps().subList(0, 0);
        boolean needsNoTls =
                intent instanceof Intent.Stop
                        || intent instanceof Intent.Destroy
                        || (intent instanceof Intent.RotateCa rotate && rotate.outage());
        if (needsNoTls) {
            return preview;
        }
        List<Usable> certificates = CertificateValidity.read(wanted, openedPki(), now);
        List<Usable> forClients = CertificateValidity.readForClients(wanted, openedPki(), now);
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
                || ClusterContext.continues(state().journal().open(), intent);
    }

    /// Returns the client certificate that Quorate uses to connect to the members.
    public static ClientCredentials tls(ClusterPki pki) {
        var pair = pki.client(ClusterPki.OWN_CLIENT);
        return ClientCredentials.mutualTls(
                pair.trustedFile(), pair.certificateFile(), pair.keyFile());
    }

    public MemberVersions memberVersions() throws IOException {
        return context.memberVersions();
    }

    public ExpectedOwner owner() throws IOException {
        return context.owner();
    }

    /// Runs an operation, or resumes it if it was interrupted.
    ///
    /// @param lock the [Role#OPERATION] lock, taken before the spec was changed
    /// @param binaries the binaries for every member that is started
    /// @param restoredData the restored data; empty for other operations
    public OperationReport run(
            Request request,
            HeldLock lock,
            EtcdBinaries binaries,
            Optional<RestoredData> restoredData,
            OperationListener listener)
            throws IOException, InterruptedException {
        return context().run(request, lock, _ -> binaries, restoredData, listener);
    }
}
