package dev.quorate.manager.control;

import dev.quorate.manager.apply.RolloutHistory;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalCheckpoint;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Summarizes a journal for the planner. The journal is read often and changes rarely, so the
/// summary is cached and extended as an operation writes entries.
public final class JournalSummary {
    /// The kind of the unplanned operation that restores an adopted cluster in place.
    public static final String EXTERNAL_RESTORE = "restore";

    private static final int NUMBER_DIGITS_MAX = 9;

    private final List<JoinRequest> joins;
    private final List<Integer> numbersAskedFor;
    private final RemediationHistory remediation;
    private int initialNumberMax;
    private RolloutHistory rollouts = new RolloutHistory();
    private Optional<DataEvidence.Attempt> leaderComparison = Optional.empty();

    private JournalSummary(
            List<JoinRequest> joins,
            List<Integer> numbersAskedFor,
            RemediationHistory remediation,
            int initialNumberMax) {
        this.joins = joins;
        this.numbersAskedFor = numbersAskedFor;
        this.remediation = remediation;
        this.initialNumberMax = initialNumberMax;
    }

    /// Summarizes operations in epoch order. Their IDs are timestamps, which are unreliable if the
    /// clock was set back.
    ///
    /// @param operations all operations of the cluster
    public static JournalSummary of(List<Operation> operations) {
        var summary =
                new JournalSummary(
                        new ArrayList<>(), new ArrayList<>(), new RemediationHistory(), 0);
        var begun =
                operations.stream()
                        .sorted(
                                Comparator.comparingLong(
                                        operation -> operation.entries().getFirst().epoch()))
                        .toList();
        for (var operation : begun) {
            summary = JournalCheckpoint.in(operation).map(JournalSummary::of).orElse(summary);
            var entries = withoutLateEntries(operation.entries());
            entries.forEach(summary::add);
            if (operation.planned()) {
                summary.remediation.add(operation.intent(), entries);
                summary.rollouts.add(operation.intent(), entries);
                summary.rollouts.endRun();
            } else if (operation.kind().equals(EXTERNAL_RESTORE)) {
                summary.remediation.afterRestore();
            }
        }
        return summary;
    }

    private static JournalSummary of(JournalCheckpoint checkpoint) {
        var saved = JsonFormat.mapper().readValue(checkpoint.summary(), Saved.class);
        var summary =
                new JournalSummary(
                        new ArrayList<>(saved.joins()),
                        new ArrayList<>(),
                        RemediationHistory.of(saved.remediation()),
                        saved.namesUsed());
        summary.rollouts = RolloutHistory.of(saved.rollouts());
        return summary;
    }

    /// Returns the summary for a [JournalCheckpoint]. No planned operation may be unfinished.
    public String toJson() {
        return JsonFormat.mapper()
                .writeValueAsString(
                        new Saved(
                                RemediationHistory.latest(joins),
                                namesUsed(),
                                remediation.save(),
                                rollouts.save()));
    }

    private record Saved(
            List<JoinRequest> joins,
            int namesUsed,
            RemediationHistory.Saved remediation,
            RolloutHistory.Saved rollouts) {}

    /// Drops late entries from a process that was suspended and lost the lock. They would otherwise
    /// undo what the next lock holder has done.
    private static List<JournalEntry> withoutLateEntries(List<JournalEntry> entries) {
        var withoutLateEntries = new ArrayList<JournalEntry>();
        var epochs = new HashSet<Long>();
        for (var entry : entries) {
            var last = withoutLateEntries.isEmpty() ? entry : withoutLateEntries.getLast();
            var isNew = epochs.add(entry.epoch());
            // Epochs restart if the lock files are lost, but sequence numbers continue.
            if (entry.epoch() >= last.epoch() || (isNew && entry.seq() > last.seq())) {
                withoutLateEntries.add(entry);
            }
        }
        return withoutLateEntries;
    }

    /// Returns a copy that includes the given entries.
    JournalSummary with(Intent intent, List<JournalEntry> written) {
        if (written.isEmpty()) {
            return this;
        }
        var summary =
                new JournalSummary(
                        new ArrayList<>(joins),
                        new ArrayList<>(numbersAskedFor),
                        remediation.copy(),
                        initialNumberMax);
        summary.rollouts = rollouts.copy();
        summary.leaderComparison = leaderComparison;
        summary.rollouts.add(intent, written);
        written.forEach(summary::add);
        summary.remediation.add(intent, written);
        return summary;
    }

