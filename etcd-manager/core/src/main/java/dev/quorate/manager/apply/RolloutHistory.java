package dev.quorate.manager.apply;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.RolloutTurn;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Derives from the journal which etcd version each member has, and whose turn it is in a rollout.
public final class RolloutHistory {
    private final Map<String, EtcdVersion> versions = new HashMap<>();
    private Optional<RolloutTurn> turn = Optional.empty();

    /// The stored form.
    public record Saved(Map<String, EtcdVersion> versions, Optional<RolloutTurn> turn) {}

    public Saved save() {
        return new Saved(Map.copyOf(versions), turn);
    }

    public static RolloutHistory of(Saved saved) {
        var history = new RolloutHistory();
        history.versions.putAll(saved.versions);
        history.turn = saved.turn;
        return history;
    }

    public RolloutHistory copy() {
        return of(save());
    }

    /// @param entries the entries of one operation, in order
    public void add(Intent intent, List<JournalEntry> entries) {
        var reason = "";
        for (var entry : entries) {
            entry.step().ifPresent(step -> addVersion(entry, step));
            if (!(intent instanceof Intent.Rollout rollout)) {
                continue;
            }
            reason = entry.type() == Type.INTENT ? entry.reason() : reason;
            var step = entry.step();
            // A stop counts from its intent, because the manager may be killed during it.
            if (step.isPresent()
                    && entry.type()
                            == (step.get() instanceof StartMember ? Type.DONE : Type.INTENT)) {
                turn = RolloutTurn.after(turn, step.get(), reason);
            }
            // After any other end than success or a rollback, the member may still be failing.
            if (entry.type() == Type.CLOSED
                    && (!entry.voters().isEmpty()
                            || turn.filter(RolloutTurn::rolledBack).isPresent())) {
                turn = Optional.empty();
            }
            if (rollout.upgrade() && !entry.voters().isEmpty()) {
                versions.replaceAll((_, _) -> rollout.to().version());
            }
        }
    }

    /// Makes the next run try the new settings again, because it has not seen them fail.
    public void endRun() {
        turn = turn.map(last -> new RolloutTurn(last.host()));
    }

    private void addVersion(JournalEntry entry, PlanStep step) {
        // The member may have run even if the journal has no result.
        if (step instanceof StartMember(_, var member, StartMode.Change(var settings))) {
            versions.put(member, settings.version());
        } else if (entry.type() != Type.DONE) {
            return;
        } else if (step instanceof StartMember start) {
            EtcdVersion.reported(entry.evidence().getOrDefault(StepExecutor.VERSION, ""))
                    .ifPresent(version -> versions.put(start.member(), version));
        } else if (step instanceof PlanStep.RemoveMember remove) {
            versions.remove(remove.member());
        } else if (step instanceof PlanStep.QuarantineData quarantine) {
            versions.remove(quarantine.member());
        } else if (step instanceof PlanStep.PrepareHostForRestore) {
            versions.clear();
        }
    }

    public MemberVersions versions() {
        return new MemberVersions(versions);
    }

    public Optional<RolloutTurn> turn() {
        return turn;
    }
}
