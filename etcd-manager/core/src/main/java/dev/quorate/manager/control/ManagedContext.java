package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.OperatorException;
import dev.quorate.manager.apply.DatabaseMaintainer;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.MemberFlags;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.MemberRecordTemplate;
import dev.quorate.manager.apply.MemberVersions;
import dev.quorate.manager.apply.MembershipChanger;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.ProbeTimeout;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.apply.StagedMembers;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.control.OperationRunner.RunControl;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExpectedOwner;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RollbackDetector;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;

/// Observes a managed cluster through its hosts, and runs operations there. All external
/// dependencies are interfaces, so the same code runs against real machines and in the simulation.
public final class ManagedContext extends ClusterContext {
    private final Subject subject;
    private final Host hosts;
    private final MemberCertificates certificates;

    /// Provides the current spec, the manager's ID and the checks that precede a step.
    public interface Subject {
        ManagedSpec spec() throws IOException;

        /// Returns this manager's ID as the hosts record it.
        String managerUid() throws IOException;

        /// Returns the same instance for each call.
        DataDiagnosis diagnosis();

        /// Returns empty if no other manager can exist.
        default Optional<ManagerFence> fence() {
            return Optional.empty();
        }

        /// Returns empty if the members have no certificates and no logins.
        default Optional<MemberPreflight> preflight() throws IOException {
            return Optional.empty();
        }

        /// Returns the spec's hook, or empty if it has none.
        default Optional<EndpointsHook> hook(ClusterSpec spec) {
            return Optional.empty();
        }
    }

    public ManagedContext(
            ClusterState state,
            Subject subject,
            Etcd etcd,
            Host hosts,
            FanOut fanOut,
            MemberCertificates certificates,
            Clock clock) {
        super(state, etcd, fanOut, clock);
        this.subject = subject;
        this.hosts = hosts;
        this.certificates = certificates;
    }

    @Override
    ManagedSpec spec() throws IOException {
        return subject.spec();
    }

    @Override
    DataDiagnosis diagnosis() {
        return subject.diagnosis();
    }

    @Override
    Optional<ManagerFence> fence() {
        return subject.fence();
    }

    @Override
    Optional<MemberPreflight> preflight() throws IOException {
        return subject.preflight();
    }

    @Override
    Optional<EndpointsHook> hook(ClusterSpec spec) {
        return subject.hook(spec);
    }

    MemberCertificates certificates() {
        return certificates;
    }

    Host hosts() {
        return hosts;
    }

    ExpectedOwner owner() throws IOException {
        var record = state().record();
        return new ExpectedOwner(subject.managerUid(), record.uid(), record.incarnation());
    }

    /// @param retry see [Probes]
    Observer observer(ManagedSpec spec, Duration retry) {
        return new Observer(
                new Probes(etcd(), retry),
                hosts,
                clock(),
                fanOut(),
                (host, member) -> MemberFlags.running(spec, host, member, certificates),
                this::recordedClusterId,
                diagnosis()::mark);
    }

    /// Returns an observer that reports drift from the settings that the intent asks for.
    Observer observer(Intent intent, ManagedSpec spec, Duration retry) {
        return observer(
                intent instanceof Intent.Rollout rollout ? rollout.to().applyTo(spec) : spec,
                retry);
    }

    /// Observes all hosts and members, and marks rolled-back data as corrupt.
    ClusterView observe(
            ManagedSpec spec, Duration deadline, Duration retry, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        // Read the indexes first. Progress recorded during the observation would look like a
        // rollback.
        var seen = state().appliedIndexes();
        return RollbackDetector.markRolledBack(
                observer(spec, retry).observe(spec, owner(), deadline, purpose),
                seen,
                ConditionTracker.conditions(state()));
    }

    /// Adds the cluster version to a view if the intent needs it.
    static ClusterView withVersion(Intent intent, Observer observer, ClusterView view)
            throws InterruptedException {
        return intent instanceof Intent.Rollout rollout && rollout.upgrade()
                ? observer.withClusterVersion(view, ProbeTimeout.NORMAL)
                : view;
    }

    /// Returns a way to stage the data of all members at once.
    public StagedMembers staging(RestoredData tool, ManagedSpec spec, HeldLock lock) {
        return new StagedMembers(tool, spec, hosts.fenced(lock), fanOut());
    }

    MemberVersions memberVersions() throws IOException {
        return JournalSummary.of(state().journal().operations()).rollouts().versions();
    }

    /// Returns etcd's cluster ID according to the journal, or empty if that is unreadable or has
    /// none.
    public Optional<Long> recordedClusterId() {
        try {
            var record = state().record();
            var recorded = Optional.<Long>empty();
            // An in-place restore gives the cluster a new ID, and may be missing from the journal.
            var current = record.inPlace().isEmpty();
            for (var operation : state().journal().operations()) {
                if (operation.planned()
                        && operation.intent()
                                instanceof Intent.Restore(var incarnation, var _, var _)) {
                    current = incarnation.equals(record.incarnation());
                }
                for (var entry : operation.entries()) {
                    if (current
                            && entry.step().orElse(null) instanceof PlanStep.RecordMemberId step) {
                        recorded = Optional.of(step.clusterId());
                    }
                }
            }
            return recorded;
        } catch (IOException | OperatorException unreadable) {
            return Optional.empty();
        }
    }

