package dev.quorate.daemon.metrics;

import dev.quorate.backup.status.ArchiverStatus;

import java.util.Optional;

/// How far the archivers of this process are.
public interface ArchiverStatuses {
    /// Of a cluster that nothing archives here: empty.
    ArchiverStatuses NONE = cluster -> Optional.empty();

    Optional<ArchiverStatus> of(String cluster);
}
