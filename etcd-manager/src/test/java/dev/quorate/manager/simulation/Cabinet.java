package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.ClusterSpec;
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
final class Cabinet {
    static final String MANAGER = "manager-1";

    private final TreeMap<String, List<JournalEntry>> journal = new TreeMap<>();
    private final EnumMap<Role, ModelHolds.Slot> slots = new EnumMap<>(Role.class);
    private final List<ClusterEvent> chronicle = new ArrayList<>();
    private ClusterSpec spec;
    private ClusterRecord record;
    private Map<MemberId, Long> indexes = Map.of();
    private Map<MemberId, MemberCondition> ailments = Map.of();
    private Suspensions orders = Suspensions.NONE;
    private @Nullable ReconcileStatus note;
    private @Nullable Copy copy;
    private Optional<Integer> asked = Optional.empty();
    private long version;
    private int full;

    private record Copy(
            List<Operation> journal,
            ClusterSpec spec,
            Optional<Integer> asked,
            Map<MemberId, Long> indexes,
            Map<MemberId, MemberCondition> ailments,
            Suspensions orders) {}

    Cabinet(ClusterSpec spec, ClusterRecord record) {
        this.spec = spec;
        this.record = record;
    }

    ClusterSpec spec() {
        return spec;
    }

    /// Writes the spec. Only a command may change it.
    void write(Program by, ClusterSpec wanted) {
        if (!wanted.equals(spec) && by.name().startsWith("daemon")) {
            throw new Violation(
                    "member-count-preserved",
                    "%s sets the member count to %d".formatted(by.name(), wanted.members()));
        }
        spec = wanted;
    }

    /// Edits the spec file directly, without a command.
    void edit(UnaryOperator<ClusterSpec> change) {
        spec = change.apply(spec);
    }

    /// Returns the host name that the spec currently gives a machine.
    String nameOf(Machine machine) {
        return spec.hosts().stream()
                .filter(host -> host.dataDir().equals(machine.spec().dataDir()))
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
        asked = entry.members().or(() -> asked);
        version++;
    }

    void loseJournal() {
        journal.clear();
        asked = Optional.empty();
        version++;
    }

    /// Returns the voter count that a command last requested. Later edits of the spec count only if
    /// there is no journal.
    int wanted() {
        return asked.orElse(spec.members());
    }

    /// Saves a copy of the state directory, if the cluster is bootstrapped.
    void keepCopy() {
        if (record.state() == ClusterRecord.State.ACTIVE) {
            copy = new Copy(operations(), spec, asked, indexes, ailments, orders);
        }
    }

    /// Rolls back to the saved copy.
    ///
    /// @return false if there is no copy
    boolean setBack() {
        var old = copy;
        if (old == null) {
            return false;
        }
        journal.clear();
        old.journal().forEach(each -> journal.put(each.id(), new ArrayList<>(each.entries())));
        version++;
        spec = old.spec();
        asked = old.asked();
        indexes = old.indexes();
        ailments = old.ailments();
        orders = old.orders();
        return true;
    }

    void loseMemory() {
        indexes = Map.of();
        ailments = Map.of();
    }

    Map<MemberId, Long> indexes() {
        return indexes;
    }

    void writeIndexes(Map<MemberId, Long> next) {
        indexes = Map.copyOf(next);
    }

    Map<MemberId, MemberCondition> ailments() {
        return ailments;
    }

    void writeAilments(Map<MemberId, MemberCondition> next) {
        ailments = Map.copyOf(next);
    }

    Suspensions orders() {
        return orders;
    }

    void write(Suspensions next) {
        orders = next;
    }

    @Nullable ReconcileStatus note() {
        return note;
    }

    void write(ReconcileStatus next) {
        note = next;
    }

    void enter(ClusterEvent entry) {
        chronicle.add(entry);
    }

    List<ClusterEvent> chronicle() {
        return chronicle;
    }

    ModelHolds.Slot slot(Role role) {
        return slots.computeIfAbsent(role, _ -> new ModelHolds.Slot());
    }
}
