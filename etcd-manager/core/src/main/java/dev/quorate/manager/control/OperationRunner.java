package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.StepOutcome;
import dev.quorate.manager.apply.StepOutcome.Applied;
import dev.quorate.manager.apply.StepOutcome.Failed;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.control.OperationReport.StepReport;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.HeldLock;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/// Runs one operation: observes, decides and applies one step at a time until the cluster is in the
/// requested state.
///
/// Each step is journaled, and the lock is checked, before the step takes effect. After an
/// interruption, the next run determines the progress by observation.
final class OperationRunner {
    /// The number of consecutive failed steps after which a run gives up. Each retry is planned
    /// from a new view.
    static final int FAILURES_MAX = 40;

    /// A lower limit for explicit rejections by a host or by etcd's authorization, which rarely
    /// clear quickly.
    private static final int REFUSALS_MAX = 5;

    /// No step is based on an older view. The process may have been suspended, or the machine may
    /// have slept.
    private static final Duration VIEW_AGE_MAX = Duration.ofSeconds(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);

    private final ClusterSpec spec;
    private final ViewSupplier views;
    private final StepRunner executor;
    private final Optional<EndpointsHook> hook;
    private final Optional<ManagerFence> fence;
    private final Optional<MemberPreflight> preflight;
    private final RunControl turn;
    private final Clock clock;
    private final OperationListener listener;
    private List<String> firstEndpoints = List.of();
    private List<String> lastEndpoints = List.of();

    /// The rejection of the last step; null if it succeeded or failed for another reason.
    private @Nullable OperatorException refusal;

    /// Observes the cluster.
    interface ViewSupplier {
        ClusterView observe() throws IOException, InterruptedException;
    }

    /// Provides the history for a decision.
    interface HistorySupplier {
        /// @param written the entries that this run has added to the journal
        /// @param now the time of the decision
        ClusterHistory with(List<JournalEntry> written, Instant now) throws IOException;
    }

    /// Controls whether the run may continue.
    interface RunControl {
        /// Checks the lock immediately before each side effect.
        ///
        /// @throws OperatorException if another process has taken over
        void check() throws IOException;

        /// Returns whether to stop before the next step and leave the operation open.
        boolean shouldYield() throws IOException;

        /// Returns whether the daemon runs the operation. Errors then lead to a new decision
        /// instead of being thrown.
        boolean unattended();

        /// Returns the number of consecutive failed steps after which the run gives up.
        int failuresMax();

        /// Returns the control for a command, which never yields the lock.
        static RunControl of(HeldLock lock) {
            return new RunControl() {
                @Override
                public void check() throws IOException {
                    lock.check();
                }

                @Override
                public boolean shouldYield() {
                    return false;
                }

                @Override
                public boolean unattended() {
                    return false;
                }

                @Override
                public int failuresMax() {
                    return FAILURES_MAX;
                }
            };
        }
    }

    /// The outcome of a run.
    ///
    /// @param end [Converged], [Refuse] or an idle [Wait]; empty if the run yielded and left the
    ///   operation open
    record Outcome(Optional<Decision> end, List<StepReport> steps, Instant begun) {}

    OperationRunner(
            ClusterSpec spec,
            ViewSupplier views,
            StepRunner executor,
            Optional<EndpointsHook> hook,
            Optional<ManagerFence> fence,
            Optional<MemberPreflight> preflight,
            RunControl turn,
            Clock clock,
            OperationListener listener) {
        this.spec = spec;
        this.views = views;
        this.executor = executor;
        this.hook = hook;
        this.fence = fence;
        this.preflight = preflight;
        this.turn = turn;
        this.clock = clock;
        this.listener = listener;
    }

    /// Runs the operation for a command and throws if it is refused.
    ///
    /// @param deadline the time after which the run stops between two steps
    OperationReport report(Journal.Writer journal, HistorySupplier recall, Instant deadline)
            throws IOException, InterruptedException {
        var ended = run(journal, recall, deadline);
        return switch (ended.end().orElseThrow()) {
            case Converged(var reason) -> report(journal, ended.steps(), reason, ended.begun());
            case Wait(var reason, var _, var _, var _) ->
                    report(journal, ended.steps(), reason, ended.begun());
            case Refuse refuse -> throw after(ended.steps(), refuse.error());
            case Proceed proceed -> throw new IllegalStateException("ended with " + proceed);
        };
    }

    /// @param deadline the time after which the run stops between two steps
    Outcome run(Journal.Writer journal, HistorySupplier recall, Instant deadline)
            throws IOException, InterruptedException {
        var steps = new ArrayList<StepReport>();
        try {
            return run(journal, recall, deadline, steps);
        } catch (OperatorException failed) {
            throw after(steps, failed);
        } finally {
            listener.finished();
            move().ifPresent(listener::moved);
        }
    }

