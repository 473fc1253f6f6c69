package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;

import java.util.Optional;

/// A cluster that runs twice, each time with a quorum: somebody has forced a new one on the data of
/// a member, and the others went on. Clients have written to both, so no rule can choose.
record SplitBrainCheck(PlanContext situation) {
    /// Why nothing is done; empty when there is one cluster, or a person has chosen whom to end.
    Optional<Decision> refusal() {
        return situation
                .view()
                .membership()
                .map(Membership::split)
                .filter(told -> !told.isEmpty() && !chosen())
                .map(this::refusal);
    }

    private boolean chosen() {
        return switch (situation.operation().intent()) {
            case Intent.Stop stop -> stop.accepted();
            case Intent.Start _, Intent.Destroy _ -> true;
            case Intent.Create _,
                    Intent.Restore _,
                    Intent.Reconcile _,
                    Intent.Repair _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Restart _,
                    Intent.MoveLeader _ ->
                    false;
        };
    }

    /// @param told who contradicts whom
    private Refuse refusal(String told) {
        return new Refuse(
                ErrorCode.SPLIT_BRAIN,
                "the cluster runs twice, each time with a quorum: %s; each may have writes that the other lacks, so nothing is done"
                        .formatted(told),
                "find out which one is to stay, then stop each member of the other: quorate member stop MEMBER -c %1$s --override quorum-margin --reason split; and replace it: quorate member replace MEMBER -c %1$s"
                        .formatted(situation.spec().name()));
    }
}
