package dev.quorate.manager.plan;

import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.List;
import java.util.Optional;

/// Stops the members that an in-place restore has superseded, and quarantines their data.
///
/// They have another cluster ID, so they cannot join the restored cluster. But they accept its
/// clients' certificates, and a majority of them would serve the old data on the old endpoints.
record Fencing(PlanContext context) {
    private static final String REASON = "the member is from before the restore";

    /// Stops all of them first, so that clients lose the old cluster as early as possible.
    Optional<Decision> next() {
        var hosts = context.view().hosts().stream().filter(HostView::superseded).toList();
        return hosts.stream()
                .filter(HostView::running)
                .findFirst()
                .or(() -> hosts.stream().filter(HostView::clearable).findFirst())
                .map(this::fence);
    }

    private Decision fence(HostView host) {
        var member = PlanContext.memberOf(host);
        return context.guard()
                .allow(
                        host.running()
                                ? new StopMember(host.name(), member)
                                : new QuarantineData(host.name(), member, quarantineReason(host)),
                        REASON);
    }

    /// Returns the reason under which an old member's data is quarantined. The name of the
    /// directory tells every manager that the data may have writes of a split brain.
    private String quarantineReason(HostView host) {
        if (host.data() == HostView.Data.NONE) {
            return QuarantineData.BEFORE_RESTORE;
        }
        if (context.operation().intent() instanceof Intent.Restore restore
                && !restore.unfenced().orElse(List.of()).contains(host.name())) {
            return QuarantineData.BEFORE_RESTORE;
        }
        return QuarantineData.RETURNED;
    }
}
