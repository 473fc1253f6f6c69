package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The persistent state of one cluster. Every write is durable when the method returns.
public interface ClusterState {
    String name();

    /// Returns whether this user may change the state.
    default boolean writable() {
        return true;
    }

    ClusterRecord record() throws IOException;

    void write(ClusterRecord record) throws IOException;

    /// Returns whether this machine has the snapshot of an in-place restore. It is deleted once the
    /// restore has finished.
    default boolean hasSnapshot(Incarnation incarnation) throws IOException {
        return false;
    }

    /// Returns whether any machine that shares this state has that snapshot.
    default boolean awaitsVerification(Incarnation incarnation) throws IOException {
        return hasSnapshot(incarnation);
    }

    Journal journal() throws IOException;

    LockManager locks() throws IOException;

    /// Returns the highest applied index observed for each member.
    Map<MemberId, Long> appliedIndexes() throws IOException;

    void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException;

    /// Returns the pause and maintenance settings.
    Suspensions suspensions() throws IOException;

    /// Returns the conditions of unhealthy members.
    Map<MemberId, MemberCondition> conditions() throws IOException;

    void writeConditions(Map<MemberId, MemberCondition> conditions) throws IOException;

    /// Returns the last conclusive comparison of the members' data.
    Optional<DataComparison> dataComparison() throws IOException;

    void write(DataComparison comparison) throws IOException;

    /// Returns the daemon's last decision.
    Optional<ReconcileStatus> reconcileStatus() throws IOException;

    void write(ReconcileStatus status) throws IOException;

    /// Appends an event to the event log.
    void append(ClusterEvent entry) throws IOException;

    /// Returns the waits and refusals in the event log that have not ended.
    List<ClusterEvent> ongoingEvents() throws IOException;
}
