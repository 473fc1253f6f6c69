package dev.quorate.backup.status;

import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

/// A store's refusal to delete the parts of merged segments. The record exists until the store
/// deletes them.
///
/// @param store the store's ID
public record CleanupRefusal(int format, String store, String problem) {
    public static StateRecord<CleanupRefusal> ofPrimary(StoredClusterState state) {
        return state.record("cleanup.json", CleanupRefusal.class);
    }

    public static StateRecord<CleanupRefusal> ofSecondary(StoredClusterState state) {
        return state.record("secondary-cleanup.json", CleanupRefusal.class);
    }
}
