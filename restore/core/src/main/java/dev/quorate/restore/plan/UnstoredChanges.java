package dev.quorate.restore.plan;

import java.time.Instant;
import java.util.Optional;

/// The changes that this manager's archiver has seen, and that the backup store lacks.
///
/// @param segments the number of local segments that are not uploaded yet
/// @param usersChangedBy the last time at which a change of users or roles waited for its snapshot
public record UnstoredChanges(int segments, Optional<Instant> usersChangedBy) {
    public static final UnstoredChanges NONE = new UnstoredChanges(0, Optional.empty());
}
