package dev.quorate.backup.capture;

import dev.quorate.Problem;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.catalog.Manifest.Sample;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.history.ContinuityRules;
import dev.quorate.backup.history.ContinuityRules.Verdict;
import dev.quorate.backup.history.EvidenceCollector;
import dev.quorate.backup.history.HistoryEvidence;
import dev.quorate.backup.history.SampledPuts;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Checks a new snapshot: its structure, its HashKV on the members, and its place in the history of
/// the cluster. It writes nothing.
final class SnapshotCheck implements SnapshotUploader.Check {
    private final Downloaded snapshot;
    private final SnapshotDownload download;
    private final SnapshotHashCheck hashCheck;
    private final EvidenceCollector collector;
    private final ClusterView view;

    private Optional<Result> result = Optional.empty();

    /// @param confirmation empty if no member has confirmed the snapshot
    /// @param unanswered the error of each member that reported no HashKV
    record Result(
            SnapshotReport report,
            Optional<Sampled> confirmation,
            List<String> unanswered,
            HistoryEvidence evidence,
            Verdict verdict,
            List<Sample> samples) {
        /// Returns the members' errors, if the snapshot lacks a confirmation.
        Optional<Problem> unconfirmed() {
            if (confirmation.isPresent() || unanswered.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    new Problem(
                            "the backup is not verified against the cluster: "
                                    + String.join("; ", unanswered)));
        }
    }

    SnapshotCheck(
            Downloaded snapshot,
            SnapshotDownload download,
            SnapshotHashCheck hashCheck,
            EvidenceCollector collector,
            ClusterView view) {
        this.snapshot = snapshot;
        this.download = download;
        this.hashCheck = hashCheck;
        this.collector = collector;
        this.view = view;
    }

    @Override
    public Checked run() throws IOException, InterruptedException {
        return new Checked(result().report(), result().verdict().suspicions(), result().samples());
    }

    /// Runs all checks on the first call, which the upload makes on another thread.
    synchronized Result result() throws IOException, InterruptedException {
        if (result.isEmpty()) {
            result = Optional.of(check());
        }
        return result.get();
    }

    private Result check() throws IOException, InterruptedException {

        List<Endpoint> members = snapshot.members().stream().map(MemberView::endpoint).toList();
        SnapshotHashCheck.Responses responses = hashCheck.ask(members, snapshot.revision());
        SnapshotReport report = download.verify(snapshot);
        try (var file = SnapshotFile.open(snapshot.file())) {
            SnapshotHashCheck.Compared hashes =
                    SnapshotHashCheck.compare(file, report, snapshot.source().member(), responses);
            var fromMembers = new ArrayList<>(corruptionAlarms(view));
            for (String mismatch : hashes.mismatches()) {
                fromMembers.add(new Suspicion(Suspicion.Cause.MEMBER_MISMATCH, mismatch));
            }

            HistoryEvidence evidence =
                    collector.collect(file, report, snapshot.takenAt(), fromMembers);
            return new Result(
                    report,
                    hashes.evidence(),
                    hashes.unanswered(),
                    evidence,
                    ContinuityRules.decide(evidence),
                    SampledPuts.of(file));
        }
    }

    static List<Suspicion> corruptionAlarms(ClusterView view) {
        Set<MemberId> corrupt = SourceSelector.corrupt(view);
        var messages = new ArrayList<String>();
        if (corrupt.contains(MemberId.NONE)) {
            messages.add("etcd raised a CORRUPT alarm without naming a member");
        }
        for (MemberView seen : view.members()) {
            if (corrupt.contains(seen.member().id())) {
                messages.add("etcd raised a CORRUPT alarm for member " + seen.member().label());
            }
        }
        return messages.stream()
                .map(text -> new Suspicion(Suspicion.Cause.CORRUPT_ALARM, text))
                .toList();
    }
}
