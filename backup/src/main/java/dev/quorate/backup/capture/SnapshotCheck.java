package dev.quorate.backup.capture;

import dev.quorate.backup.capture.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.capture.SnapshotHashCheck.Compared;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.LineageResolver;
import dev.quorate.backup.history.LineageResolver.Assignment;
import dev.quorate.backup.history.LineageResolver.NewSnapshot;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The result of checking a new snapshot: its structure, its HashKV on the members, and its place
/// in the history of the cluster.
///
/// @param evidence empty if no member confirmed the snapshot
/// @param disputes why the snapshot is no evidence for its lineage
record SnapshotCheck(
        SnapshotReport report,
        Optional<Sampled> evidence,
        List<String> disputes,
        Assignment assignment) {
    /// What was known before the snapshot was requested.
    ///
    /// @param lineage the lineage that this manager has written to so far
    /// @param earlier the backups of all lineages
    /// @param archived the last archived revision of that lineage, or 0
    /// @param resolver empty if the archiver follows the cluster, and so compares the snapshot
    ///   itself
    /// @param lastEnd the end of the lineage's last snapshot, if it was taken from here
    /// @param minority see [NewSnapshot]
    /// @param followsRollback whether a rollback opens a lineage instead of making the snapshot
    ///   suspect
    /// @param chainEnded whether the archiver has already found another history
    record PriorState(
            LineageId lineage,
            List<Backup> earlier,
            long archived,
            Optional<LineageResolver> resolver,
            Optional<SnapshotEnd> lastEnd,
            boolean minority,
            boolean followsRollback,
            boolean chainEnded,
            VerifyingKey trusted,
            ClusterView view) {
        List<Backup> earlier(LineageId of) {
            return earlier.stream().filter(backup -> backup.lineage().equals(of)).toList();
        }

        /// Returns the highest revision that the lineage is known to have reached.
        long lastRevision() {
            return Math.max(
                    archived,
                    DataLossHeuristics.newest(earlier(lineage), trusted)
                            .map(Manifest::revision)
                            .orElse(0L));
        }
    }

    /// Runs all checks. It writes nothing.
    static SnapshotCheck of(
            Downloaded snapshot,
            SnapshotDownload download,
            SnapshotHashCheck hashCheck,
            PriorState prior)
            throws IOException, InterruptedException {
        var report = download.verify(snapshot);
        var members = snapshot.members().stream().map(MemberView::endpoint).toList();
        try (var file = SnapshotFile.open(snapshot.file())) {
            Compared compared =
                    hashCheck.compare(file, report, snapshot.source().member(), members);
            var disputes = new ArrayList<>(compared.mismatches());
            var assignment = Assignment.to(prior.lineage(), true);
            if (prior.resolver().isPresent()) {
                var sinceLast =
                        prior.lastEnd().isPresent()
                                ? prior.lastEnd().get().compare(file)
                                : Agreement.NOT_COMPARABLE;
                assignment =
                        prior.resolver()
                                .get()
                                .assign(
                                        new NewSnapshot(
                                                file,
                                                report,
                                                snapshot.takenAt(),
                                                prior.minority(),
                                                sinceLast));
            }
            boolean moves = !assignment.lineage().equals(prior.lineage());
            if (!disputes.isEmpty()
                    && (assignment.mismatch().isPresent() || (moves && !prior.chainEnded()))) {
                // A snapshot that another member contradicts may only show that its source is
                // corrupt.
                assignment = Assignment.to(prior.lineage(), false);
            } else if (assignment.rollback() && !prior.followsRollback()) {
                if (report.revision() >= prior.lastRevision()) {
                    disputes.add(
                            "revision %d in the snapshot differs from the backups: the cluster was rolled back"
                                    .formatted(prior.lastRevision()));
                }
                assignment = Assignment.to(prior.lineage(), true);
            }
            return new SnapshotCheck(report, compared.evidence(), disputes, assignment);
        }
    }

    /// Adds the signs of data loss, compared with the earlier backups of a lineage.
    Checked in(LineageId lineage, Instant takenAt, PriorState prior) {
        boolean stays = lineage.equals(prior.lineage());
        var stats = new SnapshotStats(takenAt, report.revision(), report.keys());
        var suspicions =
                new ArrayList<>(
                        DataLossHeuristics.of(
                                stats,
                                prior.earlier(lineage),
                                stays ? prior.archived() : 0,
                                prior.trusted(),
                                prior.view()));
        disputes.forEach(
                text -> suspicions.add(new Suspicion(Suspicion.Cause.MEMBER_MISMATCH, text)));
        return new Checked(report, suspicions);
    }
}
