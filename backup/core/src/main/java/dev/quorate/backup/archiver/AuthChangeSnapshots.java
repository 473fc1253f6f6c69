package dev.quorate.backup.archiver;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.AuthChange.Before;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/// Takes a snapshot when users or roles change, because watches do not report auth changes.
///
/// The change is recorded in the store first, so that a restore knows of it even if the snapshot is
/// slow, fails, or waits for the [AuthSnapshotBackoff]. Until a snapshot succeeds, further changes
/// need no record: the first already shows that every snapshot is outdated.
final class AuthChangeSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(AuthChangeSnapshots.class);

    private final Snapshots bases;
    private final SnapshotAuth newestSnapshot;
    private final Records records;
    private final AuthSnapshotBackoff backoff;
    private AuthState snapshotted = AuthState.UNKNOWN;
    private AuthState latest = AuthState.UNKNOWN;

    /// The last poll that found the state of a snapshot.
    private Optional<Before> unchanged = Optional.empty();

    /// The newest snapshot's state when the waiting change was recorded.
    private AuthState recordedAfter = AuthState.UNKNOWN;

    /// Reads the auth state of the newest snapshot. Auth may have changed while no archiver ran, or
    /// an archiver may have exited before it took the snapshot.
    @FunctionalInterface
    interface SnapshotAuth {
        /// @return [AuthState#UNKNOWN] if there is no snapshot
        AuthState read() throws IOException;
    }

    /// Takes a snapshot beside the running chain.
    @FunctionalInterface
    interface Snapshots {
        void take(String reason) throws IOException, InterruptedException;
    }

    /// Records a change in the store.
    @FunctionalInterface
    interface Records {
        void add(Change change) throws IOException, InterruptedException;
    }

    /// The part of an [dev.quorate.backup.catalog.AuthChange] that the polls have shown.
    record Change(Manifest.Auth auth, Optional<Before> before) {}

    AuthChangeSnapshots(
            Snapshots bases, SnapshotAuth newestSnapshot, Records records, InstantSource clock) {
        this.bases = bases;
        this.newestSnapshot = newestSnapshot;
        this.records = records;
        this.backoff = new AuthSnapshotBackoff(clock);
    }

    /// @param polledAt when the poll began
    void observe(AuthState seen, Instant polledAt) throws IOException, InterruptedException {
        if (seen.equals(AuthState.UNKNOWN)) {
            return;
        }
        backoff.polled(!latest.equals(AuthState.UNKNOWN) && !latest.equals(seen));
        latest = seen;
        if (!seen.equals(snapshotted) && !obtainSnapshot(seen)) {
            return;
        }
        snapshotted = seen;
        recordedAfter = AuthState.UNKNOWN;
        unchanged = Optional.of(new Before(inManifest(seen), polledAt));
    }

    /// Returns whether the state no longer waits for a snapshot.
    private boolean obtainSnapshot(AuthState seen) throws IOException, InterruptedException {
        // A scheduled snapshot may already include the change.
        AuthState stored = newestSnapshot.read();
        if (snapshotted.equals(AuthState.UNKNOWN)) {
            snapshotted = stored;
        }
        if (seen.equals(stored) || snapshotted.equals(AuthState.UNKNOWN)) {
            return true;
        }
        record(seen, stored);
        if (!backoff.allowsSnapshot()) {
            return false;
        }
        try {
            bases.take("users or roles changed");
        } catch (IOException | OperatorException failed) {
            // Finding the lock taken costs nothing, so the next poll tries again.
            if (!(failed instanceof OperatorException e && e.code() == ErrorCode.CLUSTER_BUSY)) {
                backoff.failed();
            }
            throw failed;
        }
        backoff.taken();
        return true;
    }

    /// A failure does not keep the snapshot from being taken. The next poll tries again.
    private void record(AuthState seen, AuthState stored) throws InterruptedException {
        if (stored.equals(recordedAfter)) {
            return;
        }
        try {
            records.add(new Change(inManifest(seen), unchanged));
            recordedAfter = stored;
        } catch (IOException | OperatorException failed) {
            LOG.atDebug().setCause(failed).log("cannot record the change of users or roles");
        }
    }

    private static Manifest.Auth inManifest(AuthState state) {
        return new Manifest.Auth(state.enabled(), state.revision());
    }

    /// Returns whether the last change is still waiting for a snapshot.
    boolean waiting() {
        return !snapshotted.equals(AuthState.UNKNOWN) && !latest.equals(snapshotted);
    }
}
