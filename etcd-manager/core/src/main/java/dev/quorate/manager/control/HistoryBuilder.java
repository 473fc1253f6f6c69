package dev.quorate.manager.control;

import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Builds the [ClusterHistory] for a decision.
///
/// @param journal the summary of all operations, including the open one
/// @param appliedIndexes the highest applied index observed for each member
/// @param incarnation identifies the create or restore that the running cluster descends from
record HistoryBuilder(
        JournalSummary journal, Map<MemberId, Long> appliedIndexes, Incarnation incarnation) {
    /// @param begun the start of this run; timeouts never count from an earlier time
    /// @param written the entries that this run has added to the journal
    /// @param conditions the member conditions observed by the daemon
    /// @param suspensions the pause and maintenance settings
    /// @param comparison the last conclusive comparison of the members' data
    ClusterHistory with(
            String id,
            Intent intent,
            Instant openedAt,
            Instant begun,
            List<JournalEntry> written,
            Map<MemberId, MemberCondition> conditions,
            Suspensions suspensions,
            Optional<DataComparison> comparison) {
        var starts = new HashMap<String, Integer>();
        var added = new HashMap<String, Integer>();
        var lastEffectAt = begun;
        for (var entry : written) {
            if (entry.type() == Type.DONE) {
                lastEffectAt = entry.at();
                entry.step()
                        .ifPresent(step -> {
                            if (step instanceof StartMember start) {
                                starts.merge(start.host(), 1, Integer::sum);
                            }
                            if (step instanceof AddLearner add) {
                                added.merge(add.host(), 1, Integer::sum);
                            }
                        });
            }
        }
        var folded = journal.with(intent, written);
        return new ClusterHistory(
                Optional.of(
                        new OpenOperation(id, intent, openedAt, lastEffectAt, starts, added)
                                .withDone(
                                        written.stream()
                                                .filter(entry -> entry.type() == Type.DONE)
                                                .flatMap(entry -> entry.step().stream())
                                                .toList())),
                folded.joins(),
                appliedIndexes,
                folded.namesUsed(),
                incarnation,
                folded.remediation(conditions, suspensions),
                folded.rollouts().turn(),
                new DataEvidence(comparison, folded.leaderComparison()));
    }
}
