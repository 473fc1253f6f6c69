package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.Incarnation;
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
/// @param state the storage shared by all processes
record ModelClusterState(World world, SimulatedProcess program, ModelStateDirectory state)
        implements ClusterState {
    @Override
    public String name() {
        return state.spec().name();
    }

    @Override
    public ClusterRecord record() {
        program.enter();
        return state.record();
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        write("record", () -> state.write(record));
    }

    private void write(String what, Runnable writing) throws IOException {
        try {
            var _ =
                    program.<ModelStateDirectory, IOException>effect(
                            "write " + what,
                            () -> {
                                if (state.full()) {
                                    throw new IOException("No space left on device");
                                }
                                writing.run();
                                return state;
                            });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public boolean hasSnapshot(Incarnation incarnation) {
        return false;
    }

    @Override
    public Journal journal() {
        return new Journal(
                new Journal.JournalStorage() {
                    @Override
                    public List<Operation> operations() {
                        program.enter();
                        return state.operations();
                    }

                    @Override
                    public String stamp() {
                        program.enter();
                        return Long.toString(state.version());
                    }

                    @Override
                    public void append(String operation, JournalEntry entry) throws IOException {
                        write(
                                "journal",
                                () -> {
                                    world.invariants().journaled(program, operation, entry);
                                    state.append(operation, entry);
                                });
                    }

                    @Override
                    public void truncateTornEntry(String operation) {}
                });
    }

    @Override
    public LockManager locks() {
        return new ModelLocks(world, program, state);
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() {
        return state.indexes();
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        write("indexes", () -> state.writeIndexes(indexes));
    }

    @Override
    public Suspensions suspensions() {
        program.enter();
        return state.suspensions();
    }

    @Override
    public Map<MemberId, MemberCondition> conditions() {
        return state.conditions();
    }

    @Override
    public void writeConditions(Map<MemberId, MemberCondition> conditions) throws IOException {
        write("conditions", () -> state.writeConditions(conditions));
    }

    @Override
    public Optional<ReconcileStatus> reconcileStatus() {
        return Optional.ofNullable(state.status());
    }

    @Override
    public void write(ReconcileStatus note) throws IOException {
        write(
                "status",
                () -> {
                    state.write(note);
                    world.log(
                            "%s: %s%s %s",
                            program.name(),
                            note.kind(),
                            note.code().isEmpty() ? "" : " " + note.code(),
                            note.text());
                });
    }

    @Override
    public Optional<DataComparison> dataComparison() {
        return state.comparison();
    }

    @Override
    public void write(DataComparison comparison) throws IOException {
        write("comparison", () -> state.write(comparison));
    }

    @Override
    public void append(ClusterEvent entry) throws IOException {
        write("event", () -> state.addEvent(entry));
    }

    /// Returns nothing, because the status file is never corrupt in the model.
    @Override
    public List<ClusterEvent> ongoingEvents() {
        return List.of();
    }
}
