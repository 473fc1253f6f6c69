package dev.quorate.restore.drill;

import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/// The result of a cluster's last drill, cached in the state directory for readers that must not
/// wait for the backup store.
///
/// @param at the start time
/// @param problem empty if the drill passed
/// @param tookMillis the recovery time, up to the failure if there was one
/// @param phases milliseconds by phase name
/// @param passedAt the start time of the last drill that passed
public record LatestDrill(
        int format,
        Instant at,
        Optional<String> problem,
        long tookMillis,
        Map<String, Long> phases,
        Optional<Instant> passedAt,
        long revision) {
    private static final int FORMAT = 1;

    public LatestDrill {
        phases = Map.copyOf(phases);
        passedAt = problem.isEmpty() ? Optional.of(at) : passedAt;
    }

    public static void write(StoredClusterState state, DrillRecord drill) throws IOException {
        var latest =
                new LatestDrill(
                        FORMAT,
                        drill.at(),
                        drill.problem(),
                        drill.phases().total().toMillis(),
                        drill.phases().millis(),
                        read(state).flatMap(LatestDrill::passedAt),
                        drill.revision());

        file(state).write(latest);
    }

    /// Reads the result; empty if no drill has run or the file is unreadable.
    public static Optional<LatestDrill> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    private static StateRecord<LatestDrill> file(StoredClusterState state) {
        return state.record("last-drill.json", LatestDrill.class);
    }
}
