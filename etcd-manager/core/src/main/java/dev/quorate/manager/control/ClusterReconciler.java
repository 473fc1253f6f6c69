package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.control.OperationRunner.HistorySupplier;
import dev.quorate.manager.control.OperationRunner.Outcome;
import dev.quorate.manager.control.OperationRunner.RunControl;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.PollInterval;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Monitors one cluster and repairs it automatically. When action is needed, it takes the cluster
/// lock and runs an operation like any command. It holds no lock between rounds.
public final class ClusterReconciler implements ClusterMonitor {
    /// The user name recorded for the daemon's operations.
    public static final String USER = "daemon";

    private static final Duration NEVER = Duration.ofDays(3_650);

    private final ClusterContext cluster;

    private final Supervisor watch;
    private final Binaries binaries;
    private final InstantSource clock;
    private final MonotonicClock monotonic;
    private final ConditionTracker tracker;
    private final EventRecorder events;
    private final ActionAges ages;
    private final FailureBackoff backoff;
    private final InterruptedOperations interrupted;
    private PollInterval pollInterval = PollInterval.FIRST;
    private List<String> late = List.of();
    private Map<String, List<Instant>> restarts = Map.of();
    private String journalStamp = "";
    private List<Operation> operations = List.of();
    private JournalSummary journal = JournalSummary.of(List.of());
    private @Nullable CachedObserver cachedObserver;
    private @Nullable Long degradedSince;
    private @Nullable Long withoutQuorumSince;

    /// The recovery point as reported when quorum was lost. It is cached because the archiver may
    /// still flush data, and a changed message would be logged as a new event.
    private String recoveryPoint = "";

    private record CachedObserver(ManagedSpec spec, Observer observer) {}

    /// The cluster together with the spec that a round has read.
    private sealed interface Target {
        ClusterSpec spec();
    }

    private record Managed(ManagedContext context, ManagedSpec spec) implements Target {}

    private record Adopted(AdoptedContext context, AdoptedSpec spec) implements Target {}

    /// The daemon that runs this reconciler.
    public interface Supervisor {
        /// @throws OperatorException if another daemon has taken over
        void check() throws IOException;

        /// Checks like [#check], but asks a shared state itself instead of its cache.
        default void confirm() throws IOException {
            check();
        }

        /// Returns whether to stop before the next step.
        boolean stopping();

        /// Returns the number of clusters that the daemon monitors.
        int clusters();

        /// Describes what a restore would recover, or returns an empty string if that is unknown.
        default String recoveryPoint() throws IOException {
            return "";
        }

        /// Reports the voters' client URLs before a repair, which may move a member.
        default void repairing(List<String> endpoints) throws IOException {}

        /// Reports the voters' client URLs when the cluster is healthy again.
        default void repaired(List<String> endpoints) throws IOException {}

        default ReconcileListener listener() {
            return ReconcileListener.NONE;
        }
    }

    /// Provides the etcd binaries of a version.
    public interface Binaries {
        EtcdBinaries of(EtcdVersion version) throws IOException, InterruptedException;
    }

    private ClusterReconciler(
            ClusterContext cluster,
            Supervisor watch,
            Binaries binaries,
            InstantSource clock,
            MonotonicClock monotonic,
            ConditionTracker tracker,
            EventRecorder events) {
        this.cluster = cluster;

        this.watch = watch;
        this.binaries = binaries;
        this.clock = clock;
        this.monotonic = monotonic;
        this.tracker = tracker;
        this.events = events;
        this.ages = new ActionAges(monotonic);
        this.backoff = new FailureBackoff(monotonic);
        this.interrupted = new InterruptedOperations(cluster.state(), clock, monotonic);
    }

    /// @param context its connections are closed with the reconciler
    public static ClusterReconciler create(
            ClusterContext context, Supervisor watch, Binaries binaries) throws IOException {
        return new ClusterReconciler(
                context,
                watch,
                binaries,
                context.clock(),
                context.clock(),
                ConditionTracker.of(context.state(), context.clock()),
                EventRecorder.of(context.state(), watch.listener()));
    }

