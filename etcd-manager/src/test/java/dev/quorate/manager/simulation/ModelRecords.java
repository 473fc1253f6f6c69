package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.ReconcileStatus;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster state as one simulated process reads and writes it.
///
/// @param cabinet the storage shared by all processes
record ModelRecords(World world, Program program, Cabinet cabinet) implements ClusterState {
    @Override
    public String name() {
        return cabinet.spec().name();
    }

    @Override
    public ClusterRecord record() {
        program.enter();
        return cabinet.record();
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        write("record", () -> cabinet.write(record));
    }

    private void write(String what, Runnable writing) throws IOException {
        try {
            var _ =
                    program.<Cabinet, IOException>effect(
                            "write " + what,
                            () -> {
                                if (cabinet.full()) {
                                    throw new IOException("No space left on device");
                                }
                                writing.run();
                                return cabinet;
                            });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public Journal journal() {
        return new Journal(
                new Journal.JournalStorage() {
                    @Override
                    public List<Operation> operations() {
                        program.enter();
                        return cabinet.operations();
                    }

                    @Override
                    public String stamp() {
                        program.enter();
                        return Long.toString(cabinet.version());
                    }

                    @Override
                    public void append(String operation, JournalEntry entry) throws IOException {
                        write(
                                "journal",
                                () -> {
                                    world.invariants().journalled(program, operation, entry);
                                    cabinet.append(operation, entry);
                                });
                    }

                    @Override
                    public void mend(String operation) {}
                });
    }

    @Override
    public LockManager locks() {
        return new ModelHolds(world, program, cabinet);
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() {
        return cabinet.indexes();
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        write("indexes", () -> cabinet.writeIndexes(indexes));
    }

    @Override
    public Suspensions orders() {
        program.enter();
        return cabinet.orders();
    }

    @Override
    public Map<MemberId, MemberCondition> ailments() {
        return cabinet.ailments();
    }

    @Override
    public void writeAilments(Map<MemberId, MemberCondition> conditions) throws IOException {
        write("conditions", () -> cabinet.writeAilments(conditions));
    }

    @Override
    public Optional<ReconcileStatus> watchNote() {
        return Optional.ofNullable(cabinet.note());
    }

    @Override
    public void write(ReconcileStatus note) throws IOException {
        write(
                "status",
                () -> {
                    cabinet.write(note);
                    world.tell(
                            "%s: %s%s %s",
                            program.name(),
                            note.kind(),
                            note.code().isEmpty() ? "" : " " + note.code(),
                            note.text());
                });
    }

    @Override
    public void enter(ClusterEvent entry) throws IOException {
        write("event", () -> cabinet.enter(entry));
    }

    /// Returns nothing, because the status file is never corrupt in the model.
    @Override
    public List<ClusterEvent> lasting() {
        return List.of();
    }
}
