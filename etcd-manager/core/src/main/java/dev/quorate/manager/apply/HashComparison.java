package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.PlanStep;

import java.time.Duration;
import java.util.Optional;

/// Compares the HashKV of two voters at one revision. They are hashed in turn, so that a quorum
/// keeps accepting writes.
record HashComparison(String cluster, Etcd etcd) {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /// A compaction between the two requests makes their results incomparable.
    private static final int ATTEMPTS = 3;

    /// @throws dev.quorate.OperatorException if the data differs
    StepOutcome compare(PlanStep.CompareData step, ClusterView seen) throws InterruptedException {
        MemberView member = seen.member(step.id()).orElseThrow();
        MemberView other = seen.member(step.otherId()).orElseThrow();
        try {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                long revision = Math.min(revision(member), revision(other));
                MemberHash own = hash(member, revision);
                MemberHash expected = hash(other, revision);
                if (own.hash() == expected.hash()) {
                    return new StepOutcome.Checked(Optional.empty());
                }
                if (own.comparableWith(expected)) {
                    return differs(step, member, other, own.revision());
                }
            }
            return new StepOutcome.Checked(
                    Optional.of(new Problem("a compaction keeps the hashes from being compared")));
        } catch (EtcdException failed) {
            String error = String.valueOf(failed.getMessage());
            return failed.kind() == EtcdException.Kind.DENIED
                    ? new StepOutcome.Checked(Optional.of(new Problem(error)))
                    : new StepOutcome.Failed(error);
        }
    }

    private long revision(MemberView member) throws EtcdException, InterruptedException {
        EndpointProbe probe = etcd.probe(member.endpoint(), Probes.CONFIRM);
        return probe.status()
                .orElseThrow(() -> new EtcdException(probe.kind(), probe.problem()))
                .revision();
    }

    private MemberHash hash(MemberView member, long revision)
            throws EtcdException, InterruptedException {
        MemberHash hash;
        try {
            hash = etcd.hash(member.endpoint(), revision, DEADLINE);
        } catch (EtcdException failed) {
            if (failed.kind() != EtcdException.Kind.OUT_OF_RANGE) {
                throw failed;
            }
            // Older releases cannot hash at the compact revision, where an idle cluster stays.
            hash = etcd.hash(member.endpoint(), 0, DEADLINE);
        }
        if (!hash.member().equals(member.member().id())) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER,
                    "%s is served by member %s".formatted(member.endpoint(), hash.member()));
        }
        return hash;
    }

    private StepOutcome differs(
            PlanStep.CompareData step, MemberView member, MemberView other, long revision) {
        // Versions differ in how they hash deletions at the compact revision.
        if (!member.answered()
                .orElseThrow()
                .version()
                .equals(other.answered().orElseThrow().version())) {
            return new StepOutcome.Checked(
                    Optional.of(new Problem("the hashes differ, but so do the etcd versions")));
        }
        throw ErrorCode.VERIFICATION_FAILED.error(
                "the HashKV of %s differs from that of %s at revision %d"
                        .formatted(step.member(), step.other(), revision),
                "%s is a voter, and has its data from the leader.".formatted(step.member()),
                Subcommand.ETCDCTL
                        .on(cluster)
                        .with("--", "endpoint", "hashkv", "--cluster", "--rev", revision)
                        .then(
                                Subcommand.MEMBER_REPLACE
                                        .on(cluster)
                                        .with(step.other())
                                        .comment(
                                                "if you have checked that the leader's data is"
                                                        + " right")));
    }
}
