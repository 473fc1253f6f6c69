package dev.quorate.backup.capture;

import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.HashKv.Hash;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Compares a snapshot with the HashKV that members report for its revision. HashKV blocks writes
/// on a member while it runs, so only a few members are queried, followers first.
final class SnapshotHashCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotHashCheck.class);
    private static final Duration CALL = Duration.ofSeconds(10);

    /// HashKV takes seconds on a large database.
    private static final Duration HASH = Duration.ofSeconds(60);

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
    /// @param proof empty if no member answered, any member differs, or only the source member
    ///   matches although the cluster has others
    /// @param contradictions a message for each member whose HashKV differs from the snapshot
    record Compared(Optional<Sampled> proof, List<String> contradictions) {}

    /// @param source the member that provided the snapshot
    /// @param members the healthy members, followers first
    Compared compare(SnapshotFile file, long revision, MemberId source, List<Endpoint> members)
            throws IOException, InterruptedException {
        var agreed = new ArrayList<HashKvSample>();
        var contradictions = new ArrayList<String>();
        for (var member : members.stream().limit(MEMBERS_MAX).toList()) {
            var mark = ask(member, revision);
            if (mark.isPresent()
                    && file.hashKv(revision, mark.get().compactRevision())
                            instanceof HashKv.Hash expected) {
                if (expected.agreesWith(mark.get().hash())) {
                    agreed.add(mark.get());
                } else {
                    contradictions.add(contradiction(mark.get(), expected));
                }
            }
        }
        var vouched =
                members.size() == 1
                        || agreed.stream().anyMatch(mark -> !mark.member().equals(source));
        return new Compared(
                contradictions.isEmpty() && vouched ? proof(agreed) : Optional.empty(),
                List.copyOf(contradictions));
    }

    private Optional<HashKvSample> ask(Endpoint member, long revision) throws InterruptedException {
        try {
            // A linearizable read ensures that this member has applied the snapshot's revision.
            etcd.members(member, true, CALL);
            var sample = etcd.hash(member, revision, HASH);
            return Optional.of(
                    new HashKvSample(
                            sample.member(),
                            revision,
                            sample.compactRevision(),
                            sample.hash(),
                            clock.instant()));
        } catch (EtcdException cannotTell) {
            // The revision was compacted or the member is down. The snapshot is still valid.
            LOG.atDebug()
                    .addKeyValue("member", member)
                    .setCause(cannotTell)
                    .log("HashKV request failed");
            return Optional.empty();
        }
    }

    private static String contradiction(HashKvSample mark, Hash expected) {
        return "HashKV of member %s at revision %d does not match the snapshot: %d, expected %d"
                .formatted(
                        mark.member(),
                        mark.revision(),
                        Integer.toUnsignedLong(mark.hash()),
                        Integer.toUnsignedLong(expected.value()));
    }

    private static Optional<Sampled> proof(List<HashKvSample> agreed) {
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
