package dev.quorate.app.cluster;

import dev.quorate.app.ProgressListener;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;

/// Gives the services of a cluster's lifecycle access to its backup stores. `StoreAccess`
/// implements it in `backup/services`, which depends on this module.
public interface ClusterStores {
    /// Adds the settings that the environment supplies to an address, except credentials.
    StoreAddress complete(StoreAddress address);

    /// Completes an address, and keeps the settings of a stored one if that names the same bucket.
    StoreAddress complete(StoreAddress address, StoreAddress stored);

    /// Refuses the spec of a new cluster if a store needs a choice of encryption that it lacks.
    void requireEncryptionChoice(ClusterSpec spec);

    /// Like [#requireEncryptionChoice(ClusterSpec)], for a change of the spec.
    void requireEncryptionChoice(ClusterSpec current, ClusterSpec desired) throws IOException;

    /// Tries the stores of a new cluster, and fails if the primary store cannot be used.
    void require(ClusterSpec spec, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException;

    /// Like [#require], for the stores that a change of the spec adds.
    void requireAdded(
            ClusterSpec current, ClusterSpec desired, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException;

    /// Tries the stores of a spec, and only warns.
    void advise(ClusterSpec spec, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException;

    /// Returns whether a store has backups under this cluster name that another key has signed.
    boolean belongsToAnother(
            StoreAddress address, String name, SigningKey key, ProgressListener progress)
            throws IOException;

    /// Says where the backups of a new cluster go, if those of an earlier one are in the default
    /// store.
    void noteLocation(Cluster cluster, ProgressListener progress) throws IOException;
}
