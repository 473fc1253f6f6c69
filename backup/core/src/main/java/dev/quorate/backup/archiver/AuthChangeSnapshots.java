package dev.quorate.backup.archiver;

import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;

/// Takes a snapshot when users or roles change, because watches do not report auth changes.
///
/// A script that repeatedly grants the same roles also changes the auth revision, so the delay
/// between snapshots grows exponentially. Failed snapshots are also retried with backoff.
final class AuthChangeSnapshots {
    private static final int RETRY_POLLS_MAX = 16;

    /// One hour at one poll every 30 seconds.
    private static final int COOLDOWN_POLLS_MAX = 120;

    private final Snapshots bases;
    private final SnapshotAuth newestSnapshot;
    private AuthState snapshotted = AuthState.UNKNOWN;
    private AuthState latest = AuthState.UNKNOWN;
    private int retryPolls = 1;
    private int cooldownPolls = 1;
    private int pollsLeft = 1;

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

    AuthChangeSnapshots(Snapshots bases, SnapshotAuth newestSnapshot) {
        this.bases = bases;
        this.newestSnapshot = newestSnapshot;
    }

    void observe(AuthState seen) throws IOException, InterruptedException {
        if (seen.equals(AuthState.UNKNOWN)) {
            return;
        }
        latest = seen;
        pollsLeft--;
        if (snapshotted.equals(AuthState.UNKNOWN)) {
            snapshotted = newestSnapshot.read();
        }
        if (seen.equals(snapshotted)) {
            if (pollsLeft <= -COOLDOWN_POLLS_MAX) {
                cooldownPolls = 1;
            }
            return;
        }
        if (!snapshotted.equals(AuthState.UNKNOWN)) {
            if (pollsLeft > 0) {
                return;
            }
            retryPolls = Math.min(2 * retryPolls, RETRY_POLLS_MAX);
            pollsLeft = retryPolls;
            // A scheduled snapshot may already include the change.
            if (!seen.equals(newestSnapshot.read())) {
                bases.take("users or roles changed");
                cooldownPolls = Math.min(2 * cooldownPolls, COOLDOWN_POLLS_MAX);
            }
        }
        snapshotted = seen;
        retryPolls = 1;
        pollsLeft = cooldownPolls;
    }

    /// Returns whether the last change is still waiting for a snapshot.
    boolean waiting() {
        return !snapshotted.equals(AuthState.UNKNOWN) && !latest.equals(snapshotted);
    }
}
