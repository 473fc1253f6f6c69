package dev.quorate.backup.store;

import java.io.IOException;
import java.util.List;

/// A read-only view of a versioned store at an earlier time. It shows the newest version of each
/// object that the store dates before that time, and offers the earlier ones.
public interface PastStore extends BackupStore {
    /// One version of an object.
    ///
    /// @param view the same store with this version in place of the newest; it must not be closed
    record Version(StoredObject object, BackupStore view) {}

    /// Returns whether an object exists, and the store has an older entry for its name.
    boolean wasReplaced(ObjectKey key) throws IOException;

    /// Returns the versions of an object since its last deletion, newest first.
    List<Version> versions(ObjectKey key) throws IOException;
}