    /// Runs an operation, or resumes it if it was interrupted.
    ///
    /// @param lock the [Role#OPERATION] lock, taken before the spec was changed
    /// @param binaries provides the version that each member is started with
    /// @param restoredData the restored data; empty for other operations
    public OperationReport run(
            Request request,
            HeldLock lock,
            ClusterReconciler.Binaries binaries,
            Optional<RestoredData> restoredData,
            OperationListener listener)
            throws IOException, InterruptedException {
        var spec = spec();
        // Indexes observed during the operation are also used to detect rollbacks.
        var indexes = new TreeMap<>(state().appliedIndexes());
        var historyBuilder = historyBuilder(indexes);
        var owner = owner();
        var observer = observer(request.intent(), spec, Duration.ZERO);
        var probeTimeout = new ProbeTimeout(request.intent());
        var steady = clock().steady();
        var begun = steady.instant();
        var opened = open(request, spec, lock);
        try {
            return runner(
                            spec,
                            () -> {
                                var view =
                                        withVersion(
                                                request.intent(),
                                                observer,
                                                observer.observe(
                                                        spec, owner, probeTimeout.deadline()));
                                probeTimeout.observe(view);
                                mergeAppliedIndexes(indexes, view);
                                return diagnosis().examineNow(view, opened.startedHosts());
                            },
                            opened,
                            RunControl.of(lock),
                            executor(spec, lock, binaries, restoredData),
                            steady,
                            listener)
                    .report(
                            opened.writer(),
                            (written, _) ->
                                    historyOf(
                                            historyBuilder,
                                            opened.writer().id(),
                                            request.intent(),
                                            opened.at(),
                                            begun,
                                            written),
                            begun.plus(request.timeout()));
        } finally {
            ConditionTracker.write(state(), indexes);
        }
    }

    @Override
    public OperationReport defragment(Request request, HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException {
        var spec = spec();
        var observer = observer(spec, Duration.ZERO);
        return run(
                request,
                lock,
                open(request, spec, lock),
                () -> observer.observe(spec, owner(), ProbeTimeout.NORMAL),
                new DatabaseMaintainer(spec, etcd()),
                listener);
    }

    /// Runs a renewal. Its intent is not stored, so it neither supersedes an interrupted operation
    /// nor is blocked by one: that operation may need valid certificates to resume. A killed
    /// renewal is not resumed either, because the certificates that it missed are still due.
    public OperationReport renew(
            Request request, HeldLock lock, StepRunner executor, OperationListener listener)
            throws IOException, InterruptedException {
        var spec = spec();
        var journal = state().journal();
        var killed =
                journal.operations().stream()
                        .filter(earlier -> earlier.kind().equals("renew") && !earlier.closed())
                        .toList();
        var now = clock().instant();
        var writer =
                journal.beginUnplanned(
                        "renew", request.user(), request.command(), lock.epoch(), now);
        try {
            var report =
                    run(
                            request,
                            lock,
                            new Opened(writer, now, /* waived= */ true),
                            () -> observeHosts(spec),
                            executor,
                            listener);
            for (var earlier : killed) {
                journal.resume(earlier, lock.epoch())
                        .supersede(request.command(), clock().instant());
            }
            return report;
        } catch (OperatorException | IOException | InterruptedException failed) {
            if (writer.written().getLast().type() != JournalEntry.Type.CLOSED) {
                writer.endWith(failed, clock().instant());
            }
            throw failed;
        }
    }

    /// Observes the hosts without the member list, so that the journal does not take a renewal for
    /// a reconciled membership.
    private ClusterView observeHosts(ManagedSpec spec) throws IOException, InterruptedException {
        var view = observe(spec, ProbeTimeout.NORMAL, Probes.BRIEF, Observer.Purpose.CHANGE);
        return new ClusterView(view.at(), Optional.empty(), view.hosts());
    }

    StepRunner executor(
            ManagedSpec spec,
            HeldLock lock,
            ClusterReconciler.Binaries binaries,
            Optional<RestoredData> restoredData)
            throws IOException {
        var record = state().record();
        return new StepExecutor(
                spec,
                new MemberRecordTemplate(subject.managerUid(), record.name(), record.uid()),
                new MembershipChanger(etcd()),
                hosts.fenced(lock),
                certificates,
                (start, seen) ->
                        binaries.of(
                                start.mode() instanceof PlanStep.StartMode.Change(var settings)
                                        ? settings.version()
                                        : memberVersions().toStart(start.member(), spec, seen)),
                restoredData,
                clock());
    }

    @Override
    void close() {
        etcd().close();
        if (hosts instanceof Hosts connected) {
            connected.close();
        }
    }
}
