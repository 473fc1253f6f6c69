package dev.quorate.app.activity;

import dev.quorate.OperatorException;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// Keeps a cluster's backup results and timeline current, including backups and drills that an
/// operator ran from the command line.
public final class BackupResultRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(BackupResultRecorder.class);

    private final StoredClusterState state;
    private final Scan scan;
    private final InstantSource clock;
    private List<Object> seen = List.of();

    /// Lists the repository and writes a [RepositorySummary].
    public interface Scan {
        void run() throws IOException, InterruptedException;
    }

    public BackupResultRecorder(StoredClusterState state, Scan scan, InstantSource clock) {
        this.state = state;
        this.scan = scan;
        this.clock = clock;
    }

    /// Records the backup results if a job, backup, drill or scan has finished since the last call.
    /// It also does so in each new minute, so that a failed scan is retried.
    public void record() throws InterruptedException {
        try {
            var backup = LatestBackup.read(state).map(LatestBackup::storedAt);
            var drill =
                    LatestDrill.read(state).map(last -> last.at().plusMillis(last.tookMillis()));
            var scannedAt = RepositorySummary.read(state).map(RepositorySummary::at);
            List<Object> current =
                    List.of(
                            backup,
                            drill,
                            new ScheduleRecords(state).stamp(),
                            scannedAt,
                            clock.instant().truncatedTo(ChronoUnit.MINUTES));
            if (current.equals(seen)) {
                return;
            }
            seen = current;
            BackupResults.update(state, clock.instant());

            for (var finished : List.of(backup, drill)) {
                // A time in the future would cause a scan on every call.
                if (finished.filter(
                                at ->
                                        at.isBefore(clock.instant())
                                                && scannedAt.filter(at::isBefore).isEmpty())
                        .isPresent()) {
                    scan.run();
                    return;
                }
            }
        } catch (IOException | OperatorException e) {
            LOG.debug("cannot record the backup results of {}", state.name(), e);
        }
    }
}
