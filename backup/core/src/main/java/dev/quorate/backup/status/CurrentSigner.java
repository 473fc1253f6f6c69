package dev.quorate.backup.status;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;

/// Coordinates a rotation of the signing key with the archiver, which is the only writer that holds
/// no lock.
///
/// A rotation lists the store and replaces the key while it holds [#lockForRotation]. If the
/// archiver finds no such lock and the same key after an upload, the listing of any later rotation
/// has that upload.
public final class CurrentSigner {
    private static final String ROTATION = "rotation of the signing key";

    private final StoredClusterState state;
    private StateStamp loaded = StateStamp.MISSING;
    private Optional<SigningKey> current = Optional.empty();

    public CurrentSigner(StoredClusterState state) {
        this.state = state;
    }

    /// Takes the backup lock in a way that also pauses the archiver's uploads.
    public static HeldLock lockForRotation(Cluster cluster, String user, Duration timeout)
            throws IOException {
        return cluster.lock(Role.BACKUP, ROTATION, user, timeout);
    }

    private boolean isRotating() throws IOException {
        try {
            return state.locks()
                    .holder(Role.BACKUP)
                    .filter(holder -> holder.command().equals(ROTATION))
                    .isPresent();
        } catch (OperatorException _) {
            // Archiving continues while the state is unusable, and a rotation does not.
            return false;
        }
    }

    /// Returns the key in the state, if it has replaced this one. The file is read only after a
    /// change.
    public synchronized Optional<SigningKey> successorOf(VerifyingKey key) throws IOException {
        try {
            StateStamp stamp = StateStamp.of(ClusterPki.signerFile(state.pki()));
            if (!stamp.equals(loaded)) {
                current = Optional.of(state.openPki().signer());
                loaded = stamp;
            }
        } catch (OperatorException | UncheckedIOException _) {
            // Archiving continues with the last known key while the state is unusable.
        }
        return current.filter(signer -> signer.verifyingKey().predecessors().contains(key));
    }

    /// Checks that the objects that a key has written so far are trusted, or will be endorsed.
    ///
    /// @throws OperatorException [ErrorCode#CLUSTER_BUSY] if the write must be repeated
    public void require(VerifyingKey key) throws IOException {
        if (isRotating() || successorOf(key).isPresent()) {
            throw ErrorCode.CLUSTER_BUSY.error(
                    "the signing key is being rotated",
                    "The changes remain in the local spool.",
                    Subcommand.BACKUP_STATUS.on(state.name()));
        }
    }
}
