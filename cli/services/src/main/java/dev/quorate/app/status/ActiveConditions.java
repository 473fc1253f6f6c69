package dev.quorate.app.status;

import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The conditions that the daemon has reported as begun and not yet as ended. They are stored for
/// `daemon status`, and so that a restarted daemon does not report them again.
public record ActiveConditions(int format, List<Condition> conditions) {
    private static final int FORMAT = 1;

    /// Returns an empty list if no daemon has run or the file is corrupt.
    public static List<Condition> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid().map(ActiveConditions::conditions).orElse(List.of());
    }

    public static void write(StoredClusterState state, List<Condition> conditions)
            throws IOException {
        file(state).write(new ActiveConditions(FORMAT, conditions), StateStore.Durability.NONE);
    }

    /// Returns the last reported failure or clock skew of the backup store, which only the daemon
    /// probes.
    public static Optional<Condition> store(StoredClusterState state) throws IOException {
        return read(state).stream()
                .filter(each ->
                        each.reason() == Condition.Reason.STORE_UNREACHABLE
                                || each.reason() == Condition.Reason.CLOCK_SKEW)
                .findFirst();
    }

    /// Adds to the result of a store probe when the daemon first reported it.
    public static Optional<Condition> continuing(
            StoredClusterState state, Optional<Condition> probed) throws IOException {
        if (probed.isEmpty()) {
            return probed;
        }
        Optional<Instant> since =
                store(state).filter(probed.get()::isSameFinding).flatMap(Condition::since);
        return Optional.of(since.map(probed.get()::withSince).orElse(probed.get()));
    }

    private static StateRecord<ActiveConditions> file(StoredClusterState state) {
        return state.record("active-conditions.json", ActiveConditions.class);
    }
}
