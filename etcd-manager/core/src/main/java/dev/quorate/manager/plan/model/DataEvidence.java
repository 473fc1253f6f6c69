package dev.quorate.manager.plan.model;

import dev.quorate.Problem;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The comparisons that show whether the members have the same data.
///
/// @param comparison the last conclusive comparison
/// @param attempt the last attempt to compare a leader with the other voters
public record DataEvidence(Optional<DataComparison> comparison, Optional<Attempt> attempt) {
    public static final DataEvidence NONE = new DataEvidence(Optional.empty(), Optional.empty());

    /// @param obstacle why the attempt has shown nothing about the leader
    public record Attempt(MemberId leader, Instant at, Optional<Problem> obstacle) {}

    /// Returns the members of a mismatch that has not been resolved.
    public List<MemberView> inDoubt(ClusterView view) {
        return comparison.map(last -> last.inDoubt(view)).orElse(List.of());
    }

    /// Returns whether some member is known to have wrong data.
    public boolean showsDamage(ClusterView view) {
        return view.alarms().containsKey(Alarm.CORRUPT) || !inDoubt(view).isEmpty();
    }
}