    /// Returns how the run has moved the voters, unless a hook tells the clients.
    private Optional<EndpointsHook.Move> move() {
        if (hook.isPresent()) {
            return Optional.empty();
        }
        return switch (spec) {
            case ManagedSpec _ -> EndpointsHook.Move.between(firstEndpoints, lastEndpoints);
            // A member rejoins on its own node. Its URL changes only behind a load balancer.
            case AdoptedSpec _ -> Optional.empty();
        };
    }

    private void recordEndpoints(ClusterView view) {
        if (view.membership().filter(list -> list.confirmed()).isEmpty()) {
            return;
        }
        lastEndpoints = view.voterUrls();
        if (firstEndpoints.isEmpty()) {
            firstEndpoints = lastEndpoints;
        }
    }

    private Outcome run(
            Journal.Writer journal,
            HistorySupplier recall,
            Instant deadline,
            List<StepReport> steps)
            throws IOException, InterruptedException {
        var begun = clock.instant();
        var failures = 0;
        var waitingFor = "";
        Instant unobstructedAt = Instant.MIN;
        var checked = new HashSet<PlanStep>();
        while (!turn.shouldYield()) {
            var observedAt = clock.nanos();
            var view = views.observe();
            var now = clock.instant();
            recordEndpoints(view);
            var history = recall.with(journal.written(), now).withUnobstructedAt(unobstructedAt);
            var decision = new Planner().decide(spec, view, history, now);
            Intent intent = history.open().orElseThrow().intent();
            if (fence.isPresent()) {
                Optional<Decision> admitted =
                        fence.get().admit(decision, spec, view, intent, turn.unattended());
                if (admitted.isEmpty()) {
                    continue;
                }
                decision = admitted.get();
            }
            if (preflight.isPresent()
                    && decision instanceof Proceed next
                    && MemberPreflight.guards(intent, next.step())
                    && checked.add(next.step())) {
                List<Refuse> faults =
                        preflight.get().check(intent, List.of(next.step()), view).faults();
                if (faults.isEmpty()) {
                    // The checks took time, so the step needs a new view.
                    continue;
                }
                decision = faults.getFirst();
            }
            if (hook.isPresent() && !deposed(view)) {
                turn.check();
                var allowed = hook.get().before(decision, view, intent, listener);
                if (allowed.isEmpty()) {
                    continue;
                }
                decision = allowed.get();
            }
            if (!(decision instanceof Wait wait && wait.kind() == Wait.Kind.OBSTACLE)) {
                unobstructedAt = now;
            }
            switch (decision) {
                case Converged(var reason) -> {
                    var voters = view.voters().stream().map(seen -> seen.member().id()).toList();
                    var unverified =
                            steps.stream()
                                    .anyMatch(step ->
                                            step.outcome() == JournalEntry.Outcome.UNVERIFIED);
                    var result = unverified ? reason + ", not all verified" : reason;
                    journal.close(result, voters, now);
                    return new Outcome(Optional.of(new Converged(result)), steps, begun);
                }
                case Refuse refuse -> {
                    journal.end(JournalEntry.Outcome.REFUSED, "refused: " + refuse.problem(), now);
                    return new Outcome(Optional.of(decision), steps, begun);
                }
                case Wait(var reason, var _, var kind, var _) -> {
                    if (kind == Wait.Kind.IDLE) {
                        journal.end(JournalEntry.Outcome.WAITING, "waiting: " + reason, now);
                        return new Outcome(Optional.of(decision), steps, begun);
                    }
                    stopAtDeadline(journal, history, steps, reason, now, deadline);
                    if (!reason.equals(waitingFor)) {
                        listener.waiting(reason);
                        waitingFor = reason;
                    }
                    clock.pause(POLL_INTERVAL);
                }
                case Proceed proceed -> {
                    stopAtDeadline(
                            journal,
                            history,
                            steps,
                            "about to " + proceed.step().summary(),
                            now,
                            deadline);
                    waitingFor = "";
                    if (applied(journal, proceed, view, observedAt, steps)) {
                        failures = 0;
                    } else {
                        failures++;
                        giveUpAfter(failures, journal, steps);
                        clock.pause(RETRY_DELAY);
                    }
                }
            }
        }
        return new Outcome(Optional.empty(), steps, begun);
    }

    private boolean deposed(ClusterView view) throws IOException {
        return fence.isPresent() && fence.get().refusal(view).isPresent();
    }

