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

/// What a watch remembers of one cluster beyond the last look, on disk as well, so that a daemon
/// that was killed goes on with it: what members suffer from, and how far each was ever seen.
///
/// It is written when a suffering begins or ends, then the more rarely the longer it lasts: what a
/// crash can lose of a grace is a tenth of it.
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

    /// @param nanos a clock that never jumps
    static ConditionTracker of(ClusterState home, LongSupplier nanos) throws IOException {
        return new ConditionTracker(home, nanos, ailments(home));
    }

    /// A record that cannot be read makes every grace begin anew, which is safe.
    static Map<MemberId, MemberCondition> ailments(ClusterState home) throws IOException {
        try {
            return home.ailments();
        } catch (OperatorException damaged) {
            LOG.atWarn()
                    .addKeyValue("cluster", home.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("what members suffered from is not known; graces begin anew");
            return Map.of();
        }
    }

    Map<MemberId, MemberCondition> ailments() {
        return ailments;
    }

    /// @param view begun after [#recall]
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

    /// Reads how far members were, once, and before they are looked at: somebody else may write
    /// down meanwhile how far they have come since, and they would seem to be set back.
    ///
    /// @throws OperatorException when nobody can read it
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

    /// Of an idle cluster nothing changes, and nothing is written.
    void writeIndexes() throws IOException {
        indexesWritten = nanos.getAsLong();
        if (!indexes.equals(knownOnDisk)) {
            write(home, indexes);
            knownOnDisk = Map.copyOf(indexes);
        }
    }

    /// Writes down how far members were seen, and never less than somebody else has written.
    ///
    /// @param indexes are raised to what is known on disk
    static void write(ClusterState home, Map<MemberId, Long> indexes) throws IOException {
        try {
            home.appliedIndexes().forEach((id, index) -> indexes.merge(id, index, Math::max));
        } catch (OperatorException damaged) {
            // What it said is known here, and what a command has added is seen here as well.
            LOG.atWarn()
                    .addKeyValue("cluster", home.name())
                    .addKeyValue("problem", damaged.problem())
                    .log("how far members were is written anew");
        }
        home.writeAppliedIndexes(indexes);
    }

    Map<MemberId, Long> indexes() {
        return indexes;
    }
}