    @Override
    public Duration round() throws IOException, InterruptedException {
        watch.check();
        var state = cluster.record().state();
        if (state == State.RESTORING
                && cluster instanceof ManagedContext managed
                && interrupted.holder().isEmpty()
                && restoreHasFinished(managed)) {
            return Duration.ZERO;
        }
        if (state != State.ACTIVE) {
            events.outstanding(List.of(), clock.instant());
            events.waiting(
                    switch (state) {
                        case BOOTSTRAPPING -> "the cluster has not finished bootstrapping";
                        case RESTORING -> "an in-place restore has not finished";
                        case DESTROYING -> "the cluster is being destroyed";
                        case DESTROYED -> "the cluster has been destroyed";
                        case ACTIVE -> throw new IllegalStateException("active");
                    },
                    clock.instant(),
                    Optional.empty());
            return pollInterval.untilNext(true, watch.clusters());
        }
        readJournal();
        Target target = readTarget();
        ClusterSpec spec = target.spec();
        var view = observe(target, Observer.Purpose.MONITOR);
        // The signal that stops the daemon may have ended its SSH connections too.
        if (watch.stopping() || catchUp(target, view)) {
            return Duration.ZERO;
        }
        Optional<ManagerFence> fence = cluster.fence();
        if (fence.isPresent()) {
            Optional<Refuse> deposed = fence.get().refusal(view);
            if (deposed.isPresent()) {
                events.outstanding(List.of(), clock.instant());
                record(deposed.get());
                return pollInterval.untilNext(true, watch.clusters());
            }
            if (interrupted.holder().isEmpty()) {
                var _ = fence.get().claimLaggingHosts(spec, view);
            }
        }
        readJournal();
        var result = decide(spec, view);
        Decision decision =
                fence.isPresent()
                        ? ManagerFence.confirmedByMajority(result.next(), spec, view)
                        : result.next();
        var healthy = decision instanceof Converged;
        if (healthy && degradedSince != null) {
            watch.repaired(view.voterUrls());
        }
        degradedSince = healthy ? null : orNow(degradedSince);
        var resumed =
                interrupted.next(
                        operations,
                        left ->
                                decision instanceof Proceed
                                        && activeBackoff(left.id()).isPresent());
        // While a command changes the cluster, an extra or a stopped member is not a problem.
        if (decision instanceof Refuse && view.quorum().held()) {
            var holder = interrupted.holder();
            if (holder.isPresent()) {
                return waitForLock(holder.get());
            }
        }
        // Keep the previous reports during an active wait, because they depend on its outcome.
        if (!(decision instanceof Wait wait) || wait.idle()) {
            result.outstanding().ifPresent(all -> events.outstanding(all, clock.instant()));
        }
        if (resumed.isEmpty() && !(decision instanceof Proceed)) {
            backoff.reset();
            record(decision);
            runHookIfDue(spec, view);
            return pollInterval.untilNext(healthy, watch.clusters());
        }
        if (interrupted.pending().isPresent()) {
            return outdated(spec) ? Duration.ZERO : waitBeforeResuming(interrupted.pending().get());
        }
        var activeBackoff = backoffKey(decision, resumed).flatMap(this::activeBackoff);
        if (activeBackoff.isPresent()) {
            report(activeBackoff.get());
            return pollInterval.untilNext(false, watch.clusters());
        }
        return act(target, view, decision, resumed);
    }

    private static boolean mayMoveUnannounced(Target target) {
        return switch (target) {
            case Managed managed -> managed.spec().endpointsHook().isEmpty();
            case Adopted _ -> false;
        };
    }

    private Target readTarget() throws IOException {
        return switch (cluster) {
            case ManagedContext managed -> new Managed(managed, managed.spec());
            case AdoptedContext adopted -> new Adopted(adopted, adopted.spec());
        };
    }

    private boolean restoreHasFinished(ManagedContext managed)
            throws IOException, InterruptedException {
        var target = new Managed(managed, managed.spec());
        return catchUp(target, probe(target, pollInterval.deadline(), Observer.Purpose.MONITOR));
    }

    /// Updates the record if the hosts show that it is outdated, and returns whether it was.
    private static boolean catchUp(Target target, ClusterView view)
            throws IOException, InterruptedException {
        return switch (target) {
            case Managed(var context, var spec) -> ManagedDriver.catchUp(context, spec, view);
            case Adopted _ -> false;
        };
    }

