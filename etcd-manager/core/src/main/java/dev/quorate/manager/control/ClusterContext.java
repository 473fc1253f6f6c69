package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.LeaderComparer;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.claim.ManagerFence;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.control.OperationRunner.RunControl;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Opens and runs the journaled operations on one cluster. The subclasses observe the members and
/// carry out the steps.
public abstract sealed class ClusterContext permits ManagedContext, AdoptedContext {
    private final ClusterState state;
    private final Etcd etcd;
    private final FanOut fanOut;
    private final Clock clock;

    ClusterContext(ClusterState state, Etcd etcd, FanOut fanOut, Clock clock) {
        this.state = state;
        this.etcd = etcd;
        this.fanOut = fanOut;
        this.clock = clock;
    }

    String name() {
        return state.name();
    }

    ClusterRecord record() throws IOException {
        return state.record();
    }

    public ClusterState state() {
        return state;
    }

    Etcd etcd() {
        return etcd;
    }

    public FanOut fanOut() {
        return fanOut;
    }

    Clock clock() {
        return clock;
    }

    /// Reads the stored spec.
    abstract ClusterSpec spec() throws IOException;

    /// Returns the same instance for each call.
    abstract DataDiagnosis diagnosis();

    /// Returns empty if no other manager can exist.
    abstract Optional<ManagerFence> fence();

    /// Returns empty if the members have no certificates and no logins.
    abstract Optional<MemberPreflight> preflight() throws IOException;

    /// Returns the spec's hook, or empty if it has none.
    abstract Optional<EndpointsHook> hook(ClusterSpec spec);

    /// Runs or resumes a defragmentation.
    public abstract OperationReport defragment(
            Request request, HeldLock lock, OperationListener listener)
            throws IOException, InterruptedException;

    /// Closes the connections to the members and the hosts.
    abstract void close();

    /// @param indexes the highest applied index observed for each member; the caller may update it
    HistoryBuilder historyBuilder(Map<MemberId, Long> indexes) throws IOException {
        return new HistoryBuilder(
                JournalSummary.of(state.journal().operations()),
                indexes,
                state.record().incarnation());
    }

    /// Builds the history for a command. Pauses and maintenance windows apply only to the daemon.
    ClusterHistory historyOf(
            HistoryBuilder historyBuilder,
            String id,
            Intent intent,
            Instant openedAt,
            Instant begun,
            List<JournalEntry> written)
            throws IOException {
        return historyBuilder.with(
                id,
                intent,
                openedAt,
                begun,
                written,
                ConditionTracker.conditions(state),
                Suspensions.NONE,
                state.dataComparison());
    }

    /// Previews an operation. If damage is known, the comparison of the leader decides the plan, so
    /// it is made now. Otherwise it is only listed, because hashing pauses writes.
    PlanPreview preview(ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now)
            throws IOException, InterruptedException {
        PlanPreview preview = PlanPreview.of(spec, view, history, now);
        Optional<MemberView> leader = view.leader();
        if (leader.isEmpty()
                || !history.evidence().showsDamage(view)
                || preview.steps().stream().noneMatch(next -> next.step().comparesLeader())) {
            return preview;
        }
        DataEvidence found = leaderComparer().compare(leader.get().member().id(), view);
        // Status and the next command must name the same members as this plan.
        if (found.comparison().isPresent() && state.writable()) {
            state.write(found.comparison().get());
        }
        return PlanPreview.of(spec, view, history.with(found), now);
    }

    private LeaderComparer leaderComparer() {
        return new LeaderComparer(etcd, state, clock);
    }

    /// An operation that is open for writing.
    ///
    /// @param at the time of the original request
    /// @param waived whether the [MemberPreflight] must not refuse its steps
    record Opened(Journal.Writer writer, Instant at, boolean waived) {
        /// Returns the host of each start that this run has completed.
        List<String> startedHosts() {
            var started = new ArrayList<String>();
            for (JournalEntry entry : writer.written()) {
                if (entry.type() == JournalEntry.Type.DONE
                        && entry.step().orElse(null) instanceof PlanStep.StartMember start) {
                    started.add(start.host());
                }
            }
            return started;
        }
    }

