package dev.quorate.app.restore;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The facts about a cluster that its runbook contains.
///
/// @param members the member names
/// @param known the members of an adopted cluster as last observed
/// @param sharedState the URL of the state, unless it is in the state directory
/// @param storeArguments options for every command, if the backup store is not the one in the spec
/// @param storePrerequisites what a new machine needs to read the store, such as credentials
/// @param fingerprint identifies the key that signs the backups
/// @param hasKit whether a recovery kit has the current fingerprint, store and identities
record RunbookFacts(
        ClusterSpec spec,
        List<String> members,
        KnownMembers known,
        Path stateRoot,
        Optional<String> sharedState,
        List<String> storeArguments,
        List<String> storePrerequisites,
        String fingerprint,
        boolean hasKit,
        Backups backups,
        String toolVersion,
        Instant at) {
    /// The state of the backup store.
    ///
    /// @param newest the newest usable backup
    /// @param window the recovery window of the most recent lineage
    /// @param problem the error if the backup store was unreachable
    record Backups(
            Optional<StoreAddress> store,
            Optional<Backup> newest,
            Optional<RecoveryWindow.Range> window,
            Optional<DrillRecord> lastDrill,
            Optional<Problem> problem) {}

    boolean encrypted() {
        return !spec.backup().recipients().isEmpty();
    }
}
