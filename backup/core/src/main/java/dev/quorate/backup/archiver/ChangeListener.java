package dev.quorate.backup.archiver;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.etcd.WatchStream.Change;

import java.time.Instant;

/// Observes the changes that an archiver receives. It runs on the watch thread, so it must not
/// block or throw. After a reconnection or a restart, it may receive changes again.
@FunctionalInterface
public interface ChangeListener {
    ChangeListener NONE = (_, _, _, _) -> {};

    /// @param index the position among the changes of the same revision, from 0
    /// @param notBefore the earliest possible commit time
    void received(LineageId lineage, Change change, int index, Instant notBefore);
}
