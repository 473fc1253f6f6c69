package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;

import java.util.Optional;

/// Refuses to act on a cluster that has split into two, each with its own quorum. This happens when
/// one member is started with `--force-new-cluster` while the others keep running. Clients may have
/// written to both, so only an operator can choose.
record SplitBrainCheck(PlanContext context) {
    /// Returns the refusal, or empty if there is no split or the operator has chosen which members
    /// to stop.
    Optional<Decision> refusal() {
        return context.view()
                .membership()
                .map(Membership::split)
                .filter(conflict -> !conflict.isEmpty() && !chosen())
                .map(this::refusal);
    }

    private boolean chosen() {
        return switch (context.operation().intent()) {
            case Intent.Stop stop -> stop.outageAccepted();
            case Intent.Start _, Intent.Renew _, Intent.Destroy _ -> true;
            case Intent.Create _,
                    Intent.Restore _,
                    Intent.Reconcile _,
                    Intent.Repair _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Defragment _,
                    Intent.MoveLeader _ ->
                    false;
        };
    }

    /// @param conflict the conflicting member lists
    private Refuse refusal(String conflict) {
        return new Refuse(
                ErrorCode.SPLIT_BRAIN,
                "split brain: two clusters each have a quorum and may have writes that the other lacks (%s)"
                        .formatted(conflict),
                Remedy.check(
                                "check which cluster has the writes to keep, then run for each"
                                        + " member of the other:")
                        .then(
                                Subcommand.MEMBER_STOP
                                        .on(context.spec().name())
                                        .with(
                                                "MEMBER",
                                                "--override",
                                                SafetyCheck.QUORUM_MARGIN,
                                                "--reason",
                                                "REASON"))
                        .then(Subcommand.MEMBER_REPLACE.on(context.spec().name()).with("MEMBER")));
    }
}
