package dev.quorate.backup.status;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// A summary of a cluster's repository, cached locally for callers that must not wait for the
/// store. The store remains the source of truth.
///
/// @param at when the repository was read
/// @param newest the newest snapshot that may be selected automatically
/// @param window the newest restorable range of revisions
/// @param levels the most recent verification at each level, lowest level first
/// @param storedBytes the total size of snapshots and segments
/// @param restoreMillis the estimated time to restore the newest revision, based on earlier
///   restores; empty if none was comparable
/// @param baseMissing whether the newest archived changes have no base snapshot that may be
///   selected automatically
/// @param store the identity of the store address
public record RepositorySummary(
        int format,
        Instant at,
        Optional<Newest> newest,
        Optional<Window> window,
        List<LevelSummary> levels,
        long storedBytes,
        Optional<Long> restoreMillis,
        boolean baseMissing,
        String store) {
    private static final int FORMAT = 1;

    public RepositorySummary {
        levels = List.copyOf(levels);
    }

    /// Summarizes the snapshots that are verified at a level or higher.
    ///
    /// @param takenAt when the newest of them was taken
    /// @param verifiedAt when any of them was last verified at this level or higher
    public record LevelSummary(String level, Instant takenAt, Instant verifiedAt) {}

    /// @param level the verification level
    /// @param verifiedAt when the snapshot was last verified at that level
    public record Newest(
            String id, long revision, Instant takenAt, String level, Instant verifiedAt) {}

    /// A range of revisions that cannot be restored, although older ones can.
    ///
    /// @param intended whether retention removed these revisions, regardless of other reasons
    public record MissingRange(
            long firstRevision, long lastRevision, List<String> reasons, boolean intended) {
        public MissingRange {
            reasons = List.copyOf(reasons);
        }
    }

    /// @param start when the oldest snapshot of the window was taken
    /// @param end when the last revision was received
    /// @param gaps the missing ranges in the same lineage
    public record Window(
            Instant start,
            Instant end,
            long firstRevision,
            long lastRevision,
            List<MissingRange> gaps) {
        public Window {
            gaps = List.copyOf(gaps);
        }

        /// Counts the missing revisions that retention did not remove.
        public long missingRevisions() {
            return gaps.stream()
                    .filter(gap -> !gap.intended())
                    .mapToLong(gap -> gap.lastRevision() - gap.firstRevision() + 1)
                    .sum();
        }
    }

    /// @param restore the estimated time to restore the newest revision, if known
    /// @param store the identity of the store address
    public static RepositorySummary of(
            Catalog catalog,
            LogCatalog log,
            VerifyingKey trusted,
            Optional<Duration> restore,
            Instant now,
            String store) {
        var restorable = RecoveryWindow.of(catalog, log, trusted);
        var newest =
                catalog.backups().stream()
                        .filter(backup -> backup.selectable(trusted))
                        .max(newestAt(now, backup -> backup.manifest().takenAt()));
        return new RepositorySummary(
                FORMAT,
                now,
                newest.map(RepositorySummary::newest),
                restorable.newest().stream()
                        .findFirst()
                        .flatMap(range -> window(range, restorable, catalog)),
                levels(catalog, trusted),
                storedBytes(catalog, log, trusted),
                restore.map(Duration::toMillis),
                baseMissing(log, RecoveryWindow.ofSelectable(catalog, log, trusted)),
                store);
    }

    /// Orders items by time, but ranks future times lowest, because they come from a clock that ran
    /// ahead.
    public static <T> Comparator<T> newestAt(Instant now, Function<T, Instant> time) {
        return Comparator.<T, Boolean>comparing(one -> !time.apply(one).isAfter(now))
                .thenComparing(time);
    }

    /// Returns whether this summary was read from the backup's store after the backup was uploaded.
    public boolean covers(LatestBackup backup) {
        return store.equals(backup.store()) && at.isAfter(backup.storedAt());
    }

    private static boolean baseMissing(LogCatalog log, RecoveryWindow restorable) {
        return log.newest()
                .filter(last -> restorable.find(last.lineage(), last.last()).isEmpty())
                .isPresent();
    }

    /// Excludes untrusted backups, which can claim any size.
    private static long storedBytes(Catalog catalog, LogCatalog log, VerifyingKey trusted) {
        return catalog.backups().stream()
                        .filter(backup -> backup.signatureStatus().isSignedBy(trusted))
                        .mapToLong(backup -> backup.manifest().stored().bytes())
                        .sum()
                + log.segments().stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }

    private static List<LevelSummary> levels(Catalog catalog, VerifyingKey trusted) {
        var levels = new ArrayList<LevelSummary>();
        for (var level : VerificationLevel.values()) {
            var backups =
                    catalog.backups().stream()
                            .filter(backup ->
                                    level.verified()
                                            && backup.selectable(trusted)
                                            && backup.level().atLeast(level))
                            .toList();
            if (!backups.isEmpty()) {
                levels.add(
                        new LevelSummary(
                                level.text(),
                                newest(backups, backup -> backup.manifest().takenAt()),
                                newest(backups, backup -> backup.verifiedAt(level))));
            }
        }
        return levels;
    }

    private static Instant newest(List<Backup> backups, Function<Backup, Instant> moment) {
        return backups.stream().map(moment).max(Comparator.naturalOrder()).orElseThrow();
    }

    private static Newest newest(Backup backup) {
        var manifest = backup.manifest();
        return new Newest(
                manifest.id().toString(),
                manifest.revision(),
                manifest.takenAt(),
                backup.level().text(),
                backup.verifiedAt(backup.level()));
    }

    private static Optional<Window> window(
            Range range, RecoveryWindow restorable, Catalog catalog) {
        long oldest = range.bases().getFirst();
        return catalog.backups().stream()
                .filter(backup ->
                        backup.lineage().equals(range.lineage())
                                && backup.manifest().revision() == oldest)
                .map(backup -> backup.manifest().takenAt())
                .min(Comparator.naturalOrder())
                .map(start ->
                        new Window(
                                start,
                                range.until(),
                                range.first(),
                                range.last(),
                                restorable.missing().stream()
                                        .filter(hole -> hole.lineage().equals(range.lineage()))
                                        .map(hole ->
                                                new MissingRange(
                                                        hole.first(),
                                                        hole.last(),
                                                        hole.reasons(),
                                                        hole.intended()))
                                        .toList()));
    }

    public void write(StoredClusterState state) throws IOException {

        file(state).write(this, StateStore.Durability.DEFERRED);
    }

    /// Returns empty if the repository was never read or the file is corrupt.
    public static Optional<RepositorySummary> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    private static StateRecord<RepositorySummary> file(StoredClusterState state) {
        return state.record("store.json", RepositorySummary.class);
    }
}
