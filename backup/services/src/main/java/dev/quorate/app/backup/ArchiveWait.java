package dev.quorate.app.backup;

import dev.quorate.Deadline;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.time.Duration;

/// Waits for a running archiver, because the archive of a busy cluster is always slightly behind.
public final class ArchiveWait {
    /// Twice the default flush interval.
    private static final Duration WAIT_MAX = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private ArchiveWait() {}

    /// Returns when the store has a revision, when no archiver follows the lineage, or after
    /// [#WAIT_MAX].
    public static void until(Cluster cluster, LineageId lineage, long revision)
            throws IOException, InterruptedException {
        Deadline.after(WAIT_MAX, cluster.clock())
                .await(
                        POLL_INTERVAL,
                        () -> !streaming(cluster, lineage) || archived(cluster, lineage, revision));
    }

    public static boolean streaming(Cluster cluster, LineageId lineage) throws IOException {
        return ArchiverHeartbeat.follows(cluster.state(), lineage, cluster.clock().instant());
    }

    private static boolean archived(Cluster cluster, LineageId lineage, long revision)
            throws IOException {
        return ArchiveWatermark.read(cluster.state())
                .filter(mark -> mark.lineage().equals(lineage) && mark.revision() >= revision)
                .isPresent();
    }
}
