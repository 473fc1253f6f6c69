package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.daemon.metrics.MetricFamily.Point;
import dev.quorate.daemon.metrics.MetricFamily.Type;
import dev.quorate.manager.state.Journal.Operation;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// What is told of each cluster from its records: operations, certificates, backups, the archive.
final class StateMetrics {
    private static final List<String> CLUSTER = List.of("cluster");
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    new MetricFamily<>(
                            "quorate_operations_total",
                            Type.COUNTER,
                            List.of("cluster", "kind", "result"),
                            "operations in the journal, whoever asked: by kind, such as `heal`,"
                                    + " `replace`, `converge`, and by result: `done`, `refused`,"
                                    + " `waiting`, `failed`, `interrupted`, `superseded`",
                            StateMetrics::operations),
                    new MetricFamily<>(
                            "quorate_operations_open",
                            Type.GAUGE,
                            CLUSTER,
                            "operations that were begun and are not over",
                            sight ->
                                    Stream.of(
                                            point(
                                                    (double)
                                                            sight.operations().stream()
                                                                    .filter(each -> !each.closed())
                                                                    .count(),
                                                    sight.cluster()))),
                    new MetricFamily<>(
                            "quorate_operation_duration_seconds",
                            Type.SUMMARY,
                            List.of("cluster", "kind"),
                            "how long the operations that are over took, with all interruptions",
                            StateMetrics::durations),
                    new MetricFamily<>(
                            "quorate_cert_expiry_timestamp_seconds",
                            Type.GAUGE,
                            List.of("cluster", "owner", "usage"),
                            "when a certificate runs out: `usage` is `ca`, `peer`, `server` or"
                                    + " `client`; read every few minutes",
                            StateMetrics::certificates),
                    backup(
                            "quorate_backup_last_success_timestamp_seconds",
                            "when the last snapshot was taken that this manager took, stored and"
                                    + " read back, and that is not suspect",
                            latest -> seconds(latest.takenAt())),
                    backup(
                            "quorate_backup_last_revision",
                            "the revision of that snapshot",
                            LatestBackup::revision),
                    backup(
                            "quorate_backup_size_bytes",
                            "what it takes in the store",
                            LatestBackup::storedBytes),
                    ClusterMetrics.gauge(
                            "quorate_backup_duration_seconds",
                            "how long it took, from the choice of a member until it was read back",
                            sight -> choosable(sight).map(LatestBackup::tookMillis),
                            took -> took / MILLISECONDS),
                    ClusterMetrics.gauge(
                            "quorate_compact_revision",
                            "up to which revision the cluster's history was gone when a snapshot or"
                                    + " the archiver last saw that; 0 when none was",
                            StateMetrics::compacted,
                            revision -> Math.max(0, revision)),
                    new MetricFamily<>(
                            "quorate_archive_state",
                            Type.GAUGE,
                            List.of("cluster", "state"),
                            "1 for what the archiver of this process does now, 0 for the others:"
                                    + " `starting`, `connecting`, `streaming`, `snapshotting`,"
                                    + " `spool_full`, `stopped`",
                            StateMetrics::states),
                    archive(
                            "quorate_archive_received_revision",
                            Type.GAUGE,
                            "the last whole revision that came from the cluster",
                            ArchiverStatus::receivedRevision),
                    archive(
                            "quorate_archive_confirmed_revision",
                            Type.GAUGE,
                            "the last revision that the store has given back",
                            ArchiverStatus::archivedRevision),
                    new MetricFamily<>(
                            "quorate_archive_confirmed_timestamp_seconds",
                            Type.GAUGE,
                            CLUSTER,
                            "everything that was acknowledged before is in the store; it advances"
                                    + " on an idle cluster too",
                            sight ->
                                    sight.archive().stream()
                                            .flatMap(status -> status.currentAsOf().stream())
                                            .map(at -> point(seconds(at), sight.cluster()))),
                    archive(
                            "quorate_archive_buffer_bytes",
                            Type.GAUGE,
                            "what waits on this machine for the store",
                            ArchiverStatus::spooledBytes),
                    archive(
                            "quorate_archive_buffer_segments",
                            Type.GAUGE,
                            "the same in segments",
                            ArchiverStatus::spooledSegments),
                    archive(
                            "quorate_archive_events_total",
                            Type.COUNTER,
                            "changes received since the archiver began",
                            ArchiverStatus::receivedEvents),
                    archive(
                            "quorate_archive_connections_total",
                            Type.COUNTER,
                            "connections to members made since then",
                            ArchiverStatus::connections),
                    archive(
                            "quorate_archive_segments_total",
                            Type.COUNTER,
                            "segments that the store has given back since then",
                            status -> status.deliveries().segments()),
                    archive(
                            "quorate_archive_bytes_total",
                            Type.COUNTER,
                            "their size in the store",
                            status -> status.deliveries().bytes()),
                    archive(
                            "quorate_archive_upload_failures_total",
                            Type.COUNTER,
                            "attempts to bring it a segment that failed; each is tried again",
                            status -> status.deliveries().failures()),
                    archive(
                            "quorate_archive_lineage_mismatch_total",
                            Type.COUNTER,
                            "how often since then the cluster had another history than the archived"
                                    + " one, as after a rollback; each time a new lineage is begun",
                            ArchiverStatus::forks),
                    archive(
                            "quorate_archive_gaps_recorded_total",
                            Type.COUNTER,
                            "gaps in the archive recorded since then",
                            status -> status.gaps().size()),
                    archive(
                            "quorate_archive_problem",
                            Type.GAUGE,
                            "1 while something keeps the archiver from going on, such as the store",
                            status -> status.problem().isPresent() ? 1 : 0));

    private StateMetrics() {}

    private static MetricFamily<ClusterSample> backup(
            String name, String meaning, ToDoubleFunction<LatestBackup> value) {
        return ClusterMetrics.gauge(name, meaning, StateMetrics::choosable, value);
    }

    private static Optional<LatestBackup> choosable(ClusterSample sight) {
        return sight.backup().flatMap(LatestBackup::choosable);
    }

    private static MetricFamily<ClusterSample> archive(
            String name, Type type, String meaning, ToDoubleFunction<ArchiverStatus> value) {
        return new MetricFamily<>(
                name,
                type,
                CLUSTER,
                meaning,
                sight ->
                        sight.archive().stream()
                                .map(status ->
                                        point(value.applyAsDouble(status), sight.cluster())));
    }

    private static Optional<Long> compacted(ClusterSample sight) {
        return Stream.of(
                        sight.backup().map(LatestBackup::compactRevision),
                        sight.archive().flatMap(ArchiverStatus::compactRevision))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder());
    }

    private static Stream<Point> operations(ClusterSample sight) {
        var counts = new TreeMap<String, Long>();
        for (var operation : sight.operations()) {
            if (operation.closed()) {
                counts.merge(operation.kind() + " " + result(operation), 1L, Long::sum);
            }
        }
        return counts.entrySet().stream()
                .map(entry -> {
                    var parts = entry.getKey().split(" ", 2);
                    return point(entry.getValue(), sight.cluster(), parts[0], parts[1]);
                });
    }

    /// The reason with which it was closed begins with a word for anything but success.
    private static String result(Operation operation) {
        var word = operation.result().split(":", 2)[0];
        return switch (word) {
            case "refused", "waiting", "failed", "interrupted" -> word;
            case "superseded by" -> "superseded";
            default -> "done";
        };
    }

    private static Stream<Point> durations(ClusterSample sight) {
        var byKind = new TreeMap<String, MetricFamily.Sum>();
        for (var operation : sight.operations()) {
            if (operation.closed()) {
                var took =
                        Duration.between(operation.openedAt(), operation.entries().getLast().at());
                byKind.merge(
                        operation.kind(),
                        new MetricFamily.Sum(
                                List.of(sight.cluster(), operation.kind()),
                                1,
                                Math.max(0, took.toMillis()) / MILLISECONDS),
                        (one, other) ->
                                new MetricFamily.Sum(
                                        one.labels(),
                                        one.count() + other.count(),
                                        one.sum() + other.sum()));
            }
        }
        return byKind.values().stream().map(Point.class::cast);
    }

    private static Stream<Point> certificates(ClusterSample sight) {
        return sight.certificates().stream()
                .map(usable ->
                        point(
                                seconds(usable.notAfter()),
                                sight.cluster(),
                                usable.owner(),
                                usable.kind().name().toLowerCase(Locale.ROOT)));
    }

    private static Stream<Point> states(ClusterSample sight) {
        return sight.archive().stream()
                .flatMap(status ->
                        Stream.of(ArchiverStatus.State.values())
                                .map(state ->
                                        point(
                                                state == status.state(),
                                                sight.cluster(),
                                                state.text().replace(' ', '_'))));
    }
}
