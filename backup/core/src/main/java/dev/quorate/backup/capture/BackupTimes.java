package dev.quorate.backup.capture;

import dev.quorate.MonotonicClock;
import dev.quorate.Stopwatch;
import dev.quorate.Text;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/// Measures the phases of one backup. They add up to the time since this object was created.
public final class BackupTimes {
    /// The phases, in the order in which they run.
    enum Phase {
        /// Observes the cluster, reads the catalog, and updates the escrow.
        PREPARE("prepare"),
        /// Includes all work on a snapshot that has turned out to be corrupt.
        DOWNLOAD("download"),
        /// Asks for HashKV and reads every page, while the file is encoded and uploaded.
        UPLOAD("check and upload"),
        /// Reads the stored object, and writes the manifest.
        READ_BACK("read back"),
        /// Records the verification, and updates the store's index.
        RECORD("record");

        private final String text;

        Phase(String text) {
            this.text = text;
        }
    }

    private final Map<Phase, Duration> phases = new EnumMap<>(Phase.class);
    private final Stopwatch stopwatch;
    private Duration total = Duration.ZERO;

    public BackupTimes(MonotonicClock clock) {
        this.stopwatch = Stopwatch.start(clock);
    }

    /// Counts the time since the end of the previous phase toward this one.
    void ended(Phase phase) {
        Duration now = stopwatch.elapsed();
        phases.merge(phase, now.minus(total), Duration::plus);
        total = now;
    }

    /// Returns the total followed by the phases that have ended.
    public String text() {
        String parts =
                phases.entrySet().stream()
                        .map(phase -> phase.getKey().text + " " + Text.duration(phase.getValue()))
                        .collect(Collectors.joining(", "));
        return "%s (%s)".formatted(Text.duration(total), parts);
    }
}
