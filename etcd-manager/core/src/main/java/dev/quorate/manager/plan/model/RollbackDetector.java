package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Map;
import java.util.Optional;

/// Detects members whose data was rolled back to an older copy, such as a volume snapshot.
///
/// etcd writes an entry before it acknowledges it, so every entry that a member was seen to apply
/// is in its log. A shorter log means that the member has lost votes and acknowledgments. Its data
/// counts as corrupt, and its ID must not run again.
public final class RollbackDetector {
    private RollbackDetector() {}

    /// Returns a view in which stopped members with rolled-back data are marked as corrupt.
    ///
    /// @param seen the highest applied index observed for each member
    /// @param conditions the daemon's conditions, the only evidence once a rolled-back member has
    ///   run and caught up
    public static ClusterView markRolledBack(
            ClusterView view, Map<MemberId, Long> seen, Map<MemberId, MemberCondition> conditions) {
        var hosts =
                view.hosts().stream().map(host -> markRolledBack(host, seen, conditions)).toList();
        return hosts.equals(view.hosts())
                ? view
                : new ClusterView(view.at(), view.membership(), hosts).withVersion(view.version());
    }

    private static HostView markRolledBack(
            HostView host, Map<MemberId, Long> seen, Map<MemberId, MemberCondition> conditions) {
        var id = host.dataOwner().filter(record -> !record.isForeign()).flatMap(DataOwner::id);
        if (id.isEmpty() || host.running() || host.data() != Data.PRESENT) {
            return host;
        }
        if (logIsBehind(host, seen)) {
            return host.withExitCause(
                    new ExitCause(
                            true,
                            false,
                            "rolled back: log ends at index %d, but the member had applied index %d"
                                    .formatted(
                                            host.diagnostics().logEnd().orElseThrow(),
                                            seen.get(id.get()))));
        }
        return knownRolledBack(id.get(), conditions)
                ? host.withExitCause(
                        new ExitCause(true, false, "rolled back: the member ran with an older log"))
                : host;
    }

    /// Returns whether the member's log ends before the highest index it was seen to apply.
    static boolean logIsBehind(HostView host, Map<MemberId, Long> seen) {
        var known =
                host.dataOwner()
                        .filter(record -> !record.isForeign())
                        .flatMap(DataOwner::id)
                        .flatMap(id -> Optional.ofNullable(seen.get(id)));
        return known.isPresent()
                && host.diagnostics().logEnd().isPresent()
                && host.diagnostics().logEnd().getAsLong() < known.get();
    }

    public static boolean knownRolledBack(MemberId id, Map<MemberId, MemberCondition> conditions) {
        return Optional.ofNullable(conditions.get(id))
                .filter(condition -> condition.kind() == MemberCondition.Kind.ROLLED_BACK)
                .isPresent();
    }
}