    /// Catches up after a failed hook, a killed manager or a membership change outside Quorate.
    private void runHookIfDue(ClusterSpec spec, ClusterView view)
            throws IOException, InterruptedException {
        var hook = cluster.hook(spec);
        if (hook.isEmpty() || !hook.get().due(view) || interrupted.holder().isPresent()) {
            return;
        }
        try (var _ =
                cluster.state()
                        .locks()
                        .takeYielding(Role.OPERATION, "endpointsChanged hook", USER)) {
            if (!outdated(spec)) {
                hook.get().catchUp(view, new LoggingOperationListener(cluster.name()));
            }
        } catch (OperatorException busy) {
            if (busy.failure() != Failure.BUSY) {
                throw busy;
            }
        }
    }

    private long orNow(@Nullable Long since) {
        return since == null ? monotonic.nanos() : since;
    }

    /// Returns the [FailureBackoff] key of the next attempt.
    private static Optional<String> backoffKey(Decision decision, Optional<Operation> resumed) {
        var adopted = resumed.filter(operation -> !InterruptedOperations.own(operation));
        if (adopted.isPresent()) {
            return adopted.map(Operation::id);
        }
        return decision instanceof Proceed proceed
                ? Optional.of(proceed.step().summary())
                : Optional.empty();
    }

    private Optional<OperatorException> activeBackoff(String backoffKey) {
        return backoff.activeError(backoffKey, tracker.conditions());
    }

    @Override
    public void report(OperatorException problem) throws IOException {
        events.refused(problem.code().name(), problem.problem(), problem.remedy(), clock.instant());
    }

    private ClusterView observe(Target target, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        tracker.load();
        var begun = monotonic.nanos();
        var view = probe(target, pollInterval.deadline(), purpose);
        // This machine may be the slow one, so a member is not reported before it has had more
        // time.
        if (purpose == Observer.Purpose.MONITOR && !late.containsAll(late(view))) {
            tracker.observe(view);
            begun = monotonic.nanos();
            view = probe(target, Probes.CONFIRM, purpose);
        }
        late = late(view);
        var took = Duration.ofNanos(monotonic.nanos() - begun);
        pollInterval = pollInterval.after(view, took);
        watch.listener().observed(target.spec(), view, took);
        if (cluster instanceof AdoptedContext adopted) {
            view = adopted.addNodes(view, purpose);
        }
        tracker.observe(view);
        ages.observe(view);
        cluster.diagnosis().examineInBackground(view, restarts);
        var quorum =
                view.quorum().held()
                        && view.membership().filter(list -> list.confirmed()).isPresent();
        // The election timeout starts only once a member is running.
        withoutQuorumSince =
                quorum || view.hosts().stream().noneMatch(HostView::running)
                        ? null
                        : orNow(withoutQuorumSince);
        return view;
    }

    /// Returns the hosts whose members missed the deadline, unless a member that has exited
    /// explains that.
    private static List<String> late(ClusterView view) {
        var exited = view.hosts().stream().anyMatch(at -> at.owned() && !at.running());
        return view.hosts().stream()
                .filter(at -> at.probe().late() && !(exited && at.answered().isPresent()))
                .map(HostView::name)
                .toList();
    }

    private ClusterView probe(Target target, Duration deadline, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        return switch (target) {
            case Managed(var context, var spec) ->
                    observer(context, spec).observe(spec, context.owner(), deadline, purpose);
            // No host shows here that a silent member has exited, so each gets the full time before
            // it is reported.
            case Adopted(var context, var _) ->
                    context.observe(
                            purpose == Observer.Purpose.MONITOR ? Probes.CONFIRM : Probes.BRIEF,
                            Probes.BRIEF);
        };
    }

    private Observer observer(ManagedContext context, ManagedSpec spec) {
        var known = cachedObserver;
        if (known == null || !known.spec().equals(spec)) {
            known = new CachedObserver(spec, context.observer(spec, Duration.ZERO));
            cachedObserver = known;
        }
        return known.observer();
    }

