package dev.quorate.backup.status;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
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
import java.util.stream.Stream;

/// The last listing of a cluster's repository, cached in the state for callers that must not wait
/// for the store. The store remains the source of truth.
///
/// @param at when the repository was read
/// @param newest the newest snapshot that may be selected automatically
/// @param window what can be restored
/// @param snapshots oldest first
/// @param levels the most recent verification at each level, lowest level first
/// @param storedBytes the total size of snapshots and segments
/// @param restoreMillis the estimated time to restore the newest revision, based on earlier
///   restores; empty if none was comparable
/// @param baseMissing whether the newest archived changes have no base snapshot that may be
///   selected automatically
/// @param store the store's ID
/// @param lineages all that the store has, also those of other branches; absent in states of 0.1.0
public record RepositorySummary(
        int format,
        Instant at,
        Optional<Newest> newest,
        RecoveryWindow window,
        List<Snapshot> snapshots,
        List<LevelSummary> levels,
        long storedBytes,
        Optional<Long> restoreMillis,
        boolean baseMissing,
        String store,
        Optional<List<LineageId>> lineages) {
    private static final int FORMAT = 1;

    public RepositorySummary {
        snapshots = List.copyOf(snapshots);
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

    /// A snapshot in the store.
    ///
    /// @param level `corrupt`, `checksum`, `structure`, `hashkv` or `restored`
    /// @param suspect whether a restore skips it by default, because it shows signs of data loss
    public record Snapshot(
            String id,
            LineageId lineage,
            long revision,
            Instant takenAt,
            String level,
            boolean suspect,
            long storedBytes) {}

    /// @param window the window of the history that `catalog` and `log` belong to
    /// @param restore the estimated time to restore the newest revision, if known
    /// @param store the store's ID
    public static RepositorySummary of(
            RecoveryWindow window,
            Catalog catalog,
            LogCatalog log,
            Optional<Duration> restore,
            Instant now,
            String store,
            Lineages lineages) {
        var newest =
                catalog.backups().stream()
                        .filter(Backup::selectable)
                        .max(newestAt(now, backup -> backup.manifest().takenAt()));
        return new RepositorySummary(
                FORMAT,
                now,
                newest.map(RepositorySummary::newest),
                window,
                snapshots(catalog),
                levels(catalog),
                storedBytes(catalog, log),
                restore.map(Duration::toMillis),
                baseMissing(log, RecoveryWindow.ofSelectable(catalog, log)),
                store,
                Optional.of(lineages.manifests().stream().map(LineageManifest::lineage).toList()));
    }

    /// Returns whether `--latest` ignores a lineage, such as that of an emptied member. A lineage
    /// that began after the listing is not known to be ignored.
    public boolean ignores(LineageId lineage) {
        boolean listed = lineages.orElse(List.of()).contains(lineage);
        return listed
                && window.latest().filter(latest -> !latest.lineage().equals(lineage)).isPresent();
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

    /// Returns the size of the backups and the archive. Untrusted backups are left out, because
    /// they can state any size.
    private static long storedBytes(Catalog catalog, LogCatalog log) {
        return catalog.backups().stream()
                        .filter(Backup::trusted)
                        .mapToLong(backup -> backup.manifest().stored().bytes())
                        .sum()
                + log.segments().stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }

    private static List<LevelSummary> levels(Catalog catalog) {
        var levels = new ArrayList<LevelSummary>();
        for (var level : VerificationLevel.values()) {
            var backups =
                    catalog.backups().stream()
                            .filter(backup ->
                                    level.verified()
                                            && backup.selectable()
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

    /// Lists the snapshots, without imported and untrusted backups, which can state any time.
    private static List<Snapshot> snapshots(Catalog catalog) {
        return catalog.backups().stream()
                .filter(Backup::trusted)
                .filter(backup -> !backup.lineage().imported())
                .map(RepositorySummary::snapshot)
                .toList();
    }

    private static Snapshot snapshot(Backup backup) {
        var manifest = backup.manifest();
        return new Snapshot(
                backup.id().toString(),
                backup.lineage(),
                manifest.revision(),
                manifest.takenAt(),
                backup.level().text(),
                backup.suspect(),
                manifest.stored().bytes());
    }

    /// Returns the last drill of any machine: this manager's own, or a later one that the last scan
    /// found.
    public static Optional<LatestDrill> lastDrill(StoredClusterState state) throws IOException {
        Optional<LatestDrill> stored = read(state).flatMap(RepositorySummary::storedDrill);
        return Stream.concat(LatestDrill.read(state).stream(), stored.stream())
                .reduce(LatestDrill::merge);
    }

    /// Returns the last drill in the store, unless it is dated after the listing. A drill from a
    /// clock that ran ahead would hide the results of later drills.
    private Optional<LatestDrill> storedDrill() {
        return window.lastDrill().filter(drill -> !drill.at().isAfter(at));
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
