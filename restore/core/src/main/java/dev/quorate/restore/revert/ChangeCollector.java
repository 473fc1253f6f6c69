package dev.quorate.restore.revert;

import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.restore.keys.BackupKeys;

import java.io.Closeable;
import java.io.IOException;

/// Keeps what a revert needs of the changes in and after its window. They arrive in the order of
/// their revisions.
public interface ChangeCollector extends Closeable {
    /// Returns the keys whose changes it receives.
    KeyScope keys();

    /// Returns whether a change is taken back, or may be, if it is within the window.
    boolean selects(KeyEvent change);

    void addSelected(KeyEvent change) throws IOException;

    /// Adds a change within the window that is not selected.
    void addOther(KeyEvent change) throws IOException;

    /// Returns whether the changes after the window matter.
    boolean needsLaterChanges();

    void addLater(KeyEvent change) throws IOException;

    /// Notes that some changes after the window are unknown.
    void addLaterGap();

    /// Returns whether [#addValuesBefore] matters.
    boolean needsValuesBefore();

    /// Returns the keys whose values from before the window matter.
    KeyFilter neededBefore();

    /// Takes the values of [#neededBefore] from before the first selected change.
    ///
    /// @return false if a key that the window has overwritten or deleted did not exist
    boolean addValuesBefore(BackupKeys before) throws IOException, InterruptedException;

    /// Returns the number of entries in memory, of which each takes about 100 bytes.
    int size();
}