    private void add(JournalEntry entry) {
        entry.intent().ifPresent(this::addInitialMembers);
        entry.step()
                .ifPresent(step -> {
                    join(entry, step);
                    name(entry, step);
                    comparison(entry, step);
                });
    }

    private void comparison(JournalEntry entry, PlanStep step) {
        if (entry.type() == Type.DONE
                && step instanceof PlanStep.CompareData comparison
                && step.comparesLeader()) {
            leaderComparison =
                    Optional.of(
                            new DataEvidence.Attempt(
                                    comparison.id(),
                                    entry.at(),
                                    OperationReport.StepReport.obstacleIn(entry)));
        }
    }

    Optional<DataEvidence.Attempt> leaderComparison() {
        return leaderComparison;
    }

    private void addInitialMembers(Intent intent) {
        for (var placement : intent.initialMembers()) {
            initialNumberMax = Math.max(initialNumberMax, numberOf(placement.member()));
        }
    }

    /// Tracks requests to add a learner. A request with an unknown outcome is kept, because it may
    /// have added one. Any other failed request is dropped.
    ///
    /// etcd's calls have no fencing token. If a later lock holder changes the membership without
    /// having seen the requested learner, the request is dropped, and a learner that appears
    /// afterward counts as unexpected.
    private void join(JournalEntry entry, PlanStep step) {
        if (entry.type() == Type.INTENT && step.changesMembership()) {
            joins.removeIf(asked -> !asked.answered() && asked.epoch() < entry.epoch());
        }
        if (step instanceof PrepareHost permit && permit.id().isPresent()) {
            joins.replaceAll(asked ->
                    !asked.answered() && asked.join().member().equals(permit.member())
                            ? asked.as(permit.id())
                            : asked);
        }
        if (!(step instanceof AddLearner add)) {
            return;
        }
        switch (entry.type()) {
            case INTENT ->
                    joins.add(
                            new JoinRequest(
                                    new Join(
                                            add.host(),
                                            add.member(),
                                            add.peerUrl(),
                                            Optional.empty()),
                                    entry.epoch()));
            case DONE ->
                    joins.add(
                            joins.removeLast()
                                    .as(
                                            Optional.ofNullable(entry.evidence().get("member"))
                                                    .map(MemberId::parse)));
            case FAILED -> {
                if (!outcomeUnknown(entry)) {
                    joins.removeLast();
                }
            }
            case OPENED, CLOSED -> {}
        }
    }

    private static boolean outcomeUnknown(JournalEntry failed) {
        return failed.is(JournalEntry.Outcome.UNKNOWN);
    }

    /// Tracks the member names in use. A request with an unknown outcome may still arrive, so its
    /// name is never reused. Any other failed request frees its name.
    private void name(JournalEntry entry, PlanStep step) {
        if (!(step instanceof AddLearner add)) {
            return;
        }
        if (entry.type() == Type.INTENT) {
            numbersAskedFor.add(numberOf(add.member()));
        } else if (entry.type() == Type.FAILED && !outcomeUnknown(entry)) {
            numbersAskedFor.removeLast();
        }
    }

    /// Returns the numeric suffix of a member name, or 0 if it has none.
    private static int numberOf(String member) {
        var number = 0;
        var digits = member.substring(member.lastIndexOf('-') + 1);
        if (digits.length() > NUMBER_DIGITS_MAX) {
            return 0;
        }
        for (var i = 0; i < digits.length(); i++) {
            if (digits.charAt(i) < '0' || digits.charAt(i) > '9') {
                return 0;
            }
            number = number * 10 + digits.charAt(i) - '0';
        }
        return number;
    }

    List<Join> joins() {
        return joins.stream().map(JoinRequest::join).toList();
    }

    /// Returns the highest numeric suffix of any name that the cluster has used, or 0.
    int namesUsed() {
        var max = initialNumberMax;
        for (var number : numbersAskedFor) {
            max = Math.max(max, number);
        }
        return max;
    }

    RolloutHistory rollouts() {
        return rollouts;
    }

    RemediationState remediation(
            Map<MemberId, MemberCondition> conditions, Suspensions suspensions) {
        return remediation.remediation(conditions, suspensions);
    }

    /// @param epoch the epoch of the lock holder that sent the request
    private record JoinRequest(Join join, long epoch) {
        boolean answered() {
            return join.id().isPresent();
        }

        JoinRequest as(Optional<MemberId> id) {
            return new JoinRequest(new Join(join.host(), join.member(), join.peerUrl(), id), epoch);
        }
    }
}
