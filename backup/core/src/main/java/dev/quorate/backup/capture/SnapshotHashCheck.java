package dev.quorate.backup.capture;

import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.HashKv.Hash;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Compares a snapshot with the HashKV that members report for its revision. HashKV blocks writes
/// on a member while it runs, so only a few members are queried, followers first.
final class SnapshotHashCheck {

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /// The client adds time for the database size.
    private static final Duration HASH_TIMEOUT = Duration.ofSeconds(60);

    /// Two members are enough to detect that one is corrupt.
    private static final int MEMBERS_MAX = 2;

    private final Etcd etcd;
    private final InstantSource clock;

    SnapshotHashCheck(Etcd etcd, InstantSource clock) {
        this.etcd = etcd;
        this.clock = clock;
    }

    /// The result of the comparison.
    ///
    /// @param evidence empty if no member answered, any member differs, or only the source member
    ///   matches although the cluster has others
    /// @param mismatches a message for each member whose HashKV differs from the snapshot
    /// @param unanswered the error of each member that reported no HashKV
    record Compared(Optional<Sampled> evidence, List<String> mismatches, List<String> unanswered) {}

    /// The members' responses for one revision.
    ///
    /// @param alone whether the cluster has only one healthy member
    record Responses(List<HashKvSample> samples, List<String> unanswered, boolean alone) {}

    /// Asks the members for their HashKV. Call it right after the download: later, the revision may
    /// be compacted, and the scratch file may have displaced a local member's database from memory.
    ///
    /// @param members the healthy members, followers first
    Responses ask(List<Endpoint> members, long revision) throws InterruptedException {
        var samples = new ArrayList<HashKvSample>();
        var unanswered = new ArrayList<String>();
        for (Endpoint member : members.stream().limit(MEMBERS_MAX).toList()) {
            try {
                samples.add(sample(member, revision));
            } catch (EtcdException failed) {
                // The revision was compacted or the member is down. The snapshot is still valid.
                unanswered.add(String.valueOf(failed.getMessage()));
            }
        }
        return new Responses(samples, unanswered, members.size() == 1);
    }

    /// @param source the member that provided the snapshot
    static Compared compare(
            SnapshotFile file, SnapshotReport report, MemberId source, Responses responses)
            throws IOException, InterruptedException {
        var agreed = new ArrayList<HashKvSample>();
        var mismatches = new ArrayList<String>();
        for (HashKvSample sample : responses.samples()) {
            if (sample.compactRevision() == report.compactRevision()
                    && sample.hash() == report.hashKv()) {
                // The structure check has already computed this hash.
                agreed.add(sample);
            } else if (file.hashKv(sample.revision(), sample.compactRevision())
                    instanceof HashKv.Hash expected) {
                if (expected.matches(sample.hash())) {
                    agreed.add(sample);
                } else if (expected.contradicts(sample.hash())) {
                    mismatches.add(mismatch(sample, expected));
                }
            }
        }
        boolean confirmed =
                responses.alone()
                        || agreed.stream().anyMatch(sample -> !sample.member().equals(source));
        return new Compared(
                mismatches.isEmpty() && confirmed ? evidence(agreed) : Optional.empty(),
                List.copyOf(mismatches),
                responses.unanswered());
    }

    private HashKvSample sample(Endpoint member, long revision)
            throws EtcdException, InterruptedException {
        // A linearizable read ensures that this member has applied the snapshot's revision.
        etcd.members(member, true, CALL_TIMEOUT);
        MemberHash hash = etcd.hash(member, revision, HASH_TIMEOUT);
        return new HashKvSample(
                hash.member(), revision, hash.compactRevision(), hash.hash(), clock.instant());
    }

    private static String mismatch(HashKvSample hashSample, Hash expected) {
        return "HashKV of member %s at revision %d does not match the snapshot: %d, expected %d"
                .formatted(
                        hashSample.member(),
                        hashSample.revision(),
                        Integer.toUnsignedLong(hashSample.hash()),
                        Integer.toUnsignedLong(expected.value()));
    }

    private static Optional<Sampled> evidence(List<HashKvSample> agreed) {
        if (agreed.isEmpty()) {
            return Optional.empty();
        }
        var last = agreed.getLast();
        return Optional.of(
                new Sampled(
                        agreed.stream().map(HashKvSample::member).toList(),
                        last.revision(),
                        last.compactRevision(),
                        last.at()));
    }
}
