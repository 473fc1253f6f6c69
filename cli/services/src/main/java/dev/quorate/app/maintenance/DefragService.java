package dev.quorate.app.maintenance;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.value.ClusterId;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/// Plans defragmentation on request, including the recovery from a full quota.
public final class DefragService {
    /// The longest wait for a running archiver to upload the latest writes.
    private static final Duration ARCHIVE_WAIT = Duration.ofSeconds(30);

    private final ChangeService changes;
    private final InstantSource clock;

    public DefragService(ChangeService changes, InstantSource clock) {
        this.changes = changes;
        this.clock = clock;
    }

    /// @param compact whether to compact first; empty to do so only if the database is full
    public ChangePlan plan(
            Cluster cluster,
            int thresholdPercent,
            Optional<Boolean> compact,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var full = view.alarms().containsKey(Alarm.NOSPACE);
        var compactTo =
                compact.orElse(full) && view.leader().isPresent()
                        ? compactable(cluster, view, compact.isPresent(), progress)
                        : 0;
        // etcd updates the size in use only with later writes, so it does not show what a
        // compaction has freed.
        var intent =
                new Intent.Defragment(
                        full || compactTo > 0 ? 0 : thresholdPercent, compactTo, full);
        var command =
                "cluster defrag -c "
                        + cluster.name()
                        + compact.map(wanted -> wanted ? " --compact" : " --no-compact").orElse("");
        return changes.plan(cluster, intent, command);
    }

    /// Returns the highest revision that can be compacted without causing a gap in the archive, or
    /// 0 for none.
    private long compactable(
            Cluster cluster, ClusterView view, boolean required, ProgressListener progress)
            throws IOException, InterruptedException {
        var revision = view.revision();
        if (cluster.spec().backup().archive().isEmpty()) {
            return required ? revision : backedUp(cluster, revision, progress);
        }

        var clusterId = new ClusterId(view.membership().orElseThrow().clusterId());
        try (var _ = progress.task("Waiting for the archive to reach revision " + revision)) {
            Deadline.after(ARCHIVE_WAIT)
                    .await(() ->
                            archived(cluster, clusterId) >= revision
                                    || ArchiverHeartbeat.read(cluster.state())
                                            .filter(archiver -> archiver.running(clock.instant()))
                                            .isEmpty());
        }
        var archived = archived(cluster, clusterId);
        // An archive that is ahead of the cluster has the history from before a rollback.
        var limit =
                archived > cluster.observe(Cluster.PROBE_TIMEOUT).revision()
                        ? 0
                        : Math.min(archived, revision);
        if (limit < revision) {
            var problem =
                    limit == 0
                            ? "cannot compact: the archive has stored none of the cluster's history"
                            : "compacting only to revision %d of %d: the archive is behind"
                                    .formatted(limit, revision);
            var remedy =
                    Subcommand.BACKUP_STATUS
                            .on(cluster.name())
                            .comment("the daemon must be archiving")
                            .then(
                                    Remedy.check(
                                            "or, to give up the unarchived history, apply a spec"
                                                    + " with backup.archive.enabled: false"));
            if (limit == 0 && required) {
                throw ErrorCode.UNSAFE.error(problem, remedy);
            }
            progress.warning(problem);
            progress.next(remedy);
        }
        return limit;
    }

    /// Returns the revision of the last snapshot. Without an archive, only `--compact` discards the
    /// later history.
    private static long backedUp(Cluster cluster, long revision, ProgressListener progress)
            throws IOException {
        // A snapshot that is ahead of the cluster has the history from before a rollback.
        long limit =
                LatestBackup.read(cluster.state())
                        .map(LatestBackup::revision)
                        .filter(saved -> saved <= revision)
                        .orElse(0L);
        if (limit == revision) {
            return limit;
        }

        Remedy defragment = Subcommand.CLUSTER_DEFRAG.on(cluster.name());
        Remedy remedy =
                Subcommand.BACKUP_NOW
                        .on(cluster.name())
                        .comment("saves the history")
                        .then(defragment)
                        .or(
                                defragment
                                        .with("--compact")
                                        .comment("gives up the history that no backup has"));
        if (limit == 0) {
            throw ErrorCode.UNSAFE.error(
                    "cannot compact: archiving is disabled, and no backup has the cluster's"
                            + " history",
                    remedy);
        }
        progress.warning(
                "compacting only to revision %d of %d: archiving is disabled, and no backup has the later history"
                        .formatted(limit, revision));
        progress.next(remedy);
        return limit;
    }

    /// Reads both records, because the watermark omits a base snapshot and the heartbeat is not
    /// durable.
    private static long archived(Cluster cluster, ClusterId clusterId) throws IOException {
        return Math.max(
                ArchiveWatermark.read(cluster.state())
                        .filter(mark -> mark.lineage().clusterId().equals(clusterId))
                        .map(ArchiveWatermark::revision)
                        .orElse(0L),
                ArchiverHeartbeat.read(cluster.state())
                        .filter(beat ->
                                beat.lineageId()
                                        .map(LineageId::clusterId)
                                        .equals(Optional.of(clusterId)))
                        .map(ArchiverHeartbeat::archivedRevision)
                        .orElse(0L));
    }
}
