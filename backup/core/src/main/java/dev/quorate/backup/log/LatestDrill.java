package dev.quorate.backup.log;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The result of a cluster's last drill.
///
/// @param at the start time
/// @param problem empty if the drill passed
/// @param tookMillis the recovery time, up to the failure if there was one
/// @param phases milliseconds by phase name
/// @param passedAt the start time of the last drill that passed
public record LatestDrill(
        int format,
        Instant at,
        Optional<Problem> problem,
        long tookMillis,
        Map<String, Long> phases,
        Optional<Instant> passedAt,
        long revision) {
    private static final int FORMAT = 1;

    public LatestDrill {
        phases = Map.copyOf(phases);
        passedAt = problem.isEmpty() ? Optional.of(at) : passedAt;
    }

    /// The form of a result in command output.
    ///
    /// @param seconds the recovery time
    public record Report(
            Instant at,
            long ageSeconds,
            boolean passed,
            Optional<Problem> problem,
            Duration seconds,
            long revision) {}

    public Report report(Instant now) {
        return new Report(
                at,
                Duration.between(at, now).toSeconds(),
                problem.isEmpty(),
                problem,
                Duration.ofMillis(tookMillis),
                revision);
    }

    /// Summarizes drills that are ordered newest first; empty if there are none.
    static Optional<LatestDrill> of(List<DrillRecord> drills) {
        Optional<Instant> passedAt =
                drills.stream().filter(DrillRecord::passed).findFirst().map(DrillRecord::at);
        return drills.stream().findFirst().map(last -> of(last, passedAt));
    }

    private static LatestDrill of(DrillRecord drill, Optional<Instant> passedAt) {
        return new LatestDrill(
                FORMAT,
                drill.at(),
                drill.problem(),
                drill.phases().total().toMillis(),
                drill.phases().millis(),
                passedAt,
                drill.revision());
    }

    /// Returns the later of two results, with the last success of either. If both have the same
    /// time, this one counts.
    public LatestDrill merge(LatestDrill other) {
        LatestDrill last = other.at.isAfter(at) ? other : this;
        Optional<Instant> passed =
                Stream.concat(passedAt.stream(), other.passedAt.stream())
                        .max(Comparator.naturalOrder());
        return new LatestDrill(
                FORMAT, last.at, last.problem, last.tookMillis, last.phases, passed, last.revision);
    }

    /// Records a drill of this manager, so that its result survives a failure of the store.
    public static void write(StoredClusterState state, DrillRecord drill) throws IOException {
        file(state).write(of(drill, read(state).flatMap(LatestDrill::passedAt)));
    }

    /// Reads this manager's last drill; empty if it has run none or the file is unreadable.
    public static Optional<LatestDrill> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    private static StateRecord<LatestDrill> file(StoredClusterState state) {
        return state.record("last-drill.json", LatestDrill.class);
    }
}
