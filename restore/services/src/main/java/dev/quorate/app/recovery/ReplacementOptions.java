package dev.quorate.app.recovery;

import dev.quorate.SafetyCheck;
import dev.quorate.app.Caller;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The options that a restore in place, an undo and a quorum recovery share.
///
/// @param fromCluster the other cluster whose backups a restore reads. The store, the identities,
///   the fingerprints and the history choice are then for that cluster.
/// @param store overrides the store to restore from
/// @param trust the fingerprints to trust in place of the cluster's key
/// @param files the saved files that empty kubeadm nodes get
/// @param overrides the checks that the operator has overridden
/// @param specFile a spec with other hosts or addresses
/// @param command the command line after `quorate`, for the lock and the journal
/// @param resumeCommand that line without its override. A restore that starts over must repeat the
///   check, because other hosts may be unreachable by then.
public record ReplacementOptions(
        Optional<String> fromCluster,
        Optional<StoreAddress> store,
        AgeIdentities identities,
        List<String> trust,
        HistoryChoice history,
        FileRebuild.Choice files,
        Set<SafetyCheck> overrides,
        Optional<Path> specFile,
        String command,
        String resumeCommand,
        Caller caller,
        Timeouts timeouts) {
    /// Returns the store with the cluster's own backups.
    StoreChoice storeChoice() {
        return fromCluster.isPresent() ? StoreChoice.CONFIGURED : givenStore();
    }

    /// Names another cluster's backups, so that a restore of yet other ones does not resume this
    /// one. Two sites may use one name.
    String otherSource() {
        String in = store.map(address -> " in " + address.id()).orElse("");
        return fromCluster.map(name -> " of " + name + in).orElse("");
    }

    private StoreChoice givenStore() {
        return store.map(StoreChoice::of).orElse(StoreChoice.CONFIGURED);
    }

    /// Opens the backups that a restore of this cluster reads.
    BackupScope openSource(Repositories repositories, String name) throws IOException {
        if (fromCluster.isEmpty()) {
            return openBackups(repositories, name);
        }
        // A cluster of that name in the state may be yet another one, such as the target.
        BackupScope scope =
                store.isPresent() && !trust.isEmpty()
                        ? repositories.openWithoutState(fromCluster.get(), givenStore())
                        : repositories.openForReading(fromCluster.get(), givenStore());
        return scope.withIdentities(identities).choosing(history).trusting(trust);
    }

    /// Opens the cluster's own backups.
    BackupScope openBackups(Repositories repositories, String name) throws IOException {
        if (fromCluster.isPresent()) {
            return repositories.openForReading(name, StoreChoice.CONFIGURED);
        }
        return repositories
                .openForReading(name, storeChoice())
                .withIdentities(identities)
                .choosing(history)
                .trusting(trust);
    }
}
