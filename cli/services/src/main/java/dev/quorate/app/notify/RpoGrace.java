package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The two minutes that the backups have to catch up after the daemon has started, or after a
/// planned restore. Until then, an old restore point causes no notification.
///
/// The grace is stored, so that a daemon that keeps restarting cannot extend it. If the state
/// cannot be read or written, no grace begins.
///
/// @param since when the latest grace began
/// @param caughtUp whether the last check since then has found a current restore point. Only then
///   may a start begin another grace.
public record RpoGrace(int format, Instant since, boolean caughtUp) {
    private static final Logger LOG = LoggerFactory.getLogger(RpoGrace.class);
    private static final int FORMAT = 1;
    private static final Duration LENGTH = Duration.ofMinutes(2);

    /// The archiver reports the stopped members of a restore until it has reconnected.
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(15);

    private static final RpoGrace NONE = new RpoGrace(FORMAT, Instant.EPOCH, true);

    private interface Change {
        RpoGrace apply(RpoGrace stored) throws IOException;
    }

    /// Begins a grace, unless one is running or the backups were already behind.
    public static void daemonStarted(StoredClusterState state, Instant now) {
        var _ = update(state, stored -> stored.afterStart(now));
    }

    /// Records a check of the cluster, and returns the grace that applies to it.
    ///
    /// @param found all conditions of the check, including those that have not been confirmed
    static RpoGrace checked(StoredClusterState state, List<Condition> found, Instant now) {
        return update(state, stored -> stored.afterRestore(state, now).afterCheck(found));
    }

    /// Returns the grace without recording a check.
    static RpoGrace read(StoredClusterState state) {
        return update(state, stored -> stored);
    }

    boolean covers(Condition condition, Instant now) {
        if (condition.reason() == Reason.ARCHIVE_FAILING) {
            return Duration.between(since, now).abs().compareTo(RECONNECT_TIME) < 0;
        }
        return condition.reportsOldRestorePoint() && runsAt(now);
    }

    /// The clock may have been set back.
    private boolean runsAt(Instant now) {
        return Duration.between(since, now).abs().compareTo(LENGTH) < 0;
    }

    private RpoGrace afterStart(Instant now) {
        if (runsAt(now) || !caughtUp) {
            return this;
        }
        return new RpoGrace(FORMAT, now, false);
    }

    /// Begins the grace again while a restore or an undo runs. A quorum recovery follows a fault,
    /// so it is not planned.
    private RpoGrace afterRestore(StoredClusterState state, Instant now) throws IOException {
        Optional<ClusterRecord.InPlace> restore = state.record().inPlace();
        if (restore.isEmpty()
                || restore.get().request().kind() == ClusterRecord.Request.Kind.RECOVERY) {
            return this;
        }
        if (new PlannedWork(state, now).restoreIsRunning()) {
            return new RpoGrace(FORMAT, now, false);
        }
        // A restore may begin and end between two checks.
        var unseen = new RpoGrace(FORMAT, restore.get().at(), false);
        if (unseen.since.isAfter(since) && unseen.runsAt(now)) {
            return unseen;
        }
        return this;
    }

    private RpoGrace afterCheck(List<Condition> found) {
        if (found.stream().anyMatch(Condition::reportsOldRestorePoint)) {
            return new RpoGrace(FORMAT, since, false);
        }
        if (found.stream().anyMatch(RpoGrace::hidesBackups)) {
            return this;
        }
        return new RpoGrace(FORMAT, since, true);
    }

    /// Returns whether the daemon may not have evaluated the backups.
    private static boolean hidesBackups(Condition condition) {
        return condition.reason() == Reason.NOT_MONITORED
                || condition.reason() == Reason.LIFECYCLE_INCOMPLETE
                || condition.deposesManager();
    }

    private static RpoGrace update(StoredClusterState state, Change change) {
        if (state.store().problem().isPresent()) {
            return NONE;
        }
        try {
            StateRecord<RpoGrace> file = state.record("rpo-grace.json", RpoGrace.class);
            RpoGrace stored = file.readIfValid().orElse(NONE);
            RpoGrace next = change.apply(stored);
            if (!next.equals(stored)) {
                file.write(next, StateStore.Durability.NONE);
            }
            return next;
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            LOG.debug("cannot store the RPO grace of {}", state.name(), failed);
            return NONE;
        }
    }
}
