package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.DataComparison;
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

/// Forwards every call. Planted bugs override single methods.
class ForwardingClusterState implements ClusterState {
    private final ClusterState delegate;

    ForwardingClusterState(ClusterState delegate) {
        this.delegate = delegate;
    }

    /// Alters journal entries when they are read.
    static ClusterState reading(ClusterState delegate, UnaryOperator<JournalEntry> mutation) {
        return journalling(delegate, mutation, _ -> true);
    }

    /// Drops the journal entries that do not match.
    static ClusterState appending(ClusterState delegate, Predicate<JournalEntry> written) {
        return journalling(delegate, same -> same, written);
    }

    private static ClusterState journalling(
            ClusterState delegate,
            UnaryOperator<JournalEntry> mutation,
            Predicate<JournalEntry> written) {
        return new ForwardingClusterState(delegate) {
            @Override
            public Journal journal() throws IOException {
                var pages = delegate.journal().storage();
                return new Journal(
                        new Journal.JournalStorage() {
                            @Override
                            public List<Operation> operations() throws IOException {
                                return pages.operations().stream()
                                        .map(operation ->
                                                new Operation(
                                                        operation.id(),
                                                        operation.entries().stream()
                                                                .map(mutation)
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
                            public void truncateTornEntry(String operation) throws IOException {
                                pages.truncateTornEntry(operation);
                            }
                        });
            }
        };
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public ClusterRecord record() throws IOException {
        return delegate.record();
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        delegate.write(record);
    }

    @Override
    public Journal journal() throws IOException {
        return delegate.journal();
    }

    @Override
    public LockManager locks() throws IOException {
        return delegate.locks();
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() throws IOException {
        return delegate.appliedIndexes();
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        delegate.writeAppliedIndexes(indexes);
    }

    @Override
    public Suspensions suspensions() throws IOException {
        return delegate.suspensions();
    }

    @Override
    public Map<MemberId, MemberCondition> conditions() throws IOException {
        return delegate.conditions();
    }

    @Override
    public void writeConditions(Map<MemberId, MemberCondition> conditions) throws IOException {
        delegate.writeConditions(conditions);
    }

    @Override
    public Optional<ReconcileStatus> reconcileStatus() throws IOException {
        return delegate.reconcileStatus();
    }

    @Override
    public void write(ReconcileStatus note) throws IOException {
        delegate.write(note);
    }

    @Override
    public Optional<DataComparison> dataComparison() throws IOException {
        return delegate.dataComparison();
    }

    @Override
    public void write(DataComparison comparison) throws IOException {
        delegate.write(comparison);
    }

    @Override
    public void append(ClusterEvent entry) throws IOException {
        delegate.append(entry);
    }

    @Override
    public List<ClusterEvent> ongoingEvents() throws IOException {
        return delegate.ongoingEvents();
    }
}
