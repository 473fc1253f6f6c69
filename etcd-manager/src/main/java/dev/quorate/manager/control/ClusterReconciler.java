package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.control.OperationRunner.Ended;
import dev.quorate.manager.control.OperationRunner.Recall;
import dev.quorate.manager.control.OperationRunner.Turn;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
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
import java.util.Optional;
import java.util.function.LongSupplier;

/// Monitors one cluster and repairs it automatically. When action is needed, it takes the cluster
/// lock and runs an operation like any command. It holds no lock between rounds.
public final class ClusterReconciler implements AutoCloseable {
    /// The user name recorded for the daemon's operations.
    public static final String PERSON = "daemon";

    private static final Duration NEVER = Duration.ofDays(3_650);

    private final ClusterContext cluster;
    private final Watch watch;
    private final Binaries binaries;
    private final InstantSource clock;
    private final LongSupplier nanos;
    private final ConditionTracker memory;
    private final EventRecorder notes;
    private final ActionAges ages;
    private final FailureBackoff setback;
    private final InterruptedOperations unfinished;
    private PollInterval pace = PollInterval.FIRST;
    private String journalStamp = "";
    private List<Operation> operations = List.of();
    private JournalSummary journal = JournalSummary.of(List.of());
    private @Nullable Sight sight;
    private @Nullable Long unwellSince;
    private @Nullable Long withoutQuorumSince;

    /// The recovery point as reported when quorum was lost. It is cached because the archiver may
    /// still flush data, and a changed message would be logged as a new event.
    private String kept = "";

    private record Sight(ClusterSpec spec, Observer observer) {}

    /// The daemon that runs this reconciler.
    public interface Watch {
        /// @throws OperatorException if another daemon has taken over
        void check() throws IOException;

        /// Returns whether to stop before the next step.
        boolean stopping();

        /// Returns the number of clusters that the daemon monitors.
        int clusters();

        /// Describes what a restore would recover, or returns an empty string if that is unknown.
        default String kept() throws IOException {
            return "";
        }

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
            Watch watch,
            Binaries binaries,
            InstantSource clock,
            LongSupplier nanos,
            ConditionTracker memory,
            EventRecorder notes) {
        this.cluster = cluster;
        this.watch = watch;
        this.binaries = binaries;
        this.clock = clock;
        this.nanos = nanos;
        this.memory = memory;
        this.notes = notes;
        this.ages = new ActionAges(nanos);
        this.setback = new FailureBackoff(nanos);
        this.unfinished = new InterruptedOperations(cluster.records(), clock, nanos);
    }

    /// @param works its connections are closed with the reconciler
    public static ClusterReconciler over(ClusterContext works, Watch watch, Binaries binaries)
            throws IOException {
        return new ClusterReconciler(
                works,
                watch,
                binaries,
                works.clock(),
                works.clock()::nanos,
                ConditionTracker.of(works.records(), works.clock()::nanos),
                EventRecorder.of(works.records(), watch.listener()));
    }

    /// Observes the cluster once and acts on the result.
    ///
    /// @return the delay before the next round
    public Duration round() throws IOException, InterruptedException {
        watch.check();
        var state = cluster.record().state();
        if (state != State.ACTIVE) {
            notes.standing(List.of(), clock.instant());
            notes.waiting(
                    switch (state) {
                        case BOOTSTRAPPING -> "the cluster has not finished bootstrapping";
                        case DESTROYING -> "the cluster is being destroyed";
                        case DESTROYED -> "the cluster has been destroyed";
                        case ACTIVE -> throw new IllegalStateException("active");
                    },
                    clock.instant(),
                    Optional.empty());
            return pace.untilNext(true, watch.clusters());
        }
        readJournal();
        var written = cluster.spec();
        var spec = onItsEtcd(written);
        var view = look(spec);
        readJournal();
        var counsel = decide(written, spec, view);
        var decision = counsel.next();
        var whole = decision instanceof Converged;
        unwellSince = whole ? null : orNow(unwellSince);
        var resumed =
                unfinished.next(
                        operations,
                        left -> decision instanceof Proceed && standing(left.id()).isPresent());
        // Keep the previous reports during an active wait, because they depend on its outcome.
        if (!(decision instanceof Wait wait) || wait.idle()) {
            counsel.standing().ifPresent(all -> notes.standing(all, clock.instant()));
        }
        if (resumed.isEmpty() && !(decision instanceof Proceed)) {
            setback.over();
            note(decision);
            return pace.untilNext(whole, watch.clusters());
        }
        if (unfinished.left().isPresent()) {
            return outdated(spec) ? Duration.ZERO : leave(unfinished.left().get());
        }
        var standing = aim(decision, resumed).flatMap(this::standing);
        if (standing.isPresent()) {
            say(standing.get());
            return pace.untilNext(false, watch.clusters());
        }
        return act(spec, decision, resumed);
    }

