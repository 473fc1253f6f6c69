package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.Corruption;

import java.util.List;

/// The outcome of a verification.
public sealed interface SnapshotVerdict {

    /// Nothing is wrong with the file.
    record Sound(SnapshotReport report) implements SnapshotVerdict {}

    /// Something is wrong.
    ///
    /// @param findings at least one, the one that says most about the cause first
    record Unsound(List<Corruption> findings) implements SnapshotVerdict {}
}
