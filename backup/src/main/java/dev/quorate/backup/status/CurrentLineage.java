package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/// The lineage of the last backup, cached locally to report when a cluster's history was replaced.
///
/// @param since the time of the first backup in this lineage
/// @param previous the lineage before it; empty for the first one
public record CurrentLineage(int format, String lineage, Instant since, Optional<String> previous) {
    private static final int FORMAT = 1;

    /// Records the lineage of a new backup, and adds an event to the cluster's history if it
    /// changed.
    ///
    /// @return the message for the operator if the lineage changed
    public static Optional<String> update(
            StoredClusterState state, LineageId lineage, Instant now, String user)
            throws IOException {
        var before = read(state).map(CurrentLineage::lineage);
        if (before.filter(lineage.text()::equals).isPresent()) {
            return Optional.empty();
        }
        // The operator has asked for the first lineage of an in-place restore.
        var record = state.record();
        var expected =
                record.inPlace().isPresent()
                        && lineage.isOf(record.incarnation())
                        && before.filter(old -> new LineageId(old).isOf(record.incarnation()))
                                .isEmpty();
        var current =
                new CurrentLineage(FORMAT, lineage.text(), now, before.filter(_ -> !expected));
        if (current.change().isPresent()) {
            state.append(ClusterEvent.of(now, "lineage", current.change().get(), user));
        }
        file(state).write(current, StateStore.Durability.DEFERRED);
        return current.change();
    }

    /// Returns empty if no backup was taken or the file is corrupt.
    public static Optional<CurrentLineage> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    /// Describes why this lineage replaced the previous one, if it did.
    public Optional<String> change() {
        return previous.map(old ->
                "the cluster was restored or re-created outside Quorate (%s); backups continue in lineage %s, and earlier data is in lineage %s"
                        .formatted(
                                old.startsWith(new LineageId(lineage).clusterId())
                                        ? "its history no longer matches the backups"
                                        : "its ID changed",
                                lineage,
                                old));
    }

    private static StateRecord<CurrentLineage> file(StoredClusterState state) {
        return state.record("lineage.json", CurrentLineage.class);
    }
}
