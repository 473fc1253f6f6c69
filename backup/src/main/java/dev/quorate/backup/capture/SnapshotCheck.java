package dev.quorate.backup.capture;

import dev.quorate.backup.capture.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.capture.SnapshotEnd.Continuity;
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

    /// Returns whether the cluster continues the history in the earlier backups and the archive. A
    /// snapshot that another member contradicts shows only that its source is corrupt.
    ///
    /// @param last the end of the last snapshot in this lineage, if it was taken from here
    Continuity continuity(Optional<SnapshotEnd> last) throws IOException, InterruptedException {
        var report = download.verify(snapshot);
        try (var file = SnapshotFile.open(snapshot.file())) {
            var found =
                    prior.lastRevision() == 0
                            ? Continuity.CONFIRMED
                            : continuity(file, report, last);
            return found == Continuity.CONTRADICTED && !compare(report).mismatches().isEmpty()
                    ? Continuity.UNVERIFIED
                    : found;
        }
    }

    private Continuity continuity(
            SnapshotFile file, SnapshotReport report, Optional<SnapshotEnd> last)
            throws IOException, InterruptedException {
        long end = prior.lastRevision();
        var sinceLast = last.isPresent() ? last.get().compare(file) : Continuity.UNVERIFIED;
        if (report.revision() < end
                || sinceLast == Continuity.CONTRADICTED
                || detectRollback(report).isPresent()) {
            return Continuity.CONTRADICTED;
        }
        // Hashes are comparable only with equal compact revisions, and not at that revision itself.
        var before =
                DataLossHeuristics.newest(prior.earlier(), prior.trusted())
                        .filter(newest ->
                                newest.revision() > prior.archived() || prior.end().isEmpty())
                        .filter(newest ->
                                newest.compactRevision() == report.compactRevision()
                                        && newest.revision() > newest.compactRevision());
        if (before.isPresent()
                && file.hashKv(before.get().revision(), before.get().compactRevision())
                        instanceof HashKv.Hash hash) {
            return hash.matches((int) before.get().hashKv())
                    ? Continuity.CONFIRMED
                    : Continuity.CONTRADICTED;
        }
        var confirmed =
                (sinceLast == Continuity.CONFIRMED && last.orElseThrow().revision() >= end)
                        || (prior.end().isPresent() && prior.end().get().confirmedBy(file));
        return confirmed ? Continuity.CONFIRMED : Continuity.UNVERIFIED;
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
            return hashCheck.compare(file, report, snapshot.source().member(), members);
        }
    }
}
