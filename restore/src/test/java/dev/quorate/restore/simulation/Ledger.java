package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// What a store truly holds of one cluster, read anew object by object whenever one has changed.
final class Ledger {
    private final Bucket bucket;
    private final String cluster;
    private final VerifyingKey key;
    private final Map<String, Backup> backups = new TreeMap<>();
    private final Map<String, LogCatalog.Entry> segments = new TreeMap<>();
    private final Map<String, Gap> gaps = new TreeMap<>();

    Ledger(Bucket bucket, String cluster, VerifyingKey key) {
        this.bucket = bucket;
        this.cluster = cluster;
        this.key = key;
    }

    /// An object was put, changed or deleted.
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
            throw new IllegalStateException("nothing is in the way", never);
        }
    }

    /// @param folder lineage and id
    private void readBackup(String folder) throws IOException {
        var shown =
                new Shown(
                        bucket,
                        text ->
                                text.startsWith(cluster + "/snapshots/" + folder)
                                        || text.startsWith(cluster + "/verifications/" + folder));
        var found = BackupRepository.open(shown, cluster).catalogue().backups();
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
        return ChangeLog.open(new Shown(bucket, object::equals), cluster, key).catalogue();
    }

    /// The backup to which an object belongs.
    Optional<Backup> backup(ObjectKey object) {
        var parts = object.text().split("/", -1);
        return parts.length == 5 && parts[1].equals("snapshots")
                ? Optional.ofNullable(backups.get(parts[2] + "/" + parts[3] + "/"))
                : Optional.empty();
    }

    /// Where the data of a backup lies.
    ObjectKey data(Backup backup) {
        return new ObjectKey(
                BackupRepository.open(all(), cluster).location(backup.manifest()) + "data.zst");
    }

    private Shown all() {
        return new Shown(bucket, _ -> true);
    }

    /// Those that a restore would take unasked and that are there.
    List<Backup> verified() {
        return backups.values().stream()
                .filter(backup -> backup.choosable(key) && bucket.find(data(backup)).isPresent())
                .toList();
    }

    Optional<Backup> newest(LineageId lineage) {
        return verified().stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .max(
                        Comparator.comparingLong((Backup backup) -> backup.manifest().revision())
                                .thenComparing(Backup::id));
    }

    /// What can be brought back.
    RecoveryWindow window() {
        return RecoveryWindow.of(
                new Catalog(cluster, verified(), List.of(), List.of()),
                new LogCatalog(
                        cluster,
                        List.copyOf(segments.values()),
                        List.copyOf(gaps.values()),
                        List.of()),
                key);
    }

    Optional<LogCatalog.Entry> segment(ObjectKey object) {
        return Optional.ofNullable(segments.get(object.text()));
    }

    /// Whether there was an archive already: between snapshots from before, nothing is missing.
    boolean archivedBefore(Hole hole) {
        return segments.values().stream()
                .anyMatch(entry ->
                        entry.lineage().equals(hole.lineage()) && entry.first() <= hole.last());
    }

    /// The last revision of a lineage that is archived or in a snapshot; 0 for none.
    long last(LineageId lineage) {
        return window().ranges().stream()
                .filter(range -> range.lineage().equals(lineage))
                .mapToLong(RecoveryWindow.Range::last)
                .max()
                .orElse(0);
    }
}
