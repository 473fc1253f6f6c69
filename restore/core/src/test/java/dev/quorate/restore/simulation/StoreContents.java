package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tracks what the store actually contains for one cluster, rereading each object when it changes.
final class StoreContents {
    private final Bucket bucket;
    private final String cluster;
    private final VerifyingKey key;
    private final Map<String, Backup> backups = new TreeMap<>();
    private final Map<String, LogCatalog.Entry> segments = new TreeMap<>();
    private final Map<String, Gap> gaps = new TreeMap<>();

    StoreContents(Bucket bucket, String cluster, VerifyingKey key) {
        this.bucket = bucket;
        this.cluster = cluster;
        this.key = key;
    }

    /// Rereads an object that was written, changed or deleted.
    void changed(ObjectKey object) {
        var parts = object.text().split("/", -1);
        if (!parts[0].equals(cluster) || parts.length < 4) {
            return;
        }
        try {
            switch (parts[1]) {
                case "snapshots", "verifications" -> readBackup(parts[2] + "/" + parts[3] + "/");
                case "log" -> readSegment(object.text());
                case "gaps" -> readGap(object.text());
                default -> {}
            }
        } catch (IOException never) {
            throw new IllegalStateException("unexpected error from the in-memory store", never);
        }
    }

    /// @param folder the lineage and backup ID
    private void readBackup(String folder) throws IOException {
        var shown =
                new BucketView(
                        bucket,
                        text ->
                                text.startsWith(cluster + "/snapshots/" + folder)
                                        || text.startsWith(cluster + "/verifications/" + folder));
        var found = BackupRepository.open(shown, cluster).catalog().markedFor(key).backups();
        backups.remove(folder);
        if (!found.isEmpty()) {
            backups.put(folder, found.getFirst());
        }
    }

    private void readSegment(String object) throws IOException {
        segments.remove(object);
        log(object).segments().forEach(entry -> segments.put(object, entry));
    }

    private void readGap(String object) throws IOException {
        gaps.remove(object);
        log(object).gaps().forEach(gap -> gaps.put(object, gap));
    }

    private LogCatalog log(String object) throws IOException {
        return ChangeLog.open(new BucketView(bucket, object::equals), cluster, key).catalog();
    }

    /// Returns the backup that an object belongs to.
    Optional<Backup> backup(ObjectKey object) {
        var parts = object.text().split("/", -1);
        return parts.length == 5 && parts[1].equals("snapshots")
                ? Optional.ofNullable(backups.get(parts[2] + "/" + parts[3] + "/"))
                : Optional.empty();
    }

    /// Returns the key of a backup's data object.
    ObjectKey data(Backup backup) {
        return new ObjectKey(
                BackupRepository.open(all(), cluster).location(backup.manifest()) + "data.zst");
    }

    private BucketView all() {
        return new BucketView(bucket, _ -> true);
    }

    /// Returns the backups that have their data and that a restore would select by default.
    List<Backup> verified() {
        return backups.values().stream()
                .filter(backup -> backup.selectable() && bucket.find(data(backup)).isPresent())
                .toList();
    }

    Optional<Backup> newest(LineageId lineage) {
        return verified().stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .max(
                        Comparator.comparingLong((Backup backup) -> backup.manifest().revision())
                                .thenComparing(Backup::id));
    }

    RecoveryWindow window() {
        return RecoveryWindow.of(
                new Catalog(
                                cluster,
                                Optional.empty(),
                                verified(),
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(key),
                new LogCatalog(
                        cluster,
                        List.copyOf(segments.values()),
                        List.copyOf(gaps.values()),
                        List.of(),
                        List.of(),
                        false,
                        UnreadObjects.NONE));
    }

    Optional<LogCatalog.Entry> segment(ObjectKey object) {
        return Optional.ofNullable(segments.get(object.text()));
    }

    /// Checks whether archiving began before the gap. Revisions between earlier snapshots do not
    /// count as missing.
    boolean archivedBefore(MissingRange hole) {
        return segments.values().stream()
                .anyMatch(entry ->
                        entry.lineage().equals(hole.lineage()) && entry.first() <= hole.last());
    }

    /// Returns the last revision of a lineage in the archive or a snapshot, or 0.
    long last(LineageId lineage) {
        return window().ranges().stream()
                .filter(range -> range.lineage().equals(lineage))
                .mapToLong(RecoveryWindow.Range::last)
                .max()
                .orElse(0);
    }
}
