package dev.quorate.app.status;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;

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
///
/// @param observations one for each condition that needs attention; 0.2.0 did not record them
public record ActiveConditions(
        int format,
        List<Condition> conditions,
        @JsonSetter(nulls = Nulls.AS_EMPTY) List<Observation> observations) {
    private static final int FORMAT = 1;

    public static ActiveConditions of(List<Condition> conditions, List<Observation> observations) {
        return new ActiveConditions(FORMAT, List.copyOf(conditions), List.copyOf(observations));
    }

    /// Returns no conditions if no daemon has run or the file is corrupt.
    public static ActiveConditions load(StoredClusterState state) throws IOException {
        return file(state).readIfValid().orElse(of(List.of(), List.of()));
    }

    public void save(StoredClusterState state) throws IOException {
        file(state).write(this, StateStore.Durability.NONE);
    }

    public Optional<Observation> observationOf(Condition condition) {
        return observations.stream().filter(each -> each.isAbout(condition)).findFirst();
    }

    /// Returns an empty list if no daemon has run or the file is corrupt.
    public static List<Condition> read(StoredClusterState state) throws IOException {
        return load(state).conditions();
    }

    public static void write(StoredClusterState state, List<Condition> conditions)
            throws IOException {
        of(conditions, List.of()).save(state);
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
