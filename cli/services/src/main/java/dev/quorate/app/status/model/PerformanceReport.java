package dev.quorate.app.status.model;

import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The daemon's last evaluation of the members' metrics. It is stored so that status needs no
/// history.
public record PerformanceReport(int format, Performance performance, List<Slowdown> slowdowns) {
    public static final int FORMAT = 1;

    public static StateRecord<PerformanceReport> file(StoredClusterState state) {
        return state.record("performance.json", PerformanceReport.class);
    }

    /// Returns the report unless it is too old to describe the cluster, as it is without a daemon.
    public static Optional<PerformanceReport> current(StoredClusterState state, Instant now)
            throws IOException {
        return file(state)
                .readIfValid()
                .filter(last ->
                        Duration.between(last.performance.measuredAt(), now)
                                        .abs()
                                        .compareTo(Performance.PERIOD)
                                < 0);
    }
}
