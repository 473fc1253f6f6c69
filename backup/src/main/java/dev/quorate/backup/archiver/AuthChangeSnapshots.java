package dev.quorate.backup.archiver;

import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;

/// Users and roles are in no watch, so a change of them wants a new base, for which a member gives
/// a whole snapshot. A script that grants the same roles again and again changes them, too: the
/// next base waits ever longer then, and has all changes until it is taken. One that was not taken
/// is tried again, ever more rarely.
final class AuthChangeSnapshots {
    private static final int LOOKS_MAX = 16;

    /// An hour, at a look each half minute.
    private static final int REST_MAX = 120;

    private final BaseSnapshots bases;
    private final Kept kept;
    private AuthState based = AuthState.UNKNOWN;
    private AuthState latest = AuthState.UNKNOWN;
    private int looks = 1;
    private int rest = 1;
    private int looksLeft = 1;

    /// What the newest snapshot has of users and roles. The one who saw a change may have been
    /// ended before there was a snapshot of it, and while nobody looked there may have been more.
    @FunctionalInterface
    interface Kept {
        /// @return [AuthState#UNKNOWN] when there is no snapshot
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
            // One by the clock may have come in between.
            if (!seen.equals(kept.read())) {
                bases.take("users or roles have changed");
                rest = Math.min(2 * rest, REST_MAX);
            }
        }
        based = seen;
        looks = 1;
        looksLeft = rest;
    }

    /// Whether the last change is to have a snapshot yet.
    boolean waiting() {
        return !based.equals(AuthState.UNKNOWN) && !latest.equals(based);
    }
}
