package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.MemberVersions;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.RoutedHosts;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExpectedOwner;
import dev.quorate.manager.observe.ExternalObserver;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StateDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// An open handle to a cluster, with everything needed to observe it and, if it is managed, to
/// change it.
public final class Cluster implements AutoCloseable {
    private static final int PROBES_MAX = 64;

    private final StateDirectory stateDirectory;
    private final StoredClusterState state;
    private final ClusterPki pki;
    private final Etcd etcd;
    private final Hosts hosts;
    private final Clock clock;
    private final ClusterContext context;

    /// The connection settings of an external cluster at the time it was opened.
    private final Optional<ExternalSpec> external;

    /// The cluster's external dependencies, either real or simulated.
    public record ClusterPorts(Etcd etcd, Host hosts, FanOut fanOut, Clock clock) {}

    private Cluster(
            StateDirectory stateDirectory,
            StoredClusterState state,
            ClusterPki pki,
            Hosts hosts,
            ClusterPorts ports,
            Optional<ExternalSpec> external) {
        this.external = external;
        this.stateDirectory = stateDirectory;
        this.state = state;
        this.pki = pki;
        this.etcd = ports.etcd();
        this.hosts = hosts;
        this.clock = ports.clock();

        this.context =
                new ClusterContext(
                        state,
                        new ClusterContext.Subject() {
                            @Override
                            public ClusterSpec spec() throws IOException {
                                var spec = readSpec(stateDirectory, state, external.isPresent());
                                state.refreshFiles(spec);
                                return spec;
                            }

                            @Override
                            public String managerUid() throws IOException {
                                return stateDirectory.managerUid(state);
                            }

                            @Override
                            public Optional<EndpointsHook> hook(ClusterSpec spec) {
                                return Optional.of(spec.endpointsHook())
                                        .filter(command -> !command.isEmpty())
                                        .map(command ->
                                                new EndpointsHook(
                                                        command,
                                                        state,
                                                        stateDirectory.root(),
                                                        clock));
                            }
                        },
                        etcd,
                        ports.hosts(),
                        ports.fanOut(),
                        MemberCertificates.from(pki),
                        clock);
    }

    /// Refuses a spec file that was edited to change the mode, so that Quorate never takes over an
    /// external cluster.
    private static ClusterSpec readSpec(
            StateDirectory directory, StoredClusterState state, boolean external)
            throws IOException {
        var spec = directory.spec(state);
        if (spec.external().isPresent() != external) {
            throw ErrorCode.SPEC_NOT_APPLICABLE.error(
                    "cluster \"%s\" is %s, but %s says otherwise"
                            .formatted(
                                    state.name(),
                                    external ? "external" : "managed",
                                    state.specFile()),
                    "undo the changes to " + state.specFile());
        }
        return state.onThisMachine(spec);
    }

    /// A request to run an operation.
    ///
    /// @param command the command line, shown to others who find the cluster locked
    /// @param timeout the time after which the operation stops between two steps
    public record Request(Intent intent, String command, String user, Duration timeout) {}

    /// Opens a cluster without contacting its members.
    public static Cluster open(
            StateDirectory stateDirectory, StoredClusterState state, InstantSource clock)
            throws IOException {
        var pki = state.openPki();
        var servers =
                new SshHost.Owner(
                        stateDirectory.root(),
                        state.name(),
                        state.record().uid(),
                        pki::member,
                        clock);
        var hosts =
                new RoutedHosts(new LocalHost(stateDirectory.root(), clock), new SshHost(servers));
        var external =
                state.record().external()
                        ? readSpec(stateDirectory, state, true).external()
                        : Optional.<ExternalSpec>empty();
        var ports =
                new ClusterPorts(
                        new GrpcEtcd(credentials(pki, external)),
                        hosts,
                        FanOut.threads(PROBES_MAX),
                        Clock.of(clock));
        return new Cluster(stateDirectory, state, pki, hosts, ports, external);
    }

    /// Opens a cluster with the given external dependencies.
    public static Cluster open(
            StateDirectory stateDirectory, StoredClusterState state, ClusterPorts ports)
            throws IOException {
        return new Cluster(
                stateDirectory,
                state,
                state.openPki(),
                new LocalHost(stateDirectory.root(), ports.clock()),
                ports,
                Optional.empty());
    }

    /// Returns the client certificate that Quorate uses to connect to the members.
    public static ClientCredentials tls(ClusterPki pki) {
        var pair = pki.client(ClusterPki.OWN_CLIENT);
        return ClientCredentials.mutualTls(
                pair.trustedFile(), pair.certificateFile(), pair.keyFile());
    }

    private static ClientCredentials credentials(ClusterPki pki, Optional<ExternalSpec> external) {
        return external.map(ClientCredentials::of).orElseGet(() -> tls(pki));
    }

    /// Returns the credentials with which Quorate connects to the members.
    public ClientCredentials credentials() {
        return credentials(pki, external);
    }

