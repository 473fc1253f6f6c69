package dev.quorate.backup.archiver;

import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;

/// Takes a snapshot when users or roles change, because watches do not report auth changes.
///
/// A script that repeatedly grants the same roles also changes the auth revision, so the delay
/// between snapshots grows exponentially. Failed snapshots are also retried with backoff.
final class AuthChangeSnapshots {
    private static final int LOOKS_MAX = 16;

    /// One hour at one poll every 30 seconds.
    private static final int REST_MAX = 120;

    private final BaseSnapshots bases;
    private final Kept kept;
    private AuthState based = AuthState.UNKNOWN;
    private AuthState latest = AuthState.UNKNOWN;
    private int looks = 1;
    private int rest = 1;
    private int looksLeft = 1;

    /// Reads the auth state of the newest snapshot. Auth may have changed while no archiver ran, or
    /// an archiver may have exited before it took the snapshot.
    @FunctionalInterface
    interface Kept {
        /// @return [AuthState#UNKNOWN] if there is no snapshot
        AuthState read() throws IOException;
    }

    AuthChangeSnapshots(BaseSnapshots bases, Kept kept) {
        this.bases = bases;
        this.kept = kept;
    }

    void saw(AuthState seen) throws IOException, InterruptedException {
        if (seen.equals(AuthState.UNKNOWN)) {
            return;
        }
        latest = seen;
        looksLeft--;
        if (based.equals(AuthState.UNKNOWN)) {
            based = kept.read();
        }
        if (seen.equals(based)) {
            if (looksLeft <= -REST_MAX) {
                rest = 1;
            }
            return;
        }
        if (!based.equals(AuthState.UNKNOWN)) {
            if (looksLeft > 0) {
                return;
            }
            looks = Math.min(2 * looks, LOOKS_MAX);
            looksLeft = looks;
            // A scheduled snapshot may already include the change.
            if (!seen.equals(kept.read())) {
                bases.take("users or roles changed");
                rest = Math.min(2 * rest, REST_MAX);
            }
        }
        based = seen;
        looks = 1;
        looksLeft = rest;
    }

    /// Returns whether the last change is still waiting for a snapshot.
    boolean waiting() {
        return !based.equals(AuthState.UNKNOWN) && !latest.equals(based);
    }
}
