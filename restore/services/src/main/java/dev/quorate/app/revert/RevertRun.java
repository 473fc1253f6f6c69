package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.app.restore.ClusterKeys;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.restore.keys.KeyWriter;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.revert.ChangedKeys;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Applies one [RevertPlan], and records who did so and at which revisions.
record RevertRun(
        RunningCluster cluster,
        ClusterKeys keys,
        RevertPlan plan,
        InstantSource clock,
        ProgressListener progress) {
    /// @param operation the ID in the cluster's history
    private record Written(String operation, KeyWriter.Outcome outcome) {}

    RevertResult apply(Caller caller) throws IOException, InterruptedException {
        UnlockedOperation operation = plan.operation(cluster.cluster(), clock);
        boolean continues = hasUnfinishedRun(operation);
        if (plan.writes() == 0 && !continues) {
            return plan.unapplied(false);
        }
        readChangesSincePlan();
        operation.closeKilled();

        // By default, a conflict writes nothing. That includes one that is newer than the plan.
        boolean allOrNothing = plan.policy() == OnConflict.FAIL && !continues;
        Written written;
        try (var _ =
                        progress.interruptible(
                                "Keys that were already written remain.",
                                plan.command().comment("writes the others"));
                var _ = progress.task("Writing " + Text.count(plan.writes(), "key"))) {
            written =
                    operation.run(
                            WrittenRevisions.KIND, caller, journal -> write(journal, allOrNothing));
        }
        KeyWriter.Outcome outcome = written.outcome();
        if (allOrNothing && outcome.written() == 0 && outcome.changed() > 0) {
            throw ErrorCode.KEYS_CONFLICT.error(
                    "another client has changed keys of the plan since it was made",
                    plan.command().comment("plans again"));
        }

        List<Journal.Operation> operations = cluster.operations();
        WrittenRevisions.warnOfUnrecorded(operations, written.operation(), progress);
        Optional<WrittenRevisions> revisions = WrittenRevisions.of(operations, written.operation());
        if (revisions.isEmpty()) {
            return plan.unwritten(outcome);
        }

        return plan.applied(outcome, written.operation(), revisions.get());
    }

    private boolean hasUnfinishedRun(UnlockedOperation operation) throws IOException {
        for (Journal.Operation run : cluster.operations().reversed()) {
            if (run.target().equals(operation.target())) {
                return !WrittenRevisions.hasEnded(run, JournalEntry.Outcome.DONE);
            }
        }
        return false;
    }

    /// The operator may have taken long to confirm the plan.
    private void readChangesSincePlan() throws IOException, InterruptedException {
        ChangedKeys changed = plan.changed();
        if (!changed.needsLaterChanges()) {
            return;
        }
        var since =
                new RevisionRange(
                        plan.evidence().lineage(),
                        plan.evidence().seenUpTo() + 1,
                        cluster.revision().revision());
        if (!cluster.readChanges(since, changed::addLater)) {
            throw plan.evidence()
                    .advice()
                    .notBackedUp(
                            "cannot read the changes of %s, which were made since the plan"
                                    .formatted(since.text()),
                            plan.command());
        }
    }

    private Written write(Journal.Writer journal, boolean allOrNothing)
            throws IOException, InterruptedException {
        WindowPipeline.Evidence evidence = plan.evidence();
        journal.unplanned(
                JournalEntry.Type.INTENT,
                "write " + Text.count(plan.writes(), "key"),
                "reverts " + evidence.window().orElseThrow().revisions().text(true),
                clock.instant());
        var recorded = new RecordedWrites(keys, journal, evidence.lineage(), clock);
        plan.startedWriting(recorded);
        KeyWriter writer =
                new KeyWriter(recorded, plan.policy())
                        .leavingOut(plan.changed()::mayHaveChangedLater);
        if (allOrNothing) {
            writer = writer.stoppingAtFirstChange();
        }
        try {
            return new Written(journal.id(), writer.write(plan.keys()));
        } finally {
            recorded.finish();
        }
    }
}
