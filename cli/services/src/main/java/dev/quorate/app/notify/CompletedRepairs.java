package dev.quorate.app.notify;

import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/// Describes from the journal what the daemon or an operator has done to a cluster's members.
final class CompletedRepairs {
    private final Set<String> joining = new HashSet<>();
    private final SequencedSet<String> removed = new LinkedHashSet<>();
    private final SequencedSet<String> promoted = new LinkedHashSet<>();
    private final SequencedSet<String> restarted = new LinkedHashSet<>();

    private CompletedRepairs() {}

    /// Returns a clause for each change that has ended after a time, such as `prod-2 was replaced
    /// by prod-4`.
    static List<String> since(StoredClusterState state, Instant start) throws IOException {
        Optional<ClusterRecord.InPlace> restore =
                state.record().inPlace().filter(last -> last.at().isAfter(start));
        if (restore.isPresent()) {
            // It has replaced every member.
            long revision = restore.get().revision();
            ClusterRecord.Request request = restore.get().request();
            String outcome = "the data was restored";
            if (request.kind() == ClusterRecord.Request.Kind.RECOVERY) {
                outcome = "quorum was recovered";
            } else if (request.kind() == ClusterRecord.Request.Kind.UNDO) {
                outcome = "a restore was undone";
            }
            return List.of(outcome + (revision > 0 ? " with revision " + revision : ""));
        }
        var steps = new ArrayList<PlanStep>();
        for (Operation operation : state.journal().operations()) {
            if (operation.entries().getLast().at().isAfter(start)) {
                operation.entries().stream()
                        .filter(entry -> entry.type() == JournalEntry.Type.DONE)
                        .flatMap(entry -> entry.step().stream())
                        .forEach(steps::add);
            }
        }
        return describe(steps);
    }

    static List<String> describe(List<PlanStep> done) {
        var repairs = new CompletedRepairs();
        done.forEach(repairs::add);
        return repairs.clauses();
    }

    private void add(PlanStep done) {
        switch (done) {
            case PlanStep.AddLearner step -> joining.add(step.member());
            case PlanStep.PromoteLearner step -> {
                joining.remove(step.member());
                promoted.add(step.member());
            }
            case PlanStep.RemoveMember step -> {
                // A learner that has failed to join was never a member. Until it has started,
                // etcd knows only its ID.
                boolean unnamed = step.member().equals(step.id().toString());
                if (!joining.remove(step.member()) && !unnamed) {
                    removed.add(step.member());
                }
            }
            case PlanStep.StartMember step when !joining.contains(step.member()) ->
                    restarted.add(step.member());
            default -> {}
        }
    }

    private List<String> clauses() {
        restarted.removeAll(removed);
        var clauses = new ArrayList<String>();
        for (String old : removed) {
            if (promoted.remove(old)) {
                clauses.add(old + " was replaced");
            } else if (promoted.isEmpty()) {
                clauses.add(old + " was removed");
            } else {
                clauses.add(old + " was replaced by " + promoted.removeFirst());
            }
        }
        promoted.forEach(member -> clauses.add(member + " was added"));
        restarted.forEach(member -> clauses.add(member + " was restarted"));
        return clauses;
    }
}
