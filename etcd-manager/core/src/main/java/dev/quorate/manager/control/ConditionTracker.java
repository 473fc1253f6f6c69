package dev.quorate.manager.control;

import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RollbackDetector;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// Tracks and persists the member conditions and highest applied indexes of one cluster, so that
/// they survive a daemon restart.
///
/// Conditions are written when they begin or end, and less often the longer they last. A crash
/// loses at most a tenth of the elapsed grace period.
final class ConditionTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionTracker.class);
    private static final Duration WRITE_MIN = Duration.ofSeconds(1);
    private static final Duration INDEXES_EVERY = Duration.ofSeconds(10);

    private final ClusterState state;
    private final MonotonicClock monotonic;
    private final Map<MemberId, Long> indexes = new HashMap<>();
    private Map<MemberId, MemberCondition> conditions;
    private Map<MemberId, MemberCondition> written;
    private long lastObservation;
    private boolean recalled;
    private Map<MemberId, Long> knownOnDisk = Map.of();
    private long indexesWritten;

    private ConditionTracker(
            ClusterState state,
            MonotonicClock monotonic,
            Map<MemberId, MemberCondition> conditions) {
        this.state = state;
        this.monotonic = monotonic;
        this.conditions = conditions;
        this.written = conditions;
        this.lastObservation = monotonic.nanos();
        this.indexesWritten = lastObservation;
    }

    static ConditionTracker of(ClusterState state, MonotonicClock monotonic) throws IOException {
        return new ConditionTracker(state, monotonic, conditions(state));
    }

    /// Reads the stored conditions. If they are unreadable, all grace periods restart, which is
    /// safe.
    static Map<MemberId, MemberCondition> conditions(ClusterState state) throws IOException {
        try {
            return state.conditions();
        } catch (OperatorException damaged) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("cannot read the member conditions; grace periods restart");
            return Map.of();
        }
    }

    Map<MemberId, MemberCondition> conditions() {
        return conditions;
    }

    /// @param view an observation started after [#load]
    void observe(ClusterView view) throws IOException {
        var now = monotonic.nanos();
        conditions =
                MemberCondition.update(
                        conditions,
                        RollbackDetector.markRolledBack(view, indexes, conditions),
                        indexes,
                        Duration.ofNanos(now - lastObservation));
        lastObservation = now;
        if (worthWriting()) {
            state.writeConditions(conditions);
            written = conditions;
        }
        ClusterContext.mergeAppliedIndexes(indexes, view);
        if (now - indexesWritten > INDEXES_EVERY.toNanos()) {
            writeIndexes();
        }
    }

    /// Loads the applied indexes once, before the first observation. Indexes that another process
    /// records later would look like a rollback.
    ///
    /// @throws OperatorException if the file is unreadable
    void load() throws IOException {
        if (!recalled) {
            knownOnDisk = Map.copyOf(state.appliedIndexes());
            indexes.putAll(knownOnDisk);
            recalled = true;
        }
    }

    private boolean worthWriting() {
        if (!conditions.keySet().equals(written.keySet())) {
            return true;
        }
        return conditions.entrySet().stream()
                .anyMatch(entry -> {
                    var before = written.get(entry.getKey());
                    var condition = entry.getValue();
                    if (before == null || before.kind() != condition.kind()) {
                        return true;
                    }
                    var grown = condition.duration().minus(before.duration());
                    return grown.compareTo(WRITE_MIN) >= 0
                            && grown.compareTo(condition.duration().dividedBy(10)) >= 0;
                });
    }

    /// Writes the indexes if they have changed, so that an idle cluster causes no writes.
    void writeIndexes() throws IOException {
        indexesWritten = monotonic.nanos();
        if (!indexes.equals(knownOnDisk)) {
            write(state, indexes);
            knownOnDisk = Map.copyOf(indexes);
        }
    }

    /// Writes the applied indexes without lowering any that another process has recorded.
    ///
    /// @param indexes raised to the stored values
    static void write(ClusterState state, Map<MemberId, Long> indexes) throws IOException {
        try {
            state.appliedIndexes().forEach((id, index) -> indexes.merge(id, index, Math::max));
        } catch (OperatorException damaged) {
            // This process has the previous contents, and observes any progress that a command
            // recorded.
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("rewriting the unreadable file of applied indexes");
        }
        state.writeAppliedIndexes(indexes);
    }

    Map<MemberId, Long> indexes() {
        return indexes;
    }
}
