package dev.quorate.manager.control;

import dev.quorate.manager.apply.MembershipChanger;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What a journal tells, folded entry by entry. A journal grows seldom and is asked all the time:
/// its fold is kept, and goes on with what is written while an operation runs.
final class JournalSummary {
    private static final int NUMBER_DIGITS_MAX = 9;

    private final List<Asked> joins;
    private final List<Integer> numbersAskedFor;
    private final RemediationHistory vigil;
    private int foundersMax;
    private Optional<EtcdVersion> started = Optional.empty();

    private JournalSummary(
            List<Asked> joins,
            List<Integer> numbersAskedFor,
            RemediationHistory vigil,
            int foundersMax) {
        this.joins = joins;
        this.numbersAskedFor = numbersAskedFor;
        this.vigil = vigil;
        this.foundersMax = foundersMax;
    }

    /// In the order in which they were begun, which their epochs tell: their ids are times, and
    /// somebody may have set the clock back in between.
    ///
    /// @param operations all operations of the cluster
    static JournalSummary of(List<Operation> operations) {
        var fold =
                new JournalSummary(
                        new ArrayList<>(), new ArrayList<>(), new RemediationHistory(), 0);
        var begun =
                operations.stream()
                        .sorted(
                                Comparator.comparingLong(
                                        operation -> operation.entries().getFirst().epoch()))
                        .toList();
        for (var operation : begun) {
            var entries = inTurn(operation.entries());
            entries.forEach(fold::add);
            if (operation.planned()) {
                fold.vigil.add(operation.intent(), entries);
            }
        }
        return fold;
    }

    /// The lines of an operation without those that came late, from a process that was suspended
    /// while it wrote: to whoever took over it had ended, and its last word would take back what
    /// that one has done since.
    private static List<JournalEntry> inTurn(List<JournalEntry> entries) {
        var inTurn = new ArrayList<JournalEntry>();
        var heard = new HashSet<Long>();
        for (var entry : entries) {
            var last = inTurn.isEmpty() ? entry : inTurn.getLast();
            var isNew = heard.add(entry.epoch());
            // Epochs begin anew where the records of who may act were lost; the numbers go on.
            if (entry.epoch() >= last.epoch() || (isNew && entry.seq() > last.seq())) {
                inTurn.add(entry);
            }
        }
        return inTurn;
    }

    /// The fold of the same journal with more in it; this one stays as it is.
    JournalSummary with(Intent intent, List<JournalEntry> written) {
        if (written.isEmpty()) {
            return this;
        }
        var fold =
                new JournalSummary(
                        new ArrayList<>(joins),
                        new ArrayList<>(numbersAskedFor),
                        vigil.copy(),
                        foundersMax);
        fold.started = started;
        written.forEach(fold::add);
        fold.vigil.add(intent, written);
        return fold;
    }

    private void add(JournalEntry entry) {
        entry.intent().ifPresent(this::found);
        entry.step()
                .ifPresent(step -> {
                    join(entry, step);
                    name(entry, step);
                    start(entry, step);
                });
    }

    private void found(Intent intent) {
        for (var placement : intent.founders()) {
            foundersMax = Math.max(foundersMax, numberOf(placement.member()));
        }
    }

    /// An addition whose answer was lost is kept as well: what it may have left is ours. One that
    /// failed otherwise has left nothing.
    ///
    /// etcd's calls carry no fencing token. Once a later holder has changed the membership, on a
    /// view that did not show what such a call asked for, it explains nothing any more: what it
    /// leaves then has come late.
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
                            new Asked(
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
                if (!answerLost(entry)) {
                    joins.removeLast();
                }
            }
            case OPENED, CLOSED -> {}
        }
    }

    private static boolean answerLost(JournalEntry failed) {
        return failed.reason().startsWith(MembershipChanger.ANSWER_LOST);
    }

    /// The name of a call whose answer was lost is used up even when it explains nothing any more:
    /// it may come late. That of one that failed otherwise is free again.
    private void name(JournalEntry entry, PlanStep step) {
        if (!(step instanceof AddLearner add)) {
            return;
        }
        if (entry.type() == Type.INTENT) {
            numbersAskedFor.add(numberOf(add.member()));
        } else if (entry.type() == Type.FAILED && !answerLost(entry)) {
            numbersAskedFor.removeLast();
        }
    }

    private void start(JournalEntry entry, PlanStep step) {
        if (step instanceof StartMember && entry.type() == Type.DONE) {
            started =
                    Optional.ofNullable(entry.evidence().get(StepExecutor.VERSION))
                            .flatMap(EtcdVersion::reported)
                            .or(() -> started);
        }
    }

    /// The number at the end of a member's name; 0 for a name that has none.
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
        return joins.stream().map(Asked::join).toList();
    }

    /// The highest number in any name that this cluster has used up; 0 when there is none.
    int namesUsed() {
        var max = foundersMax;
        for (var number : numbersAskedFor) {
            max = Math.max(max, number);
        }
        return max;
    }

    /// The etcd that a member was last started with; empty when no journal tells.
    Optional<EtcdVersion> started() {
        return started;
    }

    RemediationState vigil(Map<MemberId, MemberCondition> ailments, Suspensions orders) {
        return vigil.vigil(ailments, orders);
    }

    /// @param epoch of the holder that asked
    private record Asked(Join join, long epoch) {
        boolean answered() {
            return join.id().isPresent();
        }

        Asked as(Optional<MemberId> id) {
            return new Asked(new Join(join.host(), join.member(), join.peerUrl(), id), epoch);
        }
    }
}
