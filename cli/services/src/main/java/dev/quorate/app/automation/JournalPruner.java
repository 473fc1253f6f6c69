package dev.quorate.app.automation;

import static dev.quorate.manager.control.ClusterReconciler.USER;

import dev.quorate.Text;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.JournalSummary;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalCheckpoint;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/// Replaces the old operations of a cluster's journal with a [JournalCheckpoint].
final class JournalPruner {
    /// The number of latest operations that are always kept.
    static final int KEPT = 100;

    /// Keeps checkpoints rare in the history.
    static final int BATCH_MIN = 50;

    private JournalPruner() {}

    /// Prunes the journal if enough operations are old and no planned operation is unfinished.
    ///
    /// @throws dev.quorate.OperatorException if the operation lock is taken or is lost
    static void prune(StoredClusterState state, Instant now) throws IOException {
        var journal = state.journal();
        if (expendable(journal.operations()).size() < BATCH_MIN) {
            return;
        }
        try (var lock = state.locks().takeYielding(Role.OPERATION, "journal pruning", USER)) {
            var operations = journal.operations();
            var old = expendable(operations);
            // A resumed operation would add steps before the checkpoint, where they are ignored.
            if (old.isEmpty() || journal.open().isPresent()) {
                return;
            }
            var checkpoint =
                    new JournalCheckpoint(
                            JournalSummary.of(operations).toJson(),
                            JournalCheckpoint.totals(operations));
            var description =
                    "prune %d operations up to %s"
                            .formatted(old.size(), Text.time(old.getFirst().openedAt()));
            state.pruneJournal(
                    checkpoint.asOperation(journal, description, USER, lock.epoch(), now), old);
        }
    }

    /// Returns the operations that can be deleted, newest first.
    private static List<Operation> expendable(List<Operation> operations) {
        var seen = new HashSet<String>();
        var old = new ArrayList<Operation>();
        var newer = 0;
        for (var operation : operations.reversed()) {
            var latest = seen.addAll(subjects(operation));
            if (newer++ >= KEPT && !latest && operation.closed()) {
                old.add(operation);
            }
        }
        return old;
    }

    /// Returns what commands look up in the journal itself. The latest operation about each subject
    /// is kept.
    private static List<String> subjects(Operation operation) {
        var subjects = new ArrayList<>(List.of("kind " + operation.kind()));
        if (operation.succeeded()) {
            subjects.add("success");
        }
        for (var entry : operation.entries()) {
            var step = entry.step().orElse(null);
            if (step instanceof PlanStep.RecordMemberId) {
                subjects.add("cluster ID");
            } else if (step instanceof PlanStep.StartMember start
                    && StepExecutor.startedWith(entry.evidence()).isPresent()) {
                subjects.add("flags on " + start.host());
            }
        }
        return subjects;
    }
}
