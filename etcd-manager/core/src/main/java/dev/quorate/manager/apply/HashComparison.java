package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.PlanStep;

import java.util.List;
import java.util.Optional;

/// Compares the HashKV of a new voter with that of another one.
record HashComparison(String cluster, Etcd etcd) {
    /// @throws OperatorException if the data differs
    StepOutcome compare(PlanStep.CompareData step, ClusterView seen) throws InterruptedException {
        List<MemberView> voters =
                List.of(
                        seen.member(step.id()).orElseThrow(),
                        seen.member(step.otherId()).orElseThrow());
        for (int attempt = 1; ; attempt++) {
            VoterHashes read = VoterHashes.read(etcd, voters);
            if (!read.majority().isEmpty()) {
                return new StepOutcome.Checked(Optional.empty());
            }
            if (read.anyContradict()) {
                throw differs(step, read.revision());
            }
            Problem obstacle = read.obstacle();
            if (read.failure(Kind.DENIED).isPresent()) {
                return new StepOutcome.Checked(Optional.of(obstacle));
            }
            if (!read.failures().isEmpty()) {
                return new StepOutcome.Failed(obstacle.text());
            }
            if (attempt == VoterHashes.ATTEMPTS) {
                return new StepOutcome.Checked(Optional.of(obstacle));
            }
        }
    }

    private OperatorException differs(PlanStep.CompareData step, long revision) {
        return ErrorCode.VERIFICATION_FAILED.error(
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