    private void readJournal() throws IOException {
        var pages = cluster.state().journal();
        var stamp = pages.stamp();
        if (!stamp.equals(journalStamp)) {
            operations = pages.operations();
            journal = JournalSummary.of(operations);
            journalStamp = stamp;
            if (cachedObserver != null) {
                cachedObserver.observer().expireInspections();
            }
            if (cluster instanceof AdoptedContext adopted) {
                adopted.expireInspections();
            }
            watch.listener().read(operations);
        }
    }

    private PlanResult decide(ClusterSpec spec, ClusterView view) throws IOException {
        var now = clock.instant();
        // An election gets its full timeout, even if the cluster has been degraded for days.
        var since = withoutQuorumSince == null ? degradedSince : withoutQuorumSince;
        var begun = since == null ? now : now.minus(Duration.ofNanos(monotonic.nanos() - since));
        var history = historySupplier("", new Intent.Repair(), begun, begun).with(List.of(), now);

        return new Planner().plan(spec, view, history, now);
    }

    private HistorySupplier historySupplier(
            String id, Intent intent, Instant openedAt, Instant begun) throws IOException {
        var past = new HistoryBuilder(journal, tracker.indexes(), cluster.record().incarnation());
        return (written, now) -> {
            var history =
                    past.with(
                            id,
                            intent,
                            openedAt,
                            begun,
                            written,
                            tracker.conditions(),
                            cluster.state().suspensions(),
                            cluster.state().dataComparison());
            restarts = history.remediation().restarts();
            return history.with(ages.dated(history.remediation(), now)).unattended();
        };
    }

    private Duration act(
            Target target, ClusterView view, Decision decision, Optional<Operation> resumed)
            throws IOException, InterruptedException {
        // Installing binaries can take long, so it is done before taking the lock.
        if (target instanceof Managed managed) {
            var _ = binaries.of(journal.rollouts().versions().highest(managed.spec()));
        }
        var holder = interrupted.holder();
        if (holder.isPresent()) {
            return waitForLock(holder.get());
        }
        try (var lock = take(resumed)) {
            if (outdated(target.spec())) {
                return Duration.ZERO;
            }
            // Only under the lock is the repair the daemon's. A command announces its own move.
            if (mayMoveUnannounced(target)
                    && view.membership().filter(list -> list.confirmed()).isPresent()) {
                watch.repairing(view.voterUrls());
            }
            var request = request(decision, resumed);
            if (!backoff.hasFailed()) {
                events.acting(request.command(), clock.instant());
            }
            Target wanted =
                    resumed.flatMap(Operation::members)
                            .map(members -> withMembers(target, members))
                            .orElse(target);
            var ended = run(target, wanted, request, lock);
            interrupted.resumed();
            // Do not report the cluster as healthy yet. The next round may find other problems.
            if (ended.end().filter(end -> !(end instanceof Converged)).isPresent()) {
                record(ended.end().get());
            }
            return Duration.ZERO;
        } catch (OperatorException busy) {
            if (busy.failure() != Failure.BUSY || busy.code() == ErrorCode.LOCK_LOST) {
                throw busy;
            }
            return pollInterval.untilNext(false, watch.clusters());
        } finally {
            tracker.writeIndexes();
        }
    }

    /// Returns whether the spec or the journal has changed since the decision.
    private boolean outdated(ClusterSpec decidedFor) throws IOException {
        return !cluster.spec().equals(decidedFor)
                || !cluster.state().journal().stamp().equals(journalStamp);
    }

    private HeldLock take(Optional<Operation> resumed) throws IOException {
        return cluster.state()
                .locks()
                .takeYielding(
                        Role.OPERATION,
                        resumed.map(Operation::command).orElse("automatic repair"),
                        USER);
    }

    private Duration waitForLock(Holder holder) throws IOException {
        events.waiting(
                "waiting for the cluster lock, held by %2$s (%1$s)"
                        .formatted(holder.command(), holder.user()),
                clock.instant(),
                Optional.empty());
        return pollInterval.untilNext(false, watch.clusters());
    }

    private Duration waitBeforeResuming(Operation operation) throws IOException {
        events.waiting(
                "resuming an interrupted operation in a few seconds: %s (started by %s)"
                        .formatted(operation.command(), operation.user()),
                clock.instant(),
                Optional.empty());
        return pollInterval.untilNext(false, watch.clusters());
    }