    /// Returns whether Quorate only backs up this cluster and does not manage it.
    public boolean isExternal() {
        return external.isPresent();
    }

    /// Returns whether this handle uses the endpoints and credentials of the spec.
    boolean connectsAsIn(ClusterSpec spec) {
        return spec.external().equals(external);
    }

    /// @throws OperatorException [Failure#REFUSED] if the cluster is external
    public void requireManaged() {
        if (external.isPresent()) {
            var installation = external.get().installation();
            throw ErrorCode.NOT_APPLICABLE.error(
                    "cluster \"%s\" is external: Quorate backs it up, but %s manages its members and certificates"
                            .formatted(
                                    name(),
                                    installation == ExternalSpec.Installation.OTHER
                                            ? "its owner"
                                            : "its owner (" + installation.label() + ")"),
                    "quorate dr runbook -c %1$s  # how to repair or restore it\nquorate cluster forget %1$s  # stop backing it up"
                            .formatted(name()));
        }
    }

    /// Returns the client endpoints to try. Some may be down, and there may be none. The cluster is
    /// observed first, because another etcd or a member from before a restore may use an address.
    public List<Endpoint> endpoints() throws IOException, InterruptedException {
        if (external.isEmpty()) {
            return observeForStatus(ProbeTimeout.NORMAL).hosts().stream()
                    .filter(HostView::hasCurrentEndpoint)
                    .map(host -> Observer.endpoint(host.spec()))
                    .toList();
        }
        var responding =
                observe(ProbeTimeout.NORMAL).voters().stream()
                        .filter(member -> member.answered().isPresent())
                        .map(MemberView::endpoint)
                        .toList();
        return responding.isEmpty()
                ? external.get().endpoints().stream().map(Endpoint::of).toList()
                : responding;
    }

    /// Returns the members of an external cluster as last observed.
    public KnownMembers knownMembers() throws IOException {
        return external.isEmpty()
                ? KnownMembers.NONE
                : state.knownMembers().ifFrom(external.get().endpoints());
    }

    /// Returns the daemon that currently monitors this cluster, if any.
    public Optional<Holder> daemon() throws IOException {
        return stateDirectory.daemon(state);
    }

    public String name() {
        return state.name();
    }

    public StoredClusterState state() {
        return state;
    }

    /// Returns the certificates, including the changes that other machines have stored.
    public ClusterPki pki() {
        var _ = state.pki();
        return pki;
    }

    public Etcd etcd() {
        return etcd;
    }

    public Hosts hosts() {
        return hosts;
    }

    public ClusterRecord record() throws IOException {
        return context.record();
    }

    public ClusterSpec spec() throws IOException {
        return context.spec();
    }

    /// Returns the backup store in the spec, or else the default one.
    public StoreAddress backupStore() throws IOException {
        return backupStore(spec());
    }

    /// Returns the backup store that the cluster would have with this spec.
    public StoreAddress backupStore(ClusterSpec spec) {
        return spec.backup().store().orElse(new StoreAddress.Directory(stateDirectory.store()));
    }

    public MemberVersions memberVersions() throws IOException {
        return context.memberVersions();
    }

    /// Returns whether any step has been attempted.
    public boolean hasSteps() throws IOException {
        return state.journal().operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .anyMatch(entry -> entry.step().isPresent());
    }

    /// Replaces the spec. The next operation reconciles the cluster with it.
    public void write(ClusterSpec spec) throws IOException {
        stateDirectory.sharing().requireSafe(spec);
        state.write(spec);
    }

    public ExpectedOwner owner() throws IOException {
        return context.owner();
    }

    /// Observes all hosts and members, and marks rolled-back data as corrupt. A call that times out
    /// is retried once. The record is updated if the hosts show that it is outdated, so read it
    /// afterward.
    public ClusterView observe(Duration deadline) throws IOException, InterruptedException {
        return observe(spec(), deadline);
    }

    /// Observes the cluster using a different spec than the stored one.
    public ClusterView observe(ClusterSpec spec, Duration deadline)
            throws IOException, InterruptedException {
        return observe(spec, deadline, brief(deadline), Observer.Purpose.CHANGE);
    }

    /// Observes the cluster for a report. A dead server delays it by no more than the deadline and
    /// its retry.
    public ClusterView observeForStatus(Duration deadline)
            throws IOException, InterruptedException {
        return observeForStatus(deadline, brief(deadline));
    }

    /// @param retry the deadline for a call that failed once
    public ClusterView observeForStatus(Duration deadline, Duration retry)
            throws IOException, InterruptedException {
        return observe(spec(), deadline, retry, Observer.Purpose.STATUS);
    }

    private static Duration brief(Duration deadline) {
        return deadline.compareTo(Probes.BRIEF) < 0 ? deadline : Probes.BRIEF;
    }

