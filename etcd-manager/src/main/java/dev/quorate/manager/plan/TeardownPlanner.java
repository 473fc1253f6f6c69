package dev.quorate.manager.plan;

import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

/// Ends a cluster: stops its members, then sets their data aside. The quorum is given up on
/// purpose, which is why this asks for the cluster's name.
record TeardownPlanner(PlanContext situation) {
    Decision decide() {
        for (var at : situation.view().hosts()) {
            if (!at.reachable()) {
                return situation.unseen(at, "a member may still run there");
            }
            if (at.running() && owned(at)) {
                return situation
                        .gate()
                        .passUnguarded(
                                new StopMember(at.host().name(), PlanContext.memberOf(at)),
                                "the cluster is being ended");
            }
        }
        for (var at : situation.view().hosts()) {
            if (owned(at)) {
                return situation
                        .gate()
                        .passUnguarded(
                                new QuarantineData(
                                        at.host().name(), PlanContext.memberOf(at), "destroyed"),
                                at.data() == Data.NONE
                                        ? "its record is no longer needed"
                                        : "nothing is deleted");
            }
        }
        return new Converged("no member runs, and all data is set aside");
    }

    private static boolean owned(HostView at) {
        return at.identity().map(DataOwner::ours).orElse(false);
    }
}
