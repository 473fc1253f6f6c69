package dev.quorate.daemon.metrics;

import dev.quorate.backup.status.ArchiverStatus;

import java.util.Optional;

/// Provides the progress of the archivers in this process.
public interface ArchiverStatuses {
    /// Reports no archiver for any cluster.
    ArchiverStatuses NONE = cluster -> Optional.empty();

    Optional<ArchiverStatus> of(String cluster);
}
