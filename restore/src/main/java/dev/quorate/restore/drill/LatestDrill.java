package dev.quorate.restore.drill;

import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/// The last drill that this manager held of a cluster, on its own disk: for those who must not wait
/// for a store. The store has all of them.
///
/// @param at when it began
/// @param problem empty when it passed
/// @param tookMillis the recovery time, as far as it came
/// @param phases what of it each phase took, by name; empty where an older program wrote it
/// @param passedAt when the last one began that passed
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
        phases = phases == null ? Map.of() : Map.copyOf(phases);
        passedAt = problem.isEmpty() ? Optional.of(at) : passedAt;
    }

    public static void write(FileClusterState home, DrillRecord drill) throws IOException {
        var latest =
                new LatestDrill(
                        FORMAT,
                        drill.at(),
                        drill.problem(),
                        drill.took().total().toMillis(),
                        drill.took().millis(),
                        read(home).flatMap(LatestDrill::passedAt),
                        drill.revision());

        file(home).createDirectory().write(latest);
    }

    /// Empty when none was held, or what is known of it cannot be read.
    public static Optional<LatestDrill> read(FileClusterState home) throws IOException {
        return file(home).readIfValid();
    }

    private static RecordFile<LatestDrill> file(FileClusterState home) {
        return new RecordFile<>(records(home).resolve("last-drill.json"), LatestDrill.class);
    }

    private static Path records(FileClusterState home) {
        return home.directory().resolve("records");
    }
}