    private ClusterView observe(
            ClusterSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        if (external.isPresent()) {
            return observe(external.get(), deadline, retry);
        }
        var view = context.observe(spec, deadline, retry, purpose);
        return state.writable() && ManagedTarget.catchUp(context, spec, view)
                ? context.observe(spec, deadline, retry, purpose)
                : view;
    }

    private ClusterView observe(ExternalSpec spec, Duration deadline, Duration retry)
            throws IOException, InterruptedException {
        var observer =
                new ExternalObserver(
                        new Probes(etcd, retry), spec.endpoints(), clock, context.fanOut());
        var known = knownMembers();
        var view = observer.observe(known, deadline);
        var updated = observer.update(known, view);
        if (!updated.equals(known) && state.writable()) {
            state.write(updated);
        }
        return view;
    }

    /// Returns the context for operations, which exists only for a managed cluster.
    public ClusterContext context() {
        requireManaged();
        return context;
    }

    /// Previews the steps that this intent would take now.
    ///
    /// Refuses at once if a certificate is outside its validity, because waiting for the members
    /// would not help. Starting and stopping processes needs no TLS.
    public PlanPreview preview(Intent intent, ClusterSpec wanted)
            throws IOException, InterruptedException {
        var now = clock.instant();
        if (isExternal() && intent instanceof Intent.Defragment) {
            return PlanPreview.of(
                    wanted, observe(ProbeTimeout.NORMAL), history(intent, Map.of(), now), now);
        }
        requireManaged();
        var seen = state.appliedIndexes();
        var observer = context.observer(intent, wanted, Probes.BRIEF);
        var view =
                ClusterContext.withVersion(
                        intent, observer, observer.observe(wanted, owner(), ProbeTimeout.NORMAL));
        if (state.writable() && ManagedTarget.catchUp(context, wanted, view)) {
            return preview(intent, wanted);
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

    /// Returns the history that a decision would be based on now.
    ///
    /// @param seen the highest applied index of each member, read before the observation
    public ClusterHistory history(Intent intent, Map<MemberId, Long> seen) throws IOException {
        return history(intent, seen, clock.instant());
    }

    private ClusterHistory history(Intent intent, Map<MemberId, Long> seen, Instant now)
            throws IOException {
        return context.historyOf(
                context.historyBuilder(seen), "preview", intent, now, now, List.of());
    }

    /// Returns a member's ID and every name that the journal has for it.
    public Set<String> names(MemberId id) throws IOException {
        var names = new TreeSet<String>();
        names.add(id.toString());
        for (var operation : state.journal().operations()) {
            for (var entry : operation.entries()) {
                entry.step().ifPresent(step -> nameOf(step, id).ifPresent(names::add));
            }
        }
        return names;
    }

    private static Optional<String> nameOf(PlanStep step, MemberId id) {
        return switch (step) {
            case PlanStep.RecordMemberId recordId when recordId.id().equals(id) ->
                    Optional.of(recordId.member());
            case PlanStep.RemoveMember remove when remove.id().equals(id) ->
                    Optional.of(remove.member());
            case PlanStep.PromoteLearner promote when promote.id().equals(id) ->
                    Optional.of(promote.member());
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.StartMember _,
                    PlanStep.StopMember _,
                    PlanStep.AddLearner _,
                    PlanStep.SetDowngrade _,
                    PlanStep.MoveLeader _,
                    PlanStep.CertificateStep _,
                    PlanStep.DatabaseStep _,
                    PlanStep.QuarantineData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.RemoveMember _,
                    PlanStep.PromoteLearner _ ->
                    Optional.empty();
        };
    }

    /// Locks the cluster for a command. The daemon releases its lock after its current step.
    public HeldLock lock(Role role, String what, String person) throws IOException {
        return lock(role, what, person, Duration.ZERO);
    }

    /// @param lockTimeout how long to wait for another command
    public HeldLock lock(Role role, String what, String person, Duration lockTimeout)
            throws IOException {
        try {
            return state.locks().claim(role, what, person, lockTimeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.error(
                    "interrupted while waiting for the lock on cluster %s".formatted(name()),
                    "run the same command again",
                    interrupted);
        }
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

    /// Runs or resumes a defragmentation, which is the only operation on an external cluster. It
    /// excludes snapshots, because a member would stay blocked until it has sent the whole
    /// snapshot.
    ///
    /// @param lock the [Role#OPERATION] lock
    /// @param lockTimeout how long to wait for another command's snapshot
    public OperationReport defragment(
            Request request, HeldLock lock, Duration lockTimeout, OperationListener listener)
            throws IOException, InterruptedException {
        try (var _ = lock(Role.BACKUP, request.command(), request.user(), lockTimeout)) {
            return isExternal()
                    ? context.defragment(
                            request, lock, () -> observe(ProbeTimeout.NORMAL), listener)
                    : context.defragment(request, lock, listener);
        }
    }

    @Override
    public void close() {
        etcd.close();
        hosts.close();
    }
}