    private static Request request(Decision decision, Optional<Operation> resumed) {
        if (resumed.isPresent() && !InterruptedOperations.own(resumed.get())) {
            return new Request(
                    resumed.get().intent(), "resume: " + resumed.get().command(), USER, NEVER);
        }
        var why =
                decision instanceof Proceed proceed
                        ? "%s: %s".formatted(proceed.step().summary(), proceed.reason())
                        : "resume the interrupted repair";
        return new Request(new Intent.Repair(), "repair: " + why, USER, NEVER);
    }

    private static Target withMembers(Target target, int members) {
        return switch (target) {
            case Managed(var context, var spec) -> new Managed(context, spec.withMembers(members));
            case Adopted ownerChoosesSize -> ownerChoosesSize;
        };
    }

    private StepRunner executor(Target target, HeldLock lock) throws IOException {
        return switch (target) {
            case Managed(var context, var spec) ->
                    context.executor(spec, lock, binaries, Optional.empty());
            case Adopted(var context, var spec) -> context.executor(spec);
        };
    }

    /// @param wanted has the requested number of voters
    private Outcome run(Target target, Target wanted, Request request, HeldLock lock)
            throws IOException, InterruptedException {
        var opened = cluster.open(request, wanted.spec(), lock);
        readJournal();
        var steady = cluster.clock().steady();
        var runner =
                cluster.runner(
                        wanted.spec(),
                        () -> observe(target, Observer.Purpose.CHANGE),
                        opened,
                        runControl(lock, request.intent(), steady),
                        executor(wanted, lock),
                        steady,
                        new LoggingOperationListener(cluster.name()));
        try {
            var ended =
                    runner.run(
                            opened.writer(),
                            historySupplier(
                                    opened.writer().id(),
                                    request.intent(),
                                    opened.at(),
                                    steady.instant()),
                            steady.instant().plus(request.timeout()));
            backoff.reset();
            return ended;
        } catch (OperatorException problem) {
            backoff.recordFailure(opened.writer(), problem, tracker.conditions());
            throw problem;
        }
    }

    private RunControl runControl(HeldLock lock, Intent intent, Clock steady) {
        return new RunControl() {
            @Override
            public void check() throws IOException {
                watch.check();
                lock.check();
            }

            @Override
            public boolean shouldYield() throws IOException {
                check();
                // Maintenance windows use the wall clock, so after a jump the next round must
                // reevaluate them.
                return watch.stopping()
                        || Clock.wasSet(steady.instant(), clock.instant())
                        || cluster.state().locks().waiter(Role.OPERATION).isPresent()
                        || (!(intent instanceof Intent.Repair) && interrupted.suspended());
            }

            @Override
            public boolean unattended() {
                return true;
            }

            @Override
            public int failuresMax() {
                return backoff.hasFailed() ? 1 : OperationRunner.FAILURES_MAX;
            }
        };
    }

    private void record(Decision decision) throws IOException {
        var now = clock.instant();
        var lost = decision instanceof Refuse refuse && refuse.code() == ErrorCode.QUORUM_LOST;
        if (!lost) {
            recoveryPoint = "";
        } else if (recoveryPoint.isEmpty()) {
            recoveryPoint = recoveryPoint();
        }
        switch (decision) {
            case Converged(var reason) -> events.healthy(reason, now);
            case Wait wait when wait.idle() -> events.idle(wait, now);
            case Wait wait -> events.awaiting(wait.reason(), now, wait.deadline());
            case Refuse(var code, var hazard, var remedy, var _) ->
                    events.refused(code.name(), hazard + recoveryPoint, remedy, now);
            case Proceed proceed -> events.acting(proceed.step().summary(), now);
        }
    }

    /// Describes the recovery point. Errors are ignored, so that the loss of quorum is always
    /// reported.
    private String recoveryPoint() {
        try {
            var text = watch.recoveryPoint();
            return text.isEmpty() ? "" : "; " + text;
        } catch (OperatorException | IOException unreadable) {
            return "";
        }
    }

    @Override
    public void close() {
        cluster.diagnosis().close();
        cluster.close();
    }
}
