package dev.quorate.app.restore;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.restore.RestoreReport;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.rebuild.RebuiltSnapshot;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// The result of a restore into a cluster or a file.
///
/// @param revision the revision that the cluster serves or the file contains, after any bump
/// @param members 0 for a file
/// @param usersAndRolesLoss how the users and roles may differ from those of the target
public record RestoreResult(
        Optional<String> cluster,
        Optional<String> file,
        LineageId lineage,
        long revision,
        int members,
        Verification verification,
        RestoreContents contents,
        Optional<String> usersAndRolesLoss,
        @JsonProperty("phaseSeconds") PhaseTimes seconds) {
    /// The restored revision before the bump, and the evidence that it is correct.
    ///
    /// @param equal true if a comparison was possible and otherwise empty; a mismatch fails the
    ///   restore
    /// @param clusterId the ID of the new cluster
    /// @param served the same data after the bump
    /// @param sample the source cluster's HashKV sample that matched
    public record Verification(
            Optional<Boolean> equal,
            long revision,
            long compactRevision,
            long hashKv,
            long keys,
            Optional<ClusterId> clusterId,
            Served served,
            Optional<Sample> sample) {
        static Verification of(
                RebuiltSnapshot snapshot, boolean compared, Optional<ClusterId> clusterId) {
            var rebuilt = snapshot.rebuilt();
            var file = rebuilt.report();
            return new Verification(
                    compared ? Optional.of(true) : Optional.empty(),
                    rebuilt.revision(),
                    rebuilt.compactRevision(),
                    Integer.toUnsignedLong(rebuilt.hashKv()),
                    file.keys(),
                    clusterId,
                    new Served(
                            file.revision(),
                            file.compactRevision(),
                            Integer.toUnsignedLong(file.hashKv())),
                    snapshot.sample().map(Sample::of));
        }
    }

    /// The revisions and hash of the rebuilt snapshot.
    public record Served(long revision, long compactRevision, long hashKv) {}

    /// A HashKV response from a member of the source cluster.
    public record Sample(
            String member, long revision, long compactRevision, long hashKv, Instant at) {
        static Sample of(HashKvSample sample) {
            return new Sample(
                    sample.member().toString(),
                    sample.revision(),
                    sample.compactRevision(),
                    Integer.toUnsignedLong(sample.hash()),
                    sample.at());
        }
    }

    static RestoreResult of(RestoreReport report, RestoredUsers users, PhaseTimes times) {
        var verified = report.verification();
        return new RestoreResult(
                Optional.of(report.cluster()),
                Optional.empty(),
                report.lineage(),
                verified.revision(),
                report.members(),
                Verification.of(
                        report.snapshot(),
                        verified.matchesSnapshot(),
                        Optional.of(new ClusterId(verified.clusterId()))),
                RestoreContents.of(report.snapshot().contents()),
                users.loss(),
                times);
    }

    static RestoreResult of(
            Path file, RebuiltSnapshot snapshot, RestoredUsers users, PhaseTimes times) {
        return new RestoreResult(
                Optional.empty(),
                Optional.of(file.toString()),
                snapshot.chain().lineage(),
                snapshot.rebuilt().report().revision(),
                0,
                Verification.of(snapshot, snapshot.sample().isPresent(), Optional.empty()),
                RestoreContents.of(snapshot.contents()),
                users.loss(),
                times);
    }

    /// Adds the time of the cluster's first backup.
    public RestoreResult withBackup(Duration took) {
        return new RestoreResult(
                cluster,
                file,
                lineage,
                revision,
                members,
                verification,
                contents,
                usersAndRolesLoss,
                seconds.withBackup(took));
    }
}
