package dev.quorate.manager.control;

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
import java.util.function.LongSupplier;

/// Tracks and persists the member conditions and highest applied indexes of one cluster, so that
/// they survive a daemon restart.
///
/// Conditions are written when they begin or end, and less often the longer they last. A crash
/// loses at most a tenth of the elapsed grace period.
final class ConditionTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionTracker.class);
    private static final Duration WRITE_MIN = Duration.ofSeconds(1);
    private static final Duration INDEXES_EVERY = Duration.ofSeconds(10);

    private final ClusterState home;
    private final LongSupplier nanos;
    private final Map<MemberId, Long> indexes = new HashMap<>();
    private Map<MemberId, MemberCondition> ailments;
    private Map<MemberId, MemberCondition> written;
    private long lastLook;
    private boolean recalled;
    private Map<MemberId, Long> knownOnDisk = Map.of();
    private long indexesWritten;

    private ConditionTracker(
            ClusterState home, LongSupplier nanos, Map<MemberId, MemberCondition> ailments) {
        this.home = home;
        this.nanos = nanos;
        this.ailments = ailments;
        this.written = ailments;
        this.lastLook = nanos.getAsLong();
        this.indexesWritten = lastLook;
    }

    /// @param nanos a monotonic clock
    static ConditionTracker of(ClusterState home, LongSupplier nanos) throws IOException {
        return new ConditionTracker(home, nanos, ailments(home));
    }

    /// Reads the stored conditions. If they are unreadable, all grace periods restart, which is
    /// safe.
    static Map<MemberId, MemberCondition> ailments(ClusterState home) throws IOException {
        try {
            return home.ailments();
        } catch (OperatorException damaged) {
            LOG.atWarn()
                    .addKeyValue("cluster", home.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("cannot read the member conditions; grace periods restart");
            return Map.of();
        }
    }

    Map<MemberId, MemberCondition> ailments() {
        return ailments;
    }

    /// @param view an observation started after [#recall]
    void see(ClusterView view) throws IOException {
        var now = nanos.getAsLong();
        ailments =
                MemberCondition.after(
                        ailments,
                        RollbackDetector.marked(view, indexes, ailments),
                        indexes,
                        Duration.ofNanos(now - lastLook));
        lastLook = now;
        if (worthWriting()) {
            home.writeAilments(ailments);
            written = ailments;
        }
        ClusterContext.remember(indexes, view);
        if (now - indexesWritten > INDEXES_EVERY.toNanos()) {
            writeIndexes();
        }
    }

    /// Loads the applied indexes once, before the first observation. Indexes that another process
    /// records later would look like a rollback.
    ///
    /// @throws OperatorException if the file is unreadable
    void recall() throws IOException {
        if (!recalled) {
            knownOnDisk = Map.copyOf(home.appliedIndexes());
            indexes.putAll(knownOnDisk);
            recalled = true;
        }
    }

    private boolean worthWriting() {
        if (!ailments.keySet().equals(written.keySet())) {
            return true;
        }
        return ailments.entrySet().stream()
                .anyMatch(entry -> {
                    var before = written.get(entry.getKey());
                    var ailment = entry.getValue();
                    if (before == null || before.kind() != ailment.kind()) {
                        return true;
                    }
                    var grown = ailment.lasting().minus(before.lasting());
                    return grown.compareTo(WRITE_MIN) >= 0
                            && grown.compareTo(ailment.lasting().dividedBy(10)) >= 0;
                });
    }

    /// Writes the indexes if they have changed, so that an idle cluster causes no writes.
    void writeIndexes() throws IOException {
        indexesWritten = nanos.getAsLong();
        if (!indexes.equals(knownOnDisk)) {
            write(home, indexes);
            knownOnDisk = Map.copyOf(indexes);
        }
    }

    /// Writes the applied indexes without lowering any that another process has recorded.
    ///
    /// @param indexes raised to the stored values
    static void write(ClusterState home, Map<MemberId, Long> indexes) throws IOException {
        try {
            home.appliedIndexes().forEach((id, index) -> indexes.merge(id, index, Math::max));
        } catch (OperatorException damaged) {
            // This process has the previous contents, and observes any progress that a command
            // recorded.
            LOG.atWarn()
                    .addKeyValue("cluster", home.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("rewriting the unreadable file of applied indexes");
        }
        home.writeAppliedIndexes(indexes);
    }

    Map<MemberId, Long> indexes() {
        return indexes;
    }
}
