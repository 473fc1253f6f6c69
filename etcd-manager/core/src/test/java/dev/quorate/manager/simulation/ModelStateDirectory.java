package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.ReconcileStatus;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/// The manager's state directory, shared by all simulated processes.
final class ModelStateDirectory {
    static final String MANAGER = "manager-1";

    private final TreeMap<String, List<JournalEntry>> journal = new TreeMap<>();
    private final EnumMap<Role, ModelLocks.Slot> slots = new EnumMap<>(Role.class);
    private final List<ClusterEvent> events = new ArrayList<>();

    private ManagedSpec spec;
    private ClusterRecord record;
    private Map<MemberId, Long> indexes = Map.of();
    private Map<MemberId, MemberCondition> conditions = Map.of();
    private Optional<DataComparison> comparison = Optional.empty();
    private Suspensions suspensions = Suspensions.NONE;
    private @Nullable ReconcileStatus status;
    private @Nullable Copy copy;
    private Optional<Integer> requestedMembers = Optional.empty();
    private long version;
    private int full;

    private record Copy(
            List<Operation> journal,
            ManagedSpec spec,
            Optional<Integer> requestedMembers,
            Map<MemberId, Long> indexes,
            Map<MemberId, MemberCondition> conditions,
            Suspensions suspensions) {}

    ModelStateDirectory(ManagedSpec spec, ClusterRecord record) {
        this.spec = spec;
        this.record = record;
    }

    ManagedSpec spec() {
        return spec;
    }

    /// Writes the spec. Only a command may change it.
    void write(SimulatedProcess by, ManagedSpec wanted) {
        if (!wanted.equals(spec) && by.name().startsWith("daemon")) {
            throw new Violation(
                    "member-count-preserved",
                    "%s sets the member count to %d".formatted(by.name(), wanted.members()));
        }
        spec = wanted;
    }

    /// Edits the spec file directly, without a command.
    void edit(UnaryOperator<ManagedSpec> change) {
        spec = change.apply(spec);
    }

    /// Returns the host name that the spec currently gives a machine.
    String nameOf(Machine machine) {
        return spec.hosts().stream()
                .filter(host -> host.localDataDir().equals(machine.spec().localDataDir()))
                .findFirst()
                .orElseThrow()
                .name();
    }

    ClusterRecord record() {
        return record;
    }

    void write(ClusterRecord next) {
        record = next;
    }

    boolean full() {
        return full > 0;
    }

    void fill(int by) {
        full += by;
    }

    /// Returns the operations, except those whose opening entry was lost.
    List<Operation> operations() {
        return journal.entrySet().stream()
                .filter(each -> each.getValue().getFirst().type() == JournalEntry.Type.OPENED)
                .map(each -> new Operation(each.getKey(), each.getValue()))
                .toList();
    }

    /// Returns a counter that increases with every journal change.
    long version() {
        return version;
    }

    void append(String operation, JournalEntry entry) {
        journal.computeIfAbsent(operation, _ -> new ArrayList<>()).add(entry);
        requestedMembers = entry.members().or(() -> requestedMembers);
        version++;
    }

    void loseJournal() {
        journal.clear();
        requestedMembers = Optional.empty();
        version++;
    }

    /// Returns the voter count that a command last requested. Later edits of the spec count only if
    /// there is no journal.
    int wanted() {
        return requestedMembers.orElse(spec.members());
    }

    /// Saves a copy of the state directory, if the cluster is bootstrapped.
    void saveCopy() {
        if (record.state() == ClusterRecord.State.ACTIVE) {
            copy = copy();
        }
    }

    /// Rolls back to the saved copy.
    ///
    /// @return false if there is no copy
    boolean rollBack() {
        var old = copy;
        if (old != null) {
            restore(old);
        }
        return old != null;
    }

    private Copy copy() {
        return new Copy(operations(), spec, requestedMembers, indexes, conditions, suspensions);
    }

    private void restore(Copy old) {
        journal.clear();
        old.journal().forEach(each -> journal.put(each.id(), new ArrayList<>(each.entries())));
        version++;
        spec = old.spec();
        requestedMembers = old.requestedMembers();
        indexes = old.indexes();
        conditions = old.conditions();
        suspensions = old.suspensions();
    }

    void loseObservations() {
        indexes = Map.of();
        conditions = Map.of();
        comparison = Optional.empty();
    }

    Map<MemberId, Long> indexes() {
        return indexes;
    }

    void writeIndexes(Map<MemberId, Long> next) {
        indexes = Map.copyOf(next);
    }

    Optional<DataComparison> comparison() {
        return comparison;
    }

    void write(DataComparison next) {
        comparison = Optional.of(next);
    }

    Map<MemberId, MemberCondition> conditions() {
        return conditions;
    }

    void writeConditions(Map<MemberId, MemberCondition> next) {
        conditions = Map.copyOf(next);
    }

    Suspensions suspensions() {
        return suspensions;
    }

    void write(Suspensions next) {
        suspensions = next;
    }

    @Nullable ReconcileStatus status() {
        return status;
    }

    void write(ReconcileStatus next) {
        status = next;
    }

    void addEvent(ClusterEvent entry) {
        events.add(entry);
    }

    List<ClusterEvent> events() {
        return events;
    }

    ModelLocks.Slot slot(Role role) {
        return slots.computeIfAbsent(role, _ -> new ModelLocks.Slot());
    }
}