    private long orNow(@Nullable Long since) {
        return since == null ? nanos.getAsLong() : since;
    }

    /// Returns the [FailureBackoff] key of the next attempt.
    private static Optional<String> aim(Decision decision, Optional<Operation> resumed) {
        var adopted = resumed.filter(operation -> !InterruptedOperations.own(operation));
        return adopted.isPresent()
                ? adopted.map(Operation::id)
                : decision instanceof Proceed proceed
                        ? Optional.of(proceed.step().summary())
                        : Optional.empty();
    }

    private Optional<OperatorException> standing(String aim) {
        return setback.standing(aim, memory.ailments());
    }

    /// Records an error that aborted a round.
    public void say(OperatorException problem) throws IOException {
        notes.refused(problem.code().name(), problem.problem(), problem.remedy(), clock.instant());
    }

    private ClusterView look(ClusterSpec spec) throws IOException, InterruptedException {
        memory.recall();
        var begun = nanos.getAsLong();
        var view = observer(spec).observe(spec, cluster.owner(), pace.deadline());
        var took = Duration.ofNanos(nanos.getAsLong() - begun);
        pace = pace.after(view, took);
        watch.listener().looked(spec, view, took);
        memory.see(view);
        ages.see(view);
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

    private Observer observer(ClusterSpec spec) {
        var known = sight;
        if (known == null || !known.spec().equals(spec)) {
            known = new Sight(spec, cluster.observer(spec));
            sight = known;
        }
        return known.observer();
    }

    private void readJournal() throws IOException {
        var pages = cluster.records().journal();
        var stamp = pages.stamp();
        if (!stamp.equals(journalStamp)) {
            operations = pages.operations();
            journal = JournalSummary.of(operations);
            journalStamp = stamp;
            watch.listener().read(operations);
        }
    }

    /// Returns the spec with the version that the members were last started with. Editing the file
    /// must not change the version: an older etcd cannot start from their data, and a newer one
    /// would change it irreversibly.
    private ClusterSpec onItsEtcd(ClusterSpec written) {
        return journal.started().map(written::withVersion).orElse(written);
    }

    /// Decides the next action. If there is none, also reports a version that was changed in the
    /// spec file.
    private PlanResult decide(ClusterSpec written, ClusterSpec spec, ClusterView view)
            throws IOException {
        var counsel = decide(spec, view);
        if (written.equals(spec)) {
            return counsel;
        }
        var other = decide(written, view);
        var acts = counsel.next() instanceof Proceed || other.next() instanceof Proceed;
        return new PlanResult(acts ? counsel.next() : other.next(), other.standing());
    }

    private PlanResult decide(ClusterSpec spec, ClusterView view) throws IOException {
        var now = clock.instant();
        // An election gets its full timeout, even if the cluster has been degraded for days.
        var since = withoutQuorumSince == null ? unwellSince : withoutQuorumSince;
        var begun = since == null ? now : now.minus(Duration.ofNanos(nanos.getAsLong() - since));
        var history = recallOf("", new Intent.Repair(), begun, begun).with(List.of(), now);
        return new Planner().advise(spec, view, history, now);
    }

    private Recall recallOf(String id, Intent intent, Instant openedAt, Instant begun)
            throws IOException {
        var past = new HistoryBuilder(journal, memory.indexes(), cluster.record().incarnation());
        return (written, now) -> {
            var history =
                    past.with(
                            id,
                            intent,
                            openedAt,
                            begun,
                            written,
                            memory.ailments(),
                            cluster.records().orders());
            return history.with(ages.dated(history.vigil(), now)).unattended();
        };
    }

    private Duration act(ClusterSpec spec, Decision decision, Optional<Operation> resumed)
            throws IOException, InterruptedException {
        var programs = binaries.of(spec.version());
        var holder = unfinished.holder();
        if (holder.isPresent()) {
            return giveWay(holder.get());
        }
        try (var hold = take(resumed)) {
            if (outdated(spec)) {
                return Duration.ZERO;
            }
            var request = request(decision, resumed);
            if (!setback.happened()) {
                notes.acting(request.what(), clock.instant());
            }
            var wanted = resumed.flatMap(Operation::members).map(spec::withMembers).orElse(spec);
            var ended = run(spec, wanted, request, hold, programs);
            unfinished.taken();
            // Do not report the cluster as healthy yet. The next round may find other problems.
            if (ended.end().filter(end -> !(end instanceof Converged)).isPresent()) {
                note(ended.end().get());
            }
            return Duration.ZERO;
        } catch (OperatorException busy) {
            if (busy.failure() != Failure.BUSY || busy.code() == ErrorCode.LOCK_LOST) {
                throw busy;
            }
            return pace.untilNext(false, watch.clusters());
        } finally {
            memory.writeIndexes();
        }
    }

    /// Returns whether the spec or the journal has changed since the decision.
    private boolean outdated(ClusterSpec decidedFor) throws IOException {
        return !onItsEtcd(cluster.spec()).equals(decidedFor)
                || !cluster.records().journal().stamp().equals(journalStamp);
    }

    private HeldLock take(Optional<Operation> resumed) throws IOException {
        return cluster.records()
                .locks()
                .takeYielding(
                        Role.OPERATION,
                        resumed.map(Operation::command).orElse("automatic repair"),
                        PERSON);
    }

    private Duration giveWay(Holder holder) throws IOException {
        notes.waiting(
                "waiting for the cluster lock, held by %2$s (%1$s)"
                        .formatted(holder.what(), holder.person()),
                clock.instant(),
                Optional.empty());
        return pace.untilNext(false, watch.clusters());
    }

    private Duration leave(Operation operation) throws IOException {
        notes.waiting(
                "resuming an interrupted operation in a few seconds: %s (started by %s)"
                        .formatted(operation.command(), operation.person()),
                clock.instant(),
                Optional.empty());
        return pace.untilNext(false, watch.clusters());
    }

    private static Request request(Decision decision, Optional<Operation> resumed) {
        if (resumed.isPresent() && !InterruptedOperations.own(resumed.get())) {
            return new Request(
                    resumed.get().intent(), "resume: " + resumed.get().command(), PERSON, NEVER);
        }
        var why =
                decision instanceof Proceed proceed
                        ? "%s: %s".formatted(proceed.step().summary(), proceed.reason())
                        : "resume the interrupted repair";
        return new Request(new Intent.Repair(), "repair: " + why, PERSON, NEVER);
    }

    /// @param wanted the spec with the requested number of voters
    private Ended run(
            ClusterSpec spec,
            ClusterSpec wanted,
            Request request,
            HeldLock hold,
            EtcdBinaries programs)
            throws IOException, InterruptedException {
        var opened = cluster.open(request, wanted, hold);
        readJournal();
        var steady = cluster.clock().steady();
        var conductor =
                cluster.conductor(
                        wanted,
                        () -> look(spec),
                        turn(hold, request.intent(), steady),
                        programs,
                        Optional.empty(),
                        steady,
                        new LoggingOperationListener(cluster.name()));
        try {
            var ended =
                    conductor.run(
                            opened.writer(),
                            recallOf(
                                    opened.writer().id(),
                                    request.intent(),
                                    opened.at(),
                                    steady.instant()),
                            steady.instant().plus(request.timeout()));
            setback.over();
            return ended;
        } catch (OperatorException problem) {
            setback.met(opened.writer(), problem, memory.ailments());
            throw problem;
        }
    }

    private Turn turn(HeldLock hold, Intent intent, Clock steady) {
        return new Turn() {
            @Override
            public void check() throws IOException {
                watch.check();
                hold.check();
            }

            @Override
            public boolean over() throws IOException {
                check();
                // Maintenance windows use the wall clock, so after a jump the next round must
                // reevaluate them.
                return watch.stopping()
                        || Clock.wasSet(steady.instant(), clock.instant())
                        || cluster.records().locks().claimant(Role.OPERATION).isPresent()
                        || (!(intent instanceof Intent.Repair) && unfinished.heldBack());
            }

            @Override
            public boolean unattended() {
                return true;
            }

            @Override
            public int failuresMax() {
                return setback.happened() ? 1 : OperationRunner.FAILURES_MAX;
            }
        };
    }

    private void note(Decision decision) throws IOException {
        var now = clock.instant();
        var lost = decision instanceof Refuse refuse && refuse.code() == ErrorCode.QUORUM_LOST;
        kept = !lost ? "" : kept.isEmpty() ? kept() : kept;
        switch (decision) {
            case Converged(var reason) -> notes.healthy(reason, now);
            case Wait(var reason, var deadline, var idle) when idle ->
                    notes.waiting(reason, now, Optional.of(deadline));
            case Wait(var reason, var deadline, var _) -> notes.awaiting(reason, now, deadline);
            case Refuse(var code, var hazard, var remedy, var _) ->
                    notes.refused(code.name(), hazard + kept, remedy, now);
            case Proceed proceed -> notes.acting(proceed.step().summary(), now);
        }
    }

    /// Describes the recovery point. Errors are ignored, so that the loss of quorum is always
    /// reported.
    private String kept() {
        try {
            var text = watch.kept();
            return text.isEmpty() ? "" : "; " + text;
        } catch (OperatorException | IOException unreadable) {
            return "";
        }
    }

    @Override
    public void close() {
        cluster.etcd().close();
    }
}
