package dev.quorate.backup.capture;

import dev.quorate.backup.capture.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.capture.SnapshotHashCheck.Compared;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.repository.SnapshotUploader.Check;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.status.ArchiveEnd;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks the structure of a new snapshot, compares its HashKV with the members, and detects signs
/// of data loss.
final class SnapshotCheck implements Check {
    private final SnapshotDownload download;
    private final Downloaded snapshot;
    private final SnapshotHashCheck hashCheck;
    private final PriorState prior;
    private Optional<Sampled> evidence = Optional.empty();

    SnapshotCheck(
            SnapshotDownload download,
            Downloaded snapshot,
            SnapshotHashCheck hashCheck,
            PriorState prior) {
        this.download = download;
        this.snapshot = snapshot;
        this.hashCheck = hashCheck;
        this.prior = prior;
    }

    /// The state that was known before the snapshot started.
    ///
    /// @param earlier all backups of the same lineage
    /// @param archived the last archived revision of the lineage, or 0
    /// @param end the chain position of the newest stored segment, if readable
    /// @param trusted the key that must have signed an earlier backup
    record PriorState(
            List<Backup> earlier,
            long archived,
            Optional<ArchiveEnd> end,
            VerifyingKey trusted,
            ClusterView view) {

        /// Returns the highest revision that the lineage is known to have reached.
        long lastRevision() {
            return Math.max(
                    archived,
                    DataLossHeuristics.newest(earlier, trusted).map(Manifest::revision).orElse(0L));
        }
    }

    /// Returns the HashKV evidence after the check has run, or empty if no member confirmed the
    /// snapshot.
    Optional<Sampled> evidence() {
        return evidence;
    }

    @Override
    public Checked run() throws IOException, InterruptedException {
        var report = download.verify(snapshot);
        var compared = compare(report);
        evidence = compared.evidence();
        var suspicions =
                new ArrayList<>(
                        DataLossHeuristics.of(
                                new SnapshotStats(
                                        snapshot.takenAt(), report.revision(), report.keys()),
                                prior.earlier(),
                                prior.archived(),
                                prior.trusted(),
                                prior.view()));
        suspicions.addAll(compared.mismatches());
        detectRollback(report).ifPresent(suspicions::add);
        return new Checked(report, suspicions);
    }

    /// Returns whether the cluster does not continue the history in the earlier backups and the
    /// archive. A snapshot that another member contradicts shows only that its source is corrupt.
    boolean showsDifferentHistory() throws IOException, InterruptedException {
        var report = download.verify(snapshot);
        return differsFromLineage(report) && compare(report).mismatches().isEmpty();
    }

    private boolean differsFromLineage(SnapshotReport report)
            throws IOException, InterruptedException {
        var newest = DataLossHeuristics.newest(prior.earlier(), prior.trusted());
        if (report.revision() < prior.lastRevision() || detectRollback(report).isPresent()) {
            return true;
        }
        // Hashes are comparable only with equal compact revisions, and not at that revision itself.
        var comparable =
                newest.filter(before ->
                                before.revision() > prior.archived() || prior.end().isEmpty())
                        .filter(before ->
                                before.compactRevision() == report.compactRevision()
                                        && before.revision() > before.compactRevision());
        if (comparable.isEmpty()) {
            return false;
        }
        var before = comparable.get();
        try (var file = SnapshotFile.open(snapshot.file())) {
            return file.hashKv(before.revision(), before.compactRevision())
                            instanceof HashKv.Hash hash
                    && !hash.matches((int) before.hashKv());
        }
    }

    private Optional<String> detectRollback(SnapshotReport report) throws IOException {
        if (prior.end().isEmpty()) {
            return Optional.empty();
        }
        var end = prior.end().get();
        try (var file = SnapshotFile.open(snapshot.file())) {
            return end.contradictedBy(file, report)
                    ? Optional.of(
                            "revision %d in the snapshot differs from the archive: the cluster was rolled back"
                                    .formatted(end.last().revision()))
                    : Optional.empty();
        }
    }

    private Compared compare(SnapshotReport report) throws IOException, InterruptedException {
        var members = snapshot.members().stream().map(MemberView::endpoint).toList();
        try (var file = SnapshotFile.open(snapshot.file())) {
            return hashCheck.compare(file, report.revision(), snapshot.source().member(), members);
        }
    }
}
