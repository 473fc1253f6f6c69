package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.file.EventLog;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What the manager has written of one cluster, and writes. What a method has written is durable
/// when it returns.
public interface ClusterState {
    /// The cluster's name.
    String name();

    ClusterRecord record() throws IOException;

    void write(ClusterRecord record) throws IOException;

    Journal journal() throws IOException;

    LockManager locks() throws IOException;

    /// The highest applied index ever seen of each member.
    Map<MemberId, Long> appliedIndexes() throws IOException;

    void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException;

    /// What persons have told the daemon to leave alone.
    Suspensions orders() throws IOException;

    /// What members suffer from, and for how long somebody has watched it.
    Map<MemberId, MemberCondition> ailments() throws IOException;

    void writeAilments(Map<MemberId, MemberCondition> ailments) throws IOException;

    /// What was last decided, for whoever asks.
    Optional<ReconcileStatus> watchNote() throws IOException;

    void write(ReconcileStatus note) throws IOException;

    /// Adds to the decisions that changed nothing.
    void enter(EventLog.Entry entry) throws IOException;

    /// Waits and refusals among them that nothing has ended.
    List<EventLog.Entry> lasting() throws IOException;
}
