package dev.quorate.app.inventory;

import dev.quorate.app.inventory.BackupTimeline.Coverage;
import dev.quorate.app.inventory.BackupTimeline.Drill;
import dev.quorate.app.inventory.BackupTimeline.Gap;
import dev.quorate.app.inventory.BackupTimeline.Lineage;
import dev.quorate.app.inventory.BackupTimeline.Snapshot;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// The snapshots, restorable ranges and gaps that the last scan of a repository found, cached for
/// the timeline. Imported and untrusted backups are omitted, because they can claim any time.
public record StoreListing(
        int format, Instant at, List<Snapshot> snapshots, List<Coverage> coverage, List<Gap> gaps) {
    public static StoreListing of(
            Catalog catalog, LogCatalog log, VerifyingKey trusted, Instant at) {
        var snapshots =
                catalog.backups().stream()
                        .filter(backup ->
                                backup.signatureStatus().isSignedBy(trusted)
                                        && !backup.lineage().imported())
                        .map(StoreListing::snapshot)
                        .toList();
        var window = RecoveryWindow.of(catalog, log, trusted);
        var coverage = window.ranges().stream().map(range -> coverage(range, snapshots)).toList();
        return new StoreListing(
                1,
                at,
                snapshots,
                coverage.stream().sorted(Comparator.comparing(Coverage::from)).toList(),
                window.missing().stream()
                        .map(missing -> gap(missing, coverage))
                        .sorted(Comparator.comparing(Gap::from))
                        .toList());
    }

    private static Snapshot snapshot(Backup backup) {
        var manifest = backup.manifest();
        return new Snapshot(
                backup.id().toString(),
                backup.lineage().text(),
                manifest.revision(),
                manifest.takenAt(),
                backup.level().text(),
                backup.suspect(),
                manifest.stored().bytes());
    }

    private static Coverage coverage(RecoveryWindow.Range range, List<Snapshot> snapshots) {
        var lineage = range.lineage().text();
        var times =
                snapshots.stream()
                        .filter(snapshot ->
                                snapshot.lineage().equals(lineage)
                                        && range.bases().contains(snapshot.revision()))
                        .map(Snapshot::takenAt)
                        .toList();
        return new Coverage(
                lineage,
                times.getFirst(),
                later(times.getLast(), range.until()),
                range.first(),
                range.last());
    }

    /// @param coverage sorted by lineage and revision
    private static Gap gap(RecoveryWindow.MissingRange missing, List<Coverage> coverage) {
        var own =
                coverage.stream()
                        .filter(range -> range.lineage().equals(missing.lineage().text()))
                        .toList();
        int before =
                (int) own.stream().filter(range -> range.lastRevision() < missing.first()).count()
                        - 1;
        var from = own.get(before).to();
        return new Gap(
                missing.lineage().text(),
                from,
                later(from, own.get(before + 1).from()),
                missing.first(),
                missing.last(),
                missing.reasons(),
                missing.intended());
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    public BackupTimeline timeline(BackupStatus recovery, List<Drill> drills) {
        var current = coverage.stream().map(range -> extend(range, recovery)).toList();
        var lineages = new LinkedHashMap<String, Lineage>();
        current.forEach(range ->
                lineages.merge(
                        range.lineage(),
                        new Lineage(range.lineage(), range.from(), range.to()),
                        (first, next) ->
                                new Lineage(
                                        first.id(), first.from(), later(first.to(), next.to()))));
        return new BackupTimeline(
                Optional.of(at), snapshots, current, gaps, List.copyOf(lineages.values()), drills);
    }

    /// Adds what was archived since the scan to the range that the archiver continues.
    private static Coverage extend(Coverage range, BackupStatus recovery) {
        var archiver =
                recovery.archiver()
                        .filter(heartbeat -> heartbeat.lineage().equals(range.lineage()));
        var continued =
                recovery.window().filter(window -> window.firstRevision() == range.firstRevision());
        return archiver.isEmpty() || continued.isEmpty()
                ? range
                : new Coverage(
                        range.lineage(),
                        range.from(),
                        later(range.to(), recovery.windowEnd().orElseThrow()),
                        range.firstRevision(),
                        Math.max(range.lastRevision(), archiver.get().archivedRevision()));
    }

    public void write(StoredClusterState state) throws IOException {
        file(state).createDirectory().writeWithoutSync(this);
    }

    public static RecordFile<StoreListing> file(StoredClusterState state) {
        return new RecordFile<>(
                state.directory().resolve("activity/store.json"), StoreListing.class);
    }
}
