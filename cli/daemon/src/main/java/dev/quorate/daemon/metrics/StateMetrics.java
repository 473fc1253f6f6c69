package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.daemon.metrics.MetricFamily.Point;
import dev.quorate.daemon.metrics.MetricFamily.Type;
import dev.quorate.manager.state.JournalCheckpoint;
import dev.quorate.manager.state.JournalCheckpoint.Total;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Defines the metrics for operations, certificates, snapshots and the archiver.
final class StateMetrics {
    private static final List<String> CLUSTER = List.of("cluster");
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    new MetricFamily<>(
                            "quorate_operations_total",
                            Type.COUNTER,
                            List.of("cluster", "kind", "result"),
                            "Finished operations in the journal, by kind (such as `repair` or"
                                + " `replace`) and result (`done`, `refused`, `waiting`, `failed`,"
                                + " `interrupted`, `superseded`)",
                            StateMetrics::operations),
                    new MetricFamily<>(
                            "quorate_operations_open",
                            Type.GAUGE,
                            CLUSTER,
                            "Operations that have started but not finished",
                            sample ->
                                    Stream.of(
                                            point(
                                                    (double)
                                                            sample.operations().stream()
                                                                    .filter(each -> !each.closed())
                                                                    .count(),
                                                    sample.cluster()))),
                    new MetricFamily<>(
                            "quorate_operation_duration_seconds",
                            Type.SUMMARY,
                            List.of("cluster", "kind"),
                            "Duration of finished operations, including interruptions",
                            StateMetrics::durations),
                    new MetricFamily<>(
                            "quorate_cert_expiry_timestamp_seconds",
                            Type.GAUGE,
                            List.of("cluster", "owner", "usage"),
                            "Expiry time of a certificate; `usage` is `ca`, `peer`, `server` or"
                                    + " `client`; refreshed every 5 minutes",
                            StateMetrics::certificates),
                    backup(
                            "quorate_backup_last_success_timestamp_seconds",
                            "Creation time of the last snapshot that was uploaded and read back,"
                                    + " excluding suspect snapshots",
                            latest -> seconds(latest.takenAt())),
                    backup(
                            "quorate_backup_last_revision",
                            "Revision of the last successful snapshot",
                            LatestBackup::revision),
                    backup(
                            "quorate_backup_size_bytes",
                            "Size of the last successful snapshot in the backup store",
                            LatestBackup::storedBytes),
                    ClusterMetrics.gauge(
                            "quorate_backup_duration_seconds",
                            "Time taken to create, upload and read back the last successful"
                                    + " snapshot",
                            sample -> choosable(sample).map(LatestBackup::tookMillis),
                            took -> took / MILLISECONDS),
                    ClusterMetrics.gauge(
                            "quorate_compact_revision",
                            "Compaction revision last seen by a snapshot or the archiver; 0 if"
                                    + " never compacted",
                            StateMetrics::compacted,
                            revision -> Math.max(0, revision)),
                    new MetricFamily<>(
                            "quorate_archive_state",
                            Type.GAUGE,
                            List.of("cluster", "state"),
                            "1 for the archiver's current state (`starting`, `connecting`,"
                                + " `streaming`, `snapshotting`, `spool_full`, `stopped`), 0 for"
                                + " the others",
                            StateMetrics::states),
                    archive(
                            "quorate_archive_received_revision",
                            Type.GAUGE,
                            "Last complete revision received from the cluster",
                            ArchiverStatus::receivedRevision),
                    archive(
                            "quorate_archive_confirmed_revision",
                            Type.GAUGE,
                            "Last revision uploaded and read back",
                            ArchiverStatus::archivedRevision),
                    new MetricFamily<>(
                            "quorate_archive_confirmed_timestamp_seconds",
                            Type.GAUGE,
                            CLUSTER,
                            "Time before which all acknowledged writes are in the backup store;"
                                    + " advances on an idle cluster too",
                            sample ->
                                    sample.archive().stream()
                                            .flatMap(status -> status.currentAsOf().stream())
                                            .map(at -> point(seconds(at), sample.cluster()))),
                    archive(
                            "quorate_archive_spool_bytes",
                            Type.GAUGE,
                            "Size of the local segments waiting for upload",
                            ArchiverStatus::spooledBytes),
                    archive(
                            "quorate_archive_spool_segments",
                            Type.GAUGE,
                            "Number of local segments waiting for upload",
                            ArchiverStatus::spooledSegments),
                    archive(
                            "quorate_archive_events_total",
                            Type.COUNTER,
                            "Events received from the cluster",
                            ArchiverStatus::receivedEvents),
                    archive(
                            "quorate_archive_connections_total",
                            Type.COUNTER,
                            "Connections opened to members",
                            ArchiverStatus::connections),
                    archive(
                            "quorate_archive_segments_total",
                            Type.COUNTER,
                            "Segments uploaded and read back",
                            status -> status.uploads().segments()),
                    archive(
                            "quorate_archive_bytes_total",
                            Type.COUNTER,
                            "Bytes uploaded and read back",
                            status -> status.uploads().bytes()),
                    archive(
                            "quorate_archive_upload_failures_total",
                            Type.COUNTER,
                            "Failed segment uploads; each is retried",
                            status -> status.uploads().failures()),
                    archive(
                            "quorate_archive_lineage_mismatch_total",
                            Type.COUNTER,
                            "Times that the cluster's history diverged from the archive, as after a"
                                    + " rollback; each starts a new lineage",
                            ArchiverStatus::forks),
                    archive(
                            "quorate_archive_gaps_recorded_total",
                            Type.COUNTER,
                            "Gaps recorded by the archiver",
                            status -> status.gaps().size()),
                    archive(
                            "quorate_archive_failing",
                            Type.GAUGE,
                            "1 if an error, such as an unreachable backup store, blocks the"
                                    + " archiver",
                            status -> status.problem().isPresent() ? 1 : 0));

    private StateMetrics() {}

    private static MetricFamily<ClusterSample> backup(
            String name, String help, ToDoubleFunction<LatestBackup> value) {
        return ClusterMetrics.gauge(name, help, StateMetrics::choosable, value);
    }

    private static Optional<LatestBackup> choosable(ClusterSample sample) {
        return sample.backup().flatMap(LatestBackup::selectable);
    }

    private static MetricFamily<ClusterSample> archive(
            String name, Type type, String help, ToDoubleFunction<ArchiverStatus> value) {
        return new MetricFamily<>(
                name,
                type,
                CLUSTER,
                help,
                sample ->
                        sample.archive().stream()
                                .map(status ->
                                        point(value.applyAsDouble(status), sample.cluster())));
    }

    private static Optional<Long> compacted(ClusterSample sample) {
        return Stream.of(
                        sample.backup().map(LatestBackup::compactRevision),
                        sample.archive().flatMap(ArchiverStatus::compactRevision))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder());
    }

    private static Stream<Point> operations(ClusterSample sample) {
        return JournalCheckpoint.totals(sample.operations()).stream()
                .map(total ->
                        point(
                                (double) total.count(),
                                sample.cluster(),
                                total.kind(),
                                total.result()));
    }

    private static Stream<Point> durations(ClusterSample sample) {
        var byKind =
                JournalCheckpoint.totals(sample.operations()).stream()
                        .collect(
                                Collectors.groupingBy(
                                        Total::kind, TreeMap::new, Collectors.toList()));
        return byKind.entrySet().stream()
                .map(kind ->
                        new MetricFamily.Sum(
                                List.of(sample.cluster(), kind.getKey()),
                                kind.getValue().stream().mapToLong(Total::count).sum(),
                                kind.getValue().stream().mapToLong(Total::millis).sum()
                                        / MILLISECONDS));
    }

    private static Stream<Point> certificates(ClusterSample sample) {
        return sample.certificates().stream()
                .map(usable ->
                        point(
                                seconds(usable.notAfter()),
                                sample.cluster(),
                                usable.owner(),
                                usable.kind().name().toLowerCase(Locale.ROOT)));
    }

    private static Stream<Point> states(ClusterSample sample) {
        return sample.archive().stream()
                .flatMap(status ->
                        Stream.of(ArchiverStatus.State.values())
                                .map(state ->
                                        point(
                                                state == status.state(),
                                                sample.cluster(),
                                                state.text().replace(' ', '_'))));
    }
}