    private boolean applied(
            Journal.Writer journal,
            Proceed proceed,
            ClusterView view,
            long observedAt,
            List<StepReport> steps)
            throws IOException, InterruptedException {
        var step = proceed.step();
        turn.check();
        var began = clock.instant();
        journal.intent(step, proceed.reason(), began);
        listener.began(proceed);
        var age = Duration.ofNanos(clock.nanos() - observedAt);
        var outcome =
                age.compareTo(VIEW_AGE_MAX) > 0
                        ? new Failed(
                                "the cluster view is stale (%s old)".formatted(Text.duration(age)))
                        : attempt(journal, proceed, view, steps);
        var ended = clock.instant();
        var took = Duration.between(began, ended);
        StepReport report =
                switch (outcome) {
                    case Applied(var evidence) -> {
                        journal.done(step, evidence, ended);
                        yield new StepReport(
                                step, proceed.reason(), JournalEntry.Outcome.DONE, "", took);
                    }
                    case StepOutcome.Checked(var obstacle) -> {
                        var result =
                                obstacle.isEmpty()
                                        ? JournalEntry.Outcome.DONE
                                        : JournalEntry.Outcome.UNVERIFIED;
                        var checked =
                                new StepReport(
                                        step,
                                        proceed.reason(),
                                        result,
                                        obstacle.map(Problem::text).orElse(""),
                                        took);
                        journal.checked(
                                step,
                                result,
                                obstacle.isEmpty() ? "verified" : checked.result(),
                                ended);
                        yield checked;
                    }
                    case Failed(var result, var message) -> {
                        journal.failed(step, result, message, ended);
                        yield new StepReport(step, proceed.reason(), result, message, took);
                    }
                };
        listener.ended(proceed, report.outcome(), report.problem(), took);
        steps.add(report);
        return !(outcome instanceof Failed);
    }

    private StepOutcome attempt(
            Journal.Writer journal, Proceed proceed, ClusterView view, List<StepReport> steps)
            throws IOException, InterruptedException {
        refusal = null;
        try {
            return executor.execute(proceed.step(), view, turn::check);
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            refusal = problem;
            return failedOr(inStep(steps, problem), journal, proceed);
        } catch (IOException problem) {
            return failedOr(problem, journal, proceed);
        }
    }

    private <E extends Exception> StepOutcome failedOr(
            E problem, Journal.Writer journal, Proceed proceed) throws E, IOException {
        var message = String.valueOf(problem.getMessage());
        if (turn.unattended()) {
            return new Failed(message);
        }
        journal.failed(proceed.step(), JournalEntry.Outcome.FAILED, message, clock.instant());
        throw problem;
    }

    private void giveUpAfter(int failures, Journal.Writer journal, List<StepReport> steps) {
        var refused = refusal;
        if (failures
                < Math.min(turn.failuresMax(), refused == null ? FAILURES_MAX : REFUSALS_MAX)) {
            return;
        }
        if (refused != null) {
            throw refused;
        }
        var last = steps.getLast();
        var look = Subcommand.CLUSTER_STATUS.on(spec.name());
        throw ErrorCode.STEP_FAILED.error(
                "cannot %s: %s".formatted(last.step().summary(), last.problem()),
                "Earlier steps were completed. No further step was started.",
                turn.unattended()
                        ? look.comment("the daemon retries automatically")
                        : look.then(
                                Remedy.check(
                                        "run the same command again to resume operation "
                                                + journal.id())));
    }

    private void stopAtDeadline(
            Journal.Writer journal,
            ClusterHistory history,
            List<StepReport> steps,
            String at,
            Instant now,
            Instant deadline) {
        if (now.isBefore(deadline)) {
            return;
        }
        var intent = history.open().orElseThrow().intent();
        var resumable =
                !(intent instanceof Intent.Restore
                        || intent instanceof Intent.Destroy
                        || intent instanceof Intent.Renew);
        throw ErrorCode.TIMED_OUT.error(
                "timed out while " + at,
                (steps.isEmpty() ? "This run has taken no step." : "Earlier steps were completed.")
                        + " The operation stopped at a safe point.",
                Remedy.check("run the same command again")
                        .then(
                                (resumable
                                        ? Subcommand.OPS_RESUME
                                                .with(journal.id())
                                                .comment("has the same effect")
                                        : Remedy.NONE)));
    }

    private static OperatorException after(List<StepReport> steps, OperatorException error) {
        return steps.isEmpty()
                ? error
                : error.after(stopped(steps) + " No further step was started.");
    }

    /// Adds the operation's completed steps to the error of a step. An error of a step knows only
    /// what that step has left unchanged.
    private static OperatorException inStep(List<StepReport> steps, OperatorException error) {
        return steps.isEmpty()
                ? error
                : error.withUnchanged(
                        "%s The same command continues from there. Failed step: %s"
                                .formatted(stopped(steps), error.unchanged()));
    }

    private static String stopped(List<StepReport> steps) {
        return "Stopped after %s.".formatted(Text.count(steps.size(), "step"));
    }

    private OperationReport report(
            Journal.Writer journal, List<StepReport> steps, String result, Instant begun) {
        return new OperationReport(
                journal.id(), spec.name(), steps, result, Duration.between(begun, clock.instant()));
    }
}
