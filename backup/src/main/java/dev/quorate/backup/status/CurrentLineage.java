package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/// The lineage of the last backup, cached locally to report when a cluster's history was replaced.
///
/// @param since the time of the first backup in this lineage
/// @param previous the lineage before it; empty for the first one
/// @param lost the end of a history that the cluster lost, until the operator restores it or
///   accepts the loss
/// @param unverified the last time that a snapshot could not be compared with the earlier backups
public record CurrentLineage(
        int format,
        String lineage,
        Instant since,
        Optional<String> previous,
        Optional<Point> lost,
        Optional<Unverified> unverified) {
    /// How long a replaced or unverified history is reported, so that it is still visible on the
    /// next working day.
    public static final Duration REPORTED = Duration.ofDays(3);

    private static final int FORMAT = 1;

    /// A revision in a lineage.
    public record Point(String lineage, long revision) {
        /// Returns whether a cluster has lost most of the history up to this point, as it does when
        /// it starts empty. A revision of 1 cannot be required, because clients write at once.
        public boolean lostAt(long current) {
            return current <= revision / 2;
        }

        /// Returns the argument for `--to-revision`.
        public String text() {
            return lineage + "@" + revision;
        }
    }

    /// @param revision the end of the earlier backups
    /// @param archivedRevision the end of the archive, if etcd has compacted it
    public record Unverified(long revision, Instant at, Optional<Long> archivedRevision) {
        public String message() {
            return "continuity after revision %d is unverified: the next backup could not be compared with that revision, as after a compaction or a takeover, so a rollback outside Quorate cannot be ruled out"
                    .formatted(revision);
        }
    }

    /// Records the lineage of a new backup, and adds an event to the cluster's history if it
    /// changed.
    ///
    /// @param replaced the end of the previous lineage, if the cluster is adopted
    /// @param restored whether the store shows that an in-place restore or a fork began this
    ///   lineage
    /// @return the message for the operator if the lineage changed
    public static Optional<String> update(
            StoredClusterState state,
            LineageId lineage,
            long revision,
            Optional<Point> replaced,
            boolean restored,
            Instant now,
            String user)
            throws IOException {
        var before = read(state).map(CurrentLineage::lineage);
        if (before.filter(lineage.text()::equals).isPresent()) {
            return Optional.empty();
        }
        // The operator has asked for the first lineage of an in-place restore.
        var record = state.record();
        var expected =
                restored
                        || (record.inPlace().isPresent()
                                && lineage.isOf(record.incarnation())
                                && before.filter(old ->
                                                new LineageId(old).isOf(record.incarnation()))
                                        .isEmpty());
        var lost =
                Stream.of(read(state).flatMap(CurrentLineage::lost), replaced)
                        .flatMap(Optional::stream)
                        .filter(end -> !expected && end.lostAt(revision))
                        .findFirst();
        Optional<String> previous = expected ? Optional.empty() : before;
        var current =
                new CurrentLineage(FORMAT, lineage.text(), now, previous, lost, Optional.empty());
        if (current.change().isPresent()) {
            state.append(ClusterEvent.of(now, "lineage", current.change().get(), user));
        }
        file(state).write(current, StateStore.Durability.DEFERRED);
        return current.change();
    }

    /// Records that a snapshot could not be compared. A series of such snapshots adds one event to
    /// the cluster's history.
    public static void unverified(
            StoredClusterState state, long revision, long compactRevision, Instant now, String user)
            throws IOException {
        var found =
                new Unverified(
                        revision,
                        now,
                        ArchiveWatermark.read(state)
                                .map(ArchiveWatermark::revision)
                                .filter(archived -> archived <= compactRevision));
        var last = read(state).orElseThrow();
        if (last.unverifiedAt(now).isEmpty()) {
            state.append(ClusterEvent.of(now, "lineage", found.message(), user));
        }
        file(state)
                .write(
                        new CurrentLineage(
                                FORMAT,
                                last.lineage,
                                last.since,
                                last.previous,
                                last.lost,
                                Optional.of(found)),
                        StateStore.Durability.DEFERRED);
    }

    /// Returns the last failed comparison, if it is recent.
    public Optional<Unverified> unverifiedAt(Instant now) {
        return unverified.filter(last -> now.isBefore(last.at().plus(REPORTED)));
    }

    /// Stops reporting that this lineage replaced another, or may have been rolled back.
    public void accept(StoredClusterState state) throws IOException {
        file(state)
                .write(
                        new CurrentLineage(
                                FORMAT,
                                lineage,
                                since,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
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
