package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.Corruption;

import java.util.List;

/// The result of verifying a snapshot.
public sealed interface SnapshotVerdict {

    /// The file is intact.
    record Intact(SnapshotReport report) implements SnapshotVerdict {}

    /// The file failed verification.
    ///
    /// @param findings at least one, with the best indication of the cause first
    record Corrupt(List<Corruption> findings) implements SnapshotVerdict {}
}
