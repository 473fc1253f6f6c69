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
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// Hands every call on; a planted bug changes one.
class RecordsAround implements ClusterState {
    private final ClusterState sound;

    RecordsAround(ClusterState sound) {
        this.sound = sound;
    }

    /// Records whose journal is read wrongly.
    static ClusterState reading(ClusterState sound, UnaryOperator<JournalEntry> wrongly) {
        return journalling(sound, wrongly, _ -> true);
    }

    /// Records whose journal gets some entries only.
    static ClusterState appending(ClusterState sound, Predicate<JournalEntry> written) {
        return journalling(sound, same -> same, written);
    }

    private static ClusterState journalling(
            ClusterState sound,
            UnaryOperator<JournalEntry> wrongly,
            Predicate<JournalEntry> written) {
        return new RecordsAround(sound) {
            @Override
            public Journal journal() throws IOException {
                var pages = sound.journal().pages();
                return new Journal(
                        new Journal.JournalStorage() {
                            @Override
                            public List<Operation> operations() throws IOException {
                                return pages.operations().stream()
                                        .map(operation ->
                                                new Operation(
                                                        operation.id(),
                                                        operation.entries().stream()
                                                                .map(wrongly)
                                                                .toList()))
                                        .toList();
                            }

                            @Override
                            public String stamp() throws IOException {
                                return pages.stamp();
                            }

                            @Override
                            public void append(String operation, JournalEntry entry)
                                    throws IOException {
                                if (written.test(entry)) {
                                    pages.append(operation, entry);
                                }
                            }

                            @Override
                            public void mend(String operation) throws IOException {
                                pages.mend(operation);
                            }
                        });
            }
        };
    }

    @Override
    public String name() {
        return sound.name();
    }

    @Override
    public ClusterRecord record() throws IOException {
        return sound.record();
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        sound.write(record);
    }

    @Override
    public Journal journal() throws IOException {
        return sound.journal();
    }

    @Override
    public LockManager locks() throws IOException {
        return sound.locks();
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() throws IOException {
        return sound.appliedIndexes();
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        sound.writeAppliedIndexes(indexes);
    }

    @Override
    public Suspensions orders() throws IOException {
        return sound.orders();
    }

    @Override
    public Map<MemberId, MemberCondition> ailments() throws IOException {
        return sound.ailments();
    }

    @Override
    public void writeAilments(Map<MemberId, MemberCondition> ailments) throws IOException {
        sound.writeAilments(ailments);
    }

    @Override
    public Optional<ReconcileStatus> watchNote() throws IOException {
        return sound.watchNote();
    }

    @Override
    public void write(ReconcileStatus note) throws IOException {
        sound.write(note);
    }

    @Override
    public void enter(ClusterEvent entry) throws IOException {
        sound.enter(entry);
    }

    @Override
    public List<ClusterEvent> lasting() throws IOException {
        return sound.lasting();
    }
}
