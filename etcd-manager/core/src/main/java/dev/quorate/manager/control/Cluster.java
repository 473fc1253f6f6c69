package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// An open handle to a cluster, with what both kinds share: the state, the connection to etcd, the
/// locks and the backup settings. Code that works on only one kind takes a [ManagedCluster] or an
/// [AdoptedCluster].
public abstract sealed class Cluster implements AutoCloseable
        permits ManagedCluster, AdoptedCluster {

    /// The timeout for probing one member. Only a hung member takes this long.
    public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    /// The default time that a member has to respond to a status request. A member that misses it
    /// is probed again with more time.
    public static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);

    private final ManagerState managerState;
    private final StoredClusterState state;
    private final ClusterPki pki;
    private final Etcd etcd;
    private final Hosts hosts;
    private final SshHost.Owner hostOwner;
    private final Clock clock;

    private final ClusterConnector connector;
    private final ClientCredentials credentials;

    Cluster(
            ManagerState managerState,
            StoredClusterState state,
            ClusterConnector connector,
            ClusterPki pki,
            ClientCredentials credentials)
            throws IOException {
        this.managerState = managerState;
        this.state = state;
        this.connector = connector;
        this.pki = pki;
        this.clock = connector.clock();
        this.credentials = credentials;
        this.etcd = connector.etcd().connect(credentials);
        this.hostOwner =
                new SshHost.Owner(
                        managerState.root(),
                        state.name(),
                        state.record().uid(),
                        pki::member,
                        new ClaimState(state),
                        clock);
        this.hosts = connector.hosts().connect(hostOwner);
    }

    /// Returns the refusal of a spec file that was edited to change the kind of the cluster, so
    /// that Quorate never takes over an adopted cluster.
    ///
    /// @param recorded `managed` or `adopted`
    static OperatorException otherKindInSpec(StoredClusterState state, String recorded) {
        return ErrorCode.SPEC_NOT_APPLICABLE.error(
                "cluster \"%s\" is %s, but %s says otherwise"
                        .formatted(state.name(), recorded, state.specFile()),
                Remedy.check("undo the changes to " + state.specFile()));
    }

    /// A request to run an operation.
    ///
    /// @param command the command line, shown to others who find the cluster locked
    /// @param timeout the time after which the operation stops between two steps
    /// @param overridesPreflight whether the operator has overridden the [MemberPreflight]
    public record Request(
            Intent intent,
            String command,
            String user,
            Duration timeout,
            boolean overridesPreflight) {

        public Request(Intent intent, String command, String user, Duration timeout) {
            this(intent, command, user, timeout, false);
        }
    }

    /// Returns the credentials with which Quorate connects to the members.
    public ClientCredentials credentials() {
        return credentials;
    }

    /// Returns whether Quorate may do this with the cluster, as decided when it was opened.
    public abstract boolean can(Capability wanted);

    /// @throws OperatorException [Failure#REFUSED] if this is up to the cluster's owner
    public abstract void require(Capability wanted);

    public Clock clock() {
        return clock;
    }

    public ManagerState managerState() {
        return managerState;
    }

    /// Returns the client endpoints to try. Some may be down, and there may be none. The cluster is
    /// observed first, because another etcd or a member from before a restore may use an address.
    public abstract List<Endpoint> endpoints() throws IOException, InterruptedException;

    /// Returns the daemon that currently monitors this cluster, if any.
    public Optional<Holder> daemon() throws IOException {
        return managerState.daemon(state);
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

    /// Returns the certificates as they were last read from the state.
    ClusterPki openedPki() {
        return pki;
    }

    Hosts hosts() {
        return hosts;
    }

    SshHost.Owner hostOwner() {
        return hostOwner;
    }

    ClusterConnector connector() {
        return connector;
    }

    ManagerFence newFence() {
        return new ManagerFence(
                new ClaimState(state), hosts, () -> connector.publisher().publish(this));
    }

    DataDiagnosis diagnosisOf(DataDiagnosis.Source source) {
        return new DataDiagnosis(
                source, connector.data().reader(state), state, connector.fanOut(), clock);
    }

    /// Returns the access to the fencing tokens on the hosts of a spec of this cluster.
    public HostClaims hostClaims(ClusterSpec spec) {
        HostClaims.Tokens tokens = new HostClaims.OnHosts(hosts);
        if (spec instanceof AdoptedSpec adopted && !adopted.accessibleHosts().isEmpty()) {
            tokens = connector.nodes().connect(hostOwner, adopted.access());
        }
        return new HostClaims(spec.accessibleHosts(), tokens, connector.fanOut());
    }

    /// Returns the last lines of the log of the member on a host.
    public abstract List<String> log(HostSpec host, int linesMax)
            throws IOException, InterruptedException;

    /// Like [#observe(Duration)], but also inspects the nodes of an adopted cluster.
    public abstract ClusterView observeWithHosts(Duration deadline)
            throws IOException, InterruptedException;

    public ClusterRecord record() throws IOException {
        return state.record();
    }

    /// Reads the stored spec.
    ///
    /// @throws OperatorException if it is invalid, or describes the other kind of cluster
    public abstract ClusterSpec spec() throws IOException;

    /// Returns the backup store in the spec, or else the default one.
    public StoreAddress backupStore() throws IOException {
        return managerState.storeOf(spec());
    }

    /// Replaces the spec with one that weakens nothing. The next operation reconciles the cluster
    /// with it.
    public void write(ClusterSpec spec) throws IOException {
        write(spec, SettingsConfirmation.NONE);
    }

    /// @throws OperatorException if the spec weakens protection beyond the confirmation
    public void write(ClusterSpec spec, SettingsConfirmation confirmation) throws IOException {
        managerState.sharing().requireSafe(spec);
        new SettingsGate(state).store(spec, confirmation);
    }

    /// Returns the age recipients of new backups; empty for plain text. They may come from the
    /// repository.
    public List<String> recipients() throws IOException {
        return new SettingsGate(state).recipients(spec());
    }

    /// Observes all hosts and members, and marks rolled-back data as corrupt. A call that times out
    /// is retried once. The record is updated if the hosts show that it is outdated, so read it
    /// afterward.
    public ClusterView observe(Duration deadline) throws IOException, InterruptedException {
        return observe(deadline, brief(deadline), Observer.Purpose.CHANGE);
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
        return observe(deadline, retry, Observer.Purpose.STATUS);
    }

    abstract ClusterView observe(Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException;

    /// Returns the deadline for the retry of a call.
    static Duration brief(Duration deadline) {
        return deadline.compareTo(Probes.BRIEF) < 0 ? deadline : Probes.BRIEF;
    }

    /// Returns the checks that precede the stop of a member, or a rewrite of its database.
    public abstract MemberPreflight preflight() throws IOException;

    /// Previews the steps that this intent would take now, with the stored spec.
    public abstract PlanPreview preview(Intent intent) throws IOException, InterruptedException;

    /// Returns the context for operations.
    public abstract ClusterContext context();

    /// Returns the history that a decision would be based on now.
    ///
    /// @param seen the highest applied index of each member, read before the observation
    public ClusterHistory history(Intent intent, Map<MemberId, Long> seen) throws IOException {
        return history(intent, seen, clock.instant());
    }

    ClusterHistory history(Intent intent, Map<MemberId, Long> seen, Instant now)
            throws IOException {
        return context()
                .historyOf(context().historyBuilder(seen), "preview", intent, now, now, List.of());
    }

    /// Locks the cluster for a command. The daemon releases its lock after its current step.
    public HeldLock lock(Role role, String what, String person) throws IOException {
        return lock(role, what, person, Duration.ZERO);
    }

    /// @param lockTimeout how long to wait for another command
    /// @throws OperatorException if a replaced or outdated manager asks for [Role#OPERATION]
    public HeldLock lock(Role role, String what, String person, Duration lockTimeout)
            throws IOException {
        if (role == Role.OPERATION) {
            new ClaimState(state).requireCurrent();
        }
        return take(role, what, person, lockTimeout);
    }

    /// Takes the [Role#OPERATION] lock in order to take over or to retire, which any manager may
    /// do.
    public HeldLock lockForHandover(String what, String person, Duration lockTimeout)
            throws IOException {
        return take(Role.OPERATION, what, person, lockTimeout);
    }

    private HeldLock take(Role role, String what, String person, Duration lockTimeout)
            throws IOException {
        try {
            return state.locks().acquire(role, what, person, lockTimeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.error(
                    "interrupted while waiting for the lock on cluster %s".formatted(name()),
                    Remedy.check("run the same command again"),
                    interrupted);
        }
    }

    /// Runs or resumes a defragmentation. It excludes snapshots, because a member would stay
    /// blocked until it has sent the whole snapshot.
    ///
    /// @param lock the [Role#OPERATION] lock
    /// @param lockTimeout how long to wait for another command's snapshot
    public OperationReport defragment(
            Request request, HeldLock lock, Duration lockTimeout, OperationListener listener)
            throws IOException, InterruptedException {
        try (var _ = lock(Role.BACKUP, request.command(), request.user(), lockTimeout)) {
            return context().defragment(request, lock, listener);
        }
    }

    @Override
    public void close() {
        etcd.close();
        hosts.close();
    }
}