    /// Runs an operation that changes no voter of a managed cluster, so no hook follows it.
    OperationReport run(
            Request request,
            HeldLock lock,
            Opened opened,
            OperationRunner.ViewSupplier views,
            StepRunner executor,
            OperationListener listener)
            throws IOException, InterruptedException {
        var history = historyBuilder(state.appliedIndexes());
        var steady = clock.steady();
        var begun = steady.instant();
        return new OperationRunner(
                        spec(),
                        views,
                        leaderComparer().before(executor),
                        Optional.empty(),
                        fence(),
                        preflightOf(opened),
                        RunControl.of(lock),
                        steady,
                        listener)
                .report(
                        opened.writer(),
                        (written, _) ->
                                historyOf(
                                        history,
                                        opened.writer().id(),
                                        request.intent(),
                                        opened.at(),
                                        begun,
                                        written),
                        begun.plus(request.timeout()));
    }

    /// Begins an operation or resumes the interrupted one. A different number of voters makes it a
    /// new operation.
    Opened open(Request request, ClusterSpec spec, HeldLock lock) throws IOException {
        // An operation opened after losing the lock would later be resumed and override newer
        // requests.
        lock.check();
        var journal = state.journal();
        var unfinished = journal.open();
        boolean waived = request.overridesPreflight() || continues(unfinished, request.intent());
        Optional<Integer> members =
                request.intent().setsVoterCount() ? spec.desiredMembers() : Optional.empty();
        var resumed =
                unfinished
                        .filter(operation -> operation.intent().equals(request.intent()))
                        .filter(operation ->
                                bootstraps(operation.intent())
                                        || operation.members().isEmpty()
                                        || operation.members().equals(members));
        supersede(journal, unfinished.filter(operation -> resumed.isEmpty()), request, lock);
        var openedAt = resumed.map(Operation::openedAt).orElse(clock.instant());
        return new Opened(
                resumed.isPresent()
                        ? journal.resume(resumed.get(), lock.epoch(), request.user())
                        : journal.begin(
                                journal.nextId(request.intent(), openedAt),
                                request.intent(),
                                members,
                                request.user(),
                                request.command(),
                                lock.epoch(),
                                openedAt),
                openedAt,
                waived);
    }

    /// Returns whether an intent resumes or reverts the interrupted operation, which may have left
    /// a member stopped.
    public boolean continuesInterrupted(Intent intent) throws IOException {
        return continues(state.journal().open(), intent);
    }

    static boolean continues(Optional<Operation> unfinished, Intent asked) {
        if (unfinished.isEmpty()) {
            return false;
        }
        Intent interrupted = unfinished.get().intent();
        if (interrupted instanceof Intent.Rollout earlier
                && asked instanceof Intent.Rollout later) {
            return later.to().equals(earlier.to()) || later.to().equals(earlier.from());
        }
        return interrupted.equals(asked);
    }

    private Optional<MemberPreflight> preflightOf(Opened opened) throws IOException {
        return opened.waived() ? Optional.empty() : preflight();
    }

    /// @param steady the clock for timeouts; certificates use the wall clock
    OperationRunner runner(
            ClusterSpec spec,
            OperationRunner.ViewSupplier views,
            Opened opened,
            RunControl turn,
            StepRunner executor,
            Clock steady,
            OperationListener listener)
            throws IOException {

        return new OperationRunner(
                spec,
                views,
                leaderComparer().before(executor),
                hook(spec),
                fence(),
                preflightOf(opened),
                turn,
                steady,
                listener);
    }

    /// Returns whether the intent bootstraps a cluster, and so names its members itself.
    private static boolean bootstraps(Intent intent) {
        return intent instanceof Intent.Create || intent instanceof Intent.Restore;
    }

    /// Returns whether the intent cancels an interrupted destroy. That is not allowed if the
    /// cluster never finished its bootstrap or restore verification.
    private boolean cancelsDestroy(Intent intent) throws IOException {
        return switch (intent) {
            case Intent.Start _, Intent.Reconcile _, Intent.Repair _ ->
                    state.record().state() != State.BOOTSTRAPPING;
            case Intent.Create _,
                    Intent.Restore _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.MoveLeader _,
                    Intent.Destroy _ ->
                    false;
        };
    }

    /// Checks that no interrupted operation blocks the request. Call it before writing anything.
    ///
    /// @throws OperatorException if another operation must be completed first
    public void requireNoBlockingOperation(Intent asked) throws IOException {
        if (state.record().state() == State.RESTORING) {
            if (asked instanceof Intent.Restore || asked instanceof Intent.Destroy) {
                return;
            }
            throw unfinishedRestore(state.record()).error();
        }
        var unfinished =
                state.journal().open().filter(operation -> !operation.intent().equals(asked));
        if (unfinished.isPresent()) {
            var intent = unfinished.get().intent();
            if (intent instanceof Intent.Destroy
                    ? !cancelsDestroy(asked)
                    : bootstraps(intent)
                            && !(asked instanceof Intent.Destroy)
                            && state.record().state() != State.ACTIVE) {
                throw unfinished(unfinished.get());
            }
        }
    }

