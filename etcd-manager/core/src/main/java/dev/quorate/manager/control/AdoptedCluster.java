package dev.quorate.manager.control;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.node.NodeAccess;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.node.NodeObserver;
import dev.quorate.manager.node.UpcomingStops;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.AdoptedRefusals;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// A cluster that its owner has installed. Quorate backs it up, and changes only what the
/// installation allows; see [Capability].
public final class AdoptedCluster extends Cluster {
    /// The spec at the time the cluster was opened.
    private final AdoptedSpec opened;

    private final AdoptedContext context;
    private @Nullable NodeAccess nodes;

    AdoptedCluster(ManagerState managerState, StoredClusterState state, ClusterConnector connector)
            throws IOException {
        ClusterPki pki = state.openPki();
        AdoptedSpec spec = readSpec(managerState, state);
        super(managerState, state, connector, pki, ClientCredentials.of(spec.access()));
        this.opened = spec;
        this.context = new AdoptedContext(this, spec.access(), connector.fanOut());
    }

    private static AdoptedSpec readSpec(ManagerState managerState, StoredClusterState state)
            throws IOException {
        return switch (managerState.spec(state)) {
            case AdoptedSpec adopted -> state.onThisMachine(adopted);
            case ManagedSpec _ -> throw otherKindInSpec(state, "adopted");
        };
    }

    @Override
    public AdoptedSpec spec() throws IOException {
        AdoptedSpec spec = readSpec(managerState(), state());
        state().refreshFiles(spec);
        return spec;
    }

    @Override
    public boolean can(Capability wanted) {
        return opened.can(wanted);
    }

    @Override
    public void require(Capability wanted) {
        if (!can(wanted)) {
            throw new AdoptedRefusals(name(), opened.access()).lacks(wanted);
        }
    }

    /// Returns the refusal of a change to a member that has no node or pod.
    public OperatorException noHostFor(String member) {
        return new AdoptedRefusals(name(), opened.access()).noHostFor(member);
    }

    /// Returns the refusal of an operation that only a managed cluster supports.
    public OperatorException notManaged() {
        return new AdoptedRefusals(name(), opened.access()).notManaged();
    }

    @Override
    public AdoptedContext context() {
        return context;
    }

    /// Returns another handle, with the current endpoints and credentials.
    AdoptedCluster reopen() throws IOException {
        return new AdoptedCluster(managerState(), state(), connector());
    }

    /// Returns whether this handle uses the endpoints and credentials of the spec.
    boolean connectsAsIn(AdoptedSpec spec) {
        return spec.access().equals(opened.access());
    }

    @Override
    public List<Endpoint> endpoints() throws IOException, InterruptedException {
        return context.endpoints();
    }

    /// Returns the members as last observed.
    public KnownMembers knownMembers() throws IOException {
        return context.knownMembers();
    }

    /// Opens a kubeadm or systemd node, without contacting it.
    public AdoptedNode node(HostSpec host) {
        return new AdoptedNode(host, hostOwner(), opened.access().systemdUnit());
    }

    /// Returns the access to the nodes. It connects on first use, because most commands need none.
    synchronized NodeAccess nodes() {
        if (nodes == null) {
            nodes = connect(opened.access());
        }
        return nodes;
    }

    private NodeAccess connect(AdoptedAccess access) {
        NodeHosts connected = connector().nodes().connect(hostOwner(), access);
        DataDiagnosis diagnosis = diagnosisOf(connected);
        var stops = new UpcomingStops();
        return new NodeAccess(
                connected,
                diagnosis,
                new NodeObserver(
                        state(),
                        etcd(),
                        connected,
                        stops,
                        diagnosis,
                        connector().fanOut(),
                        clock()),
                stops);
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException, InterruptedException {
        return nodes().hosts().log(host, linesMax);
    }

    @Override
    ClusterView observe(Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        // Reading the spec updates this machine's copies of the credentials.
        var _ = spec();
        return context.observe(deadline, retry);
    }

    @Override
    public ClusterView observeWithHosts(Duration deadline)
            throws IOException, InterruptedException {
        return observeWithHosts(spec(), deadline);
    }

    /// Adds the nodes or pods to a view for a report. The volume of a pod gets only a short time,
    /// and is checked for corruption if nothing else explains a failure. While an operation runs,
    /// no volume is read, because its Jobs have the same names.
    ///
    /// @throws OperatorException if the pods cannot be listed
    public ClusterView withNodesForStatus(ClusterView view)
            throws IOException, InterruptedException {
        if (state().locks().holder(Role.OPERATION).isPresent()) {
            return withNodesOnly(view);
        }
        return nodes().diagnosis()
                .examineForReport(context.addNodes(view, Observer.Purpose.STATUS));
    }

    /// Adds the nodes or pods to a view, and reads no volume.
    public ClusterView withNodesOnly(ClusterView view) throws IOException, InterruptedException {
        return context.addNodes(view, Observer.Purpose.MONITOR);
    }

    /// Observes the members, and inspects the nodes of a spec that may differ from the stored one.
    public ClusterView observeWithHosts(AdoptedSpec spec, Duration deadline)
            throws IOException, InterruptedException {
        ClusterView view = context.observe(deadline, brief(deadline));
        if (!spec.can(Capability.CHANGE_MEMBERS)) {
            return view;
        }
        NodeAccess access = connectsAsIn(spec) ? nodes() : connect(spec.access());
        return access.observer().addNodes(view, spec.access(), Observer.Purpose.CHANGE);
    }

    @Override
    public MemberPreflight preflight() throws IOException {
        // The volumes of healthy pods are not read, and a defragmentation needs no rights in
        // Kubernetes.
        return new MemberPreflight(
                spec(),
                pki(),
                etcd(),
                view ->
                        opened.isStatefulSet()
                                ? view
                                : context.addNodes(view, Observer.Purpose.CHANGE),
                clock());
    }

    /// @throws OperatorException [Failure#REFUSED] if the installation manages its members itself
    @Override
    public PlanPreview preview(Intent intent) throws IOException, InterruptedException {
        if (intent.concernsHosts()) {
            require(Capability.CHANGE_MEMBER_LIST);
        }
        Instant now = clock().instant();
        return context.preview(
                spec(), context.observeFor(intent), history(intent, Map.of(), now), now);
    }

    @Override
    public void close() {
        synchronized (this) {
            if (nodes != null) {
                nodes.hosts().close();
            }
        }
        super.close();
    }

    /// Replaces the hosts and endpoints, also for this handle.
    ///
    /// @param leftOut the endpoints of the members that a restore leaves out
    public void narrow(List<HostSpec> hosts, List<URI> endpoints, List<String> leftOut)
            throws IOException {
        AdoptedSpec spec = spec();
        AdoptedAccess access = spec.access().withHosts(hosts).withEndpoints(endpoints);
        write(spec.withAccess(access));
        state().write(KnownMembers.without(endpoints, leftOut, clock().instant()));
        context.narrowTo(access);
    }

    /// Updates the record with the progress of a restore on the nodes, which another machine may
    /// have run.
    public void catchUp() throws IOException, InterruptedException {
        connector().nodes().catchUp(this);
    }
}
