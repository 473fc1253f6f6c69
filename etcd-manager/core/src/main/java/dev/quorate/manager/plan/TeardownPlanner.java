package dev.quorate.manager.plan;

import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.List;

/// Destroys a cluster by stopping its members and then quarantining their data. It gives up quorum
/// on purpose, so the command asks for the cluster's name as confirmation.
record TeardownPlanner(PlanContext context) {
    /// @param mayBeUnreachable the hosts to skip if they cannot be inspected
    Decision decide(List<String> mayBeUnreachable) {
        for (var host : context.view().hosts()) {
            if (!host.reachable() && !mayBeUnreachable.contains(host.name())) {
                var refuse =
                        context.inspectionFailed(
                                host, "cannot confirm that no member is running on host %s");
                return new Refuse(
                        refuse.code(),
                        refuse.problem(),
                        refuse.remedy()
                                .then(
                                        Remedy.check(
                                                "if the host is lost, check that it is powered off"
                                                    + " or cut off from the clients, then run:"))
                                .then(
                                        Subcommand.CLUSTER_DESTROY
                                                .on(context.spec().name())
                                                .overriding(SafetyCheck.UNREACHABLE_HOSTS)));
            }
            if (host.running() && host.owned()) {
                return context.guard()
                        .allow(
                                new StopMember(host.name(), PlanContext.memberOf(host)),
                                "the cluster is being destroyed");
            }
        }
        for (var host : context.view().hosts()) {
            if (host.owned()) {
                return context.guard()
                        .allow(
                                new QuarantineData(
                                        host.name(), PlanContext.memberOf(host), "destroyed"),
                                host.data() == Data.NONE
                                        ? "the member record is no longer needed"
                                        : "the cluster is being destroyed; the data is not"
                                                + " deleted");
            }
        }
        var skipped =
                context.view().hosts().stream()
                        .filter(host -> !host.reachable())
                        .map(HostView::name)
                        .toList();
        return new Converged(
                "all members stopped and their data quarantined"
                        + (skipped.isEmpty()
                                ? ""
                                : ", except on unreachable hosts: " + String.join(", ", skipped)));
    }
}
