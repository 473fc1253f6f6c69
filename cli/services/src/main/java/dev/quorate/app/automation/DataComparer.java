package dev.quorate.app.automation;

import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Compares the members' HashKV at one revision.
///
/// HashKV blocks writes on a member while it runs, and on the leader it blocks all writes. The
/// leader is therefore hashed only if the followers disagree, or if the cluster is managed and its
/// database is small.
record DataComparer(Etcd etcd, boolean sparesLeader) {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /// Hashing this much takes about 0.2s.
    private static final long LEADER_BYTES_MAX = 128 << 20;

    /// Returns empty if the hashes cannot be compared now.
    ///
    /// @param suspects the members that differed in the last comparison. Such a leader is always
    ///   hashed, so that an election does not clear the finding.
    Optional<DataComparison> compare(ClusterView view, List<MemberId> suspects)
            throws EtcdException, InterruptedException {
        var voters = view.voters();
        var answers =
                voters.stream()
                        .filter(MemberView::healthy)
                        .flatMap(seen -> seen.answered().stream())
                        .toList();
        // Versions differ in how they hash deletions at the compact revision.
        if (view.leader().isEmpty()
                || answers.size() < voters.size()
                || answers.stream().map(Answered::version).distinct().count() > 1) {
            return Optional.empty();
        }
        var leader = view.leader().get();
        var small =
                !sparesLeader
                        && answers.stream()
                                .allMatch(status -> status.dbSizeInUse() <= LEADER_BYTES_MAX);
        if (voters.size() < (small ? 2 : 3)) {
            return Optional.empty();
        }
        var revision = answers.stream().mapToLong(Answered::revision).min().orElseThrow();
        var hashes = new ArrayList<MemberHash>();
        for (var voter : voters) {
            if (!voter.equals(leader)) {
                hashes.add(etcd.hash(voter.endpoint(), revision, TIMEOUT));
            }
        }
        if (small
                || suspects.contains(leader.member().id())
                || (comparable(hashes) && agreeing(hashes, hashes.getFirst()) < hashes.size())) {
            hashes.add(etcd.hash(leader.endpoint(), revision, TIMEOUT));
        }
        return judge(view.at(), hashes, voters.size());
    }

    static Optional<DataComparison> judge(Instant at, List<MemberHash> hashes, int voters) {
        if (!comparable(hashes)) {
            return Optional.empty();
        }
        var differing =
                hashes.stream()
                        .filter(hash -> agreeing(hashes, hash) <= voters / 2)
                        .map(MemberHash::member)
                        .toList();
        return Optional.of(
                new DataComparison(
                        DataComparison.FORMAT,
                        at,
                        hashes.getFirst().revision(),
                        differing,
                        differing.size() < hashes.size()));
    }

    private static boolean comparable(List<MemberHash> hashes) {
        return hashes.stream().allMatch(hashes.getFirst()::comparableWith);
    }

    private static long agreeing(List<MemberHash> hashes, MemberHash with) {
        return hashes.stream().filter(hash -> hash.hash() == with.hash()).count();
    }
}