    /// Closes an interrupted operation that differs from the request. The new operation observes
    /// any partial changes and completes or reverts them.
    private void supersede(
            Journal journal, Optional<Operation> unfinished, Request request, HeldLock lock)
            throws IOException {
        if (unfinished.isEmpty()) {
            return;
        }
        requireNoBlockingOperation(request.intent());
        journal.resume(unfinished.get(), lock.epoch(), request.user())
                .supersede(request.command(), clock.instant());
    }

    /// Explains an in-place restore that has begun. Only another restore or a destroy can follow
    /// it.
    public static Decision.Refuse unfinishedRestore(ClusterRecord record) {
        if (record.hasMismatch()) {
            var mismatch = DataReplacement.mismatch(record);
            return new Decision.Refuse(
                    ErrorCode.UNFINISHED,
                    "the members serve unverified data: " + mismatch.problem(),
                    mismatch.remedy());
        }
        return new Decision.Refuse(
                ErrorCode.UNFINISHED,
                "the in-place restore of cluster \"%s\" has not finished".formatted(record.name()),
                finishOrUndo(record));
    }

    private static Remedy finishOrUndo(ClusterRecord record) {
        ClusterRecord.InPlace last = record.inPlace().orElseThrow();
        Remedy recover = Subcommand.DR_RECOVER_QUORUM.on(record.name());
        Remedy undo =
                Subcommand.RESTORE_UNDO
                        .on(record.name())
                        .comment("return to the state before it, if the restore is not wanted");
        // Only the hosts know of this restore, so there is no command to run again.
        if (last.request().equals(ClusterRecord.Request.UNKNOWN)) {
            return recover.comment("resume it").or(undo);
        }
        boolean sourceChosen = last.revision() > 0;
        Remedy resume =
                Remedy.rerun(last.command())
                        .comment(
                                sourceChosen
                                        ? "resume it, at the same revision"
                                        : "resume it; compares the sources again");
        if (last.request().equals(ClusterRecord.Request.UNDO)) {
            return resume;
        }
        if (!record.external() && !last.request().equals(ClusterRecord.Request.RECOVERY)) {
            resume = resume.or(recover.comment("if that command needs files that are gone"));
        }
        return resume.or(undo);
    }

    private OperatorException unfinished(Operation operation) throws IOException {
        var verb =
                switch (operation.intent()) {
                    case Intent.Destroy _ -> "destroyed";
                    case Intent.Restore _ -> "restored";
                    case Intent.Create _,
                            Intent.Reconcile _,
                            Intent.Repair _,
                            Intent.Replace _,
                            Intent.Remove _,
                            Intent.Promote _,
                            Intent.Start _,
                            Intent.Stop _,
                            Intent.Restart _,
                            Intent.Rollout _,
                            Intent.RotateCa _,
                            Intent.Renew _,
                            Intent.Defragment _,
                            Intent.MoveLeader _ ->
                            "created";
                };
        Remedy resume =
                operation.intent() instanceof Intent.Create
                        ? Subcommand.OPS_RESUME.with(operation.id())
                        : Remedy.rerun(operation.command());
        return ErrorCode.UNFINISHED.error(
                "cluster %s is not fully %s: operation %s, started at %s, was interrupted"
                        .formatted(name(), verb, operation.id(), Text.time(operation.openedAt())),
                operation.intent() instanceof Intent.Destroy
                                && cancelsDestroy(new Intent.Reconcile())
                        ? Subcommand.CLUSTER_DESTROY
                                .on(name())
                                .comment("to finish destroying it")
                                .then(
                                        Subcommand.CLUSTER_APPLY
                                                .on(name())
                                                .comment("to keep the cluster"))
                        : resume.comment("resume it")
                                .or(
                                        Subcommand.CLUSTER_DESTROY
                                                .on(name())
                                                .comment(
                                                        "abandon it, if the cluster is not"
                                                                + " wanted")));
    }

    static void mergeAppliedIndexes(Map<MemberId, Long> indexes, ClusterView view) {
        for (MemberView member : view.members()) {
            member.answered()
                    .ifPresent(status ->
                            indexes.merge(member.member().id(), status.appliedIndex(), Math::max));
        }
    }
}
