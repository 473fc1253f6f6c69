package dev.quorate.app.cluster;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Summarizes what the completed steps of an operation did to the members, such as `replaced prod-3
/// with prod-4`.
final class MemberChanges {
    private final Set<String> removed = new TreeSet<>();
    private final Set<String> learners = new TreeSet<>();
    private final Set<String> promoted = new TreeSet<>();
    private final Set<String> stopped = new TreeSet<>();
    private final Set<String> started = new TreeSet<>();
    private final Set<String> restarted = new TreeSet<>();
    private Optional<String> leader = Optional.empty();

    private final Map<String, String> names;

    private MemberChanges(Map<String, String> names) {
        this.names = names;
    }

    /// Returns the names of the learners that operations have added, by their IDs. Until a learner
    /// has started, etcd and the steps know only its ID.
    static Map<String, String> learnerNames(List<Journal.Operation> operations) {
        var names = new HashMap<String, String>();
        for (Journal.Operation operation : operations) {
            for (JournalEntry entry : operation.entries()) {
                if (entry.step().orElse(null) instanceof PlanStep.AddLearner add) {
                    entry.evidence().values().forEach(id -> names.put(id, add.member()));
                }
            }
        }
        return names;
    }

    /// Returns empty if no member has changed, or if the command says more, as that of a restore or
    /// an upgrade does.
    ///
    /// @param names see [#learnerNames]
    static Optional<String> of(Journal.Operation operation, Map<String, String> names) {
        if (!operation.planned() || !concernsMembers(operation.intent())) {
            return Optional.empty();
        }
        var changes = new MemberChanges(names);
        operation.entries().stream()
                .filter(entry -> entry.type() == JournalEntry.Type.DONE)
                .flatMap(entry -> entry.step().stream())
                .forEach(changes::add);
        return changes.summary();
    }

    private static boolean concernsMembers(Intent intent) {
        return switch (intent) {
            case Intent.Repair _,
                    Intent.Reconcile _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.MoveLeader _ ->
                    true;
            case Intent.Create _,
                    Intent.Restore _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.Destroy _ ->
                    false;
        };
    }

    private void add(PlanStep step) {
        if (step instanceof PlanStep.RemoveMember remove) {
            String member = names.getOrDefault(remove.member(), remove.member());
            stopped.remove(member);
            if (!learners.remove(member)) {
                removed.add(member);
            }
        } else if (step instanceof PlanStep.AddLearner add) {
            learners.add(add.member());
        } else if (step instanceof PlanStep.PromoteLearner promote) {
            learners.remove(promote.member());
            promoted.add(promote.member());
        } else if (step instanceof PlanStep.StopMember stop && !removed.contains(stop.member())) {
            stopped.add(stop.member());
        } else if (step instanceof PlanStep.StartMember start
                && !learners.contains(start.member())) {
            Set<String> group = stopped.remove(start.member()) ? restarted : started;
            group.add(start.member());
        } else if (step instanceof PlanStep.MoveLeader move) {
            leader = Optional.of(move.member());
        }
    }

    private Optional<String> summary() {
        var parts = new ArrayList<String>();
        if (removed.isEmpty() || promoted.isEmpty()) {
            describe(parts, "removed", removed);
            describe(parts, "added", promoted);
        } else if (removed.equals(promoted)) {
            describe(parts, "replaced", removed);
        } else {
            describe(parts, "replaced " + String.join(", ", removed) + " with", promoted);
        }
        describe(parts, "added learner", learners);
        describe(parts, "stopped", stopped);
        describe(parts, "started", started);
        describe(parts, "restarted", restarted);
        if (parts.isEmpty()) {
            return leader.map(member -> "made " + member + " the leader");
        }
        return Optional.of(String.join("; ", parts));
    }

    private static void describe(List<String> parts, String verb, Set<String> members) {
        if (!members.isEmpty()) {
            parts.add(verb + " " + String.join(", ", members));
        }
    }
}
