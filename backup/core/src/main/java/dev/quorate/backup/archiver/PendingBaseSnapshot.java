package dev.quorate.backup.archiver;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/// Records that a chain started without its base snapshot, so that the snapshot is still taken
/// after a crash.
public final class PendingBaseSnapshot {
    private final StateStore store;
    private final String key;

    PendingBaseSnapshot(StoredClusterState state) {
        this.store = state.store();
        this.key = state.key("spool/pending-snapshot");
    }

    /// @param kept the last restorable revision before the chain
    /// @param start the start revision of the chain
    /// @param reason why the revisions in between are missing
    public record Due(LineageId lineage, long kept, long start, String reason) {}

    /// Returns the pending base snapshot of a cluster, if any.
    public static Optional<Due> due(StoredClusterState state) throws IOException {
        return new PendingBaseSnapshot(state).due();
    }

    Optional<Due> due() throws IOException {
        return store.read(key)
                .filter(bytes -> bytes.length > 0)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8).lines().toList())
                .map(lines ->
                        new Due(
                                new LineageId(lines.get(0)),
                                Long.parseLong(lines.get(1)),
                                Long.parseLong(lines.get(2)),
                                lines.get(3)));
    }

    synchronized void needed(Due due) throws IOException {
        write("%s\n%d\n%d\n%s\n".formatted(due.lineage(), due.kept(), due.start(), due.reason()));
    }

    private void write(String text) throws IOException {
        store.write(key, text.getBytes(StandardCharsets.UTF_8), StateStore.Durability.DEFERRED);
    }

    /// Deletes the record unless a newer chain has replaced it in the meantime.
    synchronized void taken(Due served) throws IOException {
        if (due().equals(Optional.of(served))) {
            clear();
        }
    }

    synchronized void clear() throws IOException {
        if (!store.shared()) {
            store.delete(key);
        } else if (due().isPresent()) {
            // Unlike a deletion, a write can be deferred while the state is unavailable.
            write("");
        }
    }
}
