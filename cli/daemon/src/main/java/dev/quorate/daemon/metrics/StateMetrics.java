package dev.quorate.daemon.metrics;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.manager.state.JournalCheckpoint;
import dev.quorate.manager.state.JournalCheckpoint.Total;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Defines the metrics for operations, certificates, snapshots and the archiver.
record StateMetrics(ClusterSample sample, Series series) {
    void collect() {
        operations();
        for (var certificate : sample.certificates()) {
            series.with("owner", certificate.owner())
                    .with("kind", certificate.kind().name().toLowerCase(Locale.ROOT))
                    .gauge(
                            "quorate_cert_expiry_timestamp_seconds",
                            "Expiry time of a certificate; `kind` is `ca`, `peer`, `server` or"
                                    + " `client`; refreshed every 5 minutes",
                            certificate.notAfter());
        }
        var latest = sample.backup().flatMap(LatestBackup::selectable);
        // A new state directory knows its backups only from the store.
        var listed = sample.stored().summary().flatMap(RepositorySummary::newest);
        series.gauge(
                "quorate_backup_last_success_timestamp_seconds",
                "Creation time of the last snapshot that was uploaded and read back, excluding"
                        + " suspect snapshots",
                latest.map(LatestBackup::takenAt)
                        .or(() -> listed.map(RepositorySummary.Newest::takenAt)));
        latest.ifPresent(this::backup);
        sample.archive().ifPresent(this::archive);
        var compacted =
                Stream.concat(
                        sample.backup().map(LatestBackup::compactRevision).stream(),
                        sample.archive().flatMap(ArchiverStatus::compactRevision).stream());
        series.gauge(
                "quorate_cluster_compact_revision",
                "Compaction revision last seen by a snapshot or the archiver; 0 if never compacted",
                compacted.reduce(Math::max).map(revision -> Math.max(0, revision)));
    }

    private void operations() {
        series.gauge(
                "quorate_operations_open",
                "Operations that have started but not finished",
                sample.operations().stream().filter(each -> !each.closed()).count());
        var totals = JournalCheckpoint.totals(sample.operations());
        totals.stream().collect(Collectors.groupingBy(Total::kind)).forEach(this::finished);
    }

    private void finished(String kind, List<Total> totals) {
        var own = series.with("kind", kind);
        for (var total : totals) {
            own.with("outcome", total.result())
                    .counter(
                            "quorate_operations_total",
                            "Finished operations in the journal, by kind (such as `repair` or"
                                + " `replace`) and outcome (`done`, `refused`, `waiting`, `failed`,"
                                + " `interrupted`, `superseded`)",
                            total.count());
        }
        own.summary(
                "quorate_operation_duration_seconds",
                "Duration of finished operations, including interruptions",
                totals.stream().mapToLong(Total::count).sum(),
                Duration.ofMillis(totals.stream().mapToLong(Total::millis).sum()));
    }

    private void backup(LatestBackup latest) {
        series.gauge(
                "quorate_backup_last_revision",
                "Revision of the last successful snapshot",
                latest.revision());
        series.gauge(
                "quorate_backup_last_size_bytes",
                "Size of the last successful snapshot in the backup store",
                latest.storedBytes());
        series.gauge(
                "quorate_backup_last_duration_seconds",
                "Time taken to create, upload and read back the last successful snapshot",
                Duration.ofMillis(latest.tookMillis()));
    }

    private void archive(ArchiverStatus status) {
        for (var state : ArchiverStatus.State.values()) {
            series.with("state", state.text().replace(' ', '_'))
                    .gauge(
                            "quorate_archive_state",
                            "1 for the archiver's current state (`starting`, `connecting`,"
                                + " `streaming`, `snapshotting`, `spool_full`, `stopped`), 0 for"
                                + " the others",
                            state == status.state());
        }
        series.gauge(
                "quorate_archive_received_revision",
                "Last complete revision received from the cluster",
                status.receivedRevision());
        series.gauge(
                "quorate_archive_uploaded_revision",
                "Last revision uploaded and read back",
                status.archivedRevision());
        series.gauge(
                "quorate_archive_uploaded_timestamp_seconds",
                "Time before which all acknowledged writes are in the backup store; advances on an"
                        + " idle cluster too",
                status.currentAsOf());
        series.gauge(
                "quorate_archive_spool_bytes",
                "Size of the local segments waiting for upload",
                status.spooledBytes());
        series.gauge(
                "quorate_archive_spool_segments",
                "Number of local segments waiting for upload",
                status.spooledSegments());
        series.gauge(
                "quorate_archive_failing",
                "1 if an error, such as an unreachable backup store, blocks the archiver",
                status.problem().isPresent());
        series.counter(
                "quorate_archive_received_events_total",
                "Events received from the cluster",
                status.receivedEvents());
        series.counter(
                "quorate_archive_connections_total",
                "Connections opened to members",
                status.connections());
        series.counter(
                "quorate_archive_uploaded_segments_total",
                "Segments uploaded and read back",
                status.uploads().segments());
        series.counter(
                "quorate_archive_uploaded_bytes_total",
                "Bytes uploaded and read back",
                status.uploads().bytes());
        series.counter(
                "quorate_archive_upload_failures_total",
                "Failed segment uploads; each is retried",
                status.uploads().failures());
        series.counter(
                "quorate_archive_divergences_total",
                "Times that the cluster's history diverged from the archive, as after a rollback;"
                        + " each starts a new lineage",
                status.forks());
        series.counter(
                "quorate_archive_gaps_recorded_total",
                "Gaps recorded by the archiver",
                status.gaps().size());
    }
}
