package dev.quorate.backup.catalog;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Writes each [PruneSummary], and decides for which period a store's list of backups is complete.
/// Only within such a period does a missing backup show that none was taken.
public record PruneSummaries(BackupStore store, RepositoryLayout layout) {
    /// A prune that is about to delete objects.
    ///
    /// @param store the address of the store
    public record Prune(String store, Instant at, List<Manifest> expired, int segments) {}

    /// Returns the backups that the cluster has taken and the catalog's key trusts, oldest first.
    public static List<Backup> taken(Catalog catalog) {
        return catalog.backups().stream()
                .filter(backup -> backup.trusted() && !backup.lineage().imported())
                .toList();
    }

    /// Records a prune. Call this before the prune writes its other records, which move
    /// [#completeFrom].
    public void record(Prune prune, Catalog catalog, List<Gap> gaps, SigningKey key)
            throws IOException, InterruptedException {
        Set<Manifest> expired = Set.copyOf(prune.expired());
        List<Backup> taken = taken(catalog);
        Instant until =
                taken.stream()
                        .filter(backup -> expired.contains(backup.manifest()))
                        .map(backup -> backup.id().takenAt())
                        .max(Comparator.naturalOrder())
                        .orElse(Instant.EPOCH);
        Instant from = completeFrom(catalog, gaps, key.verifyingKey()).orElse(until);
        String lines =
                taken.stream()
                        .filter(backup ->
                                expired.contains(backup.manifest())
                                        || isWithin(backup.id().takenAt(), from, until))
                        .map(backup -> PruneSummary.Entry.of(backup, catalog).line())
                        .collect(Collectors.joining("\n"));
        var summary =
                new PruneSummary(
                        layout.cluster(),
                        prune.store(),
                        prune.at(),
                        expired.size(),
                        prune.segments(),
                        from,
                        until,
                        lines);
        byte[] document = SignedJson.write(summary, key);
        if (document.length >= SmallObject.READ_BYTES) {
            throw new DocumentException("too many backups for one summary");
        }
        store.put(layout.summary(summary), ObjectSource.of(document), PutCondition.IF_ABSENT);
    }

    private static boolean isWithin(Instant time, Instant from, Instant until) {
        return !time.isBefore(from) && !time.isAfter(until);
    }

    /// Returns the time since which retention has deleted no backup from this store. Returns empty
    /// if the catalog has no backup, or may lack some.
    public Optional<Instant> completeFrom(Catalog catalog, List<Gap> gaps, VerifyingKey trusted)
            throws IOException {
        List<Backup> taken = taken(catalog);
        if (taken.isEmpty()
                || catalog.unread().any()
                || !catalog.unreadable().isEmpty()
                || !catalog.backups().stream().allMatch(Backup::trusted)) {
            return Optional.empty();
        }
        var limits = new ArrayList<Instant>();
        for (LineageId lineage : taken.stream().map(Backup::lineage).distinct().toList()) {
            Instant newestDeleted = PrunedBackups.read(store, layout, lineage, trusted).takenAt();
            if (newestDeleted.isAfter(Instant.EPOCH)) {
                limits.add(newestDeleted);
            } else if (store.find(layout.pruned(lineage)).isPresent()) {
                return Optional.empty();
            }
        }
        if (limits.isEmpty()) {
            // A copy lacks its source's record of deleted backups, so any trace of a prune counts.
            limits.add(taken.getFirst().id().takenAt());
            gaps.stream().filter(Gap::intended).map(Gap::recordedAt).forEach(limits::add);
            uploads(layout.summaries()).stream()
                    .max(Comparator.naturalOrder())
                    .ifPresent(limits::add);
        }
        // A copy never had the backups that its source had deleted before the copy began.
        uploads(layout.lineages()).stream().min(Comparator.naturalOrder()).ifPresent(limits::add);
        return Optional.of(Collections.max(limits));
    }

    private List<Instant> uploads(String folder) throws IOException {
        try (var objects = layout.list(store, folder)) {
            return objects.map(StoredObject::modified).toList();
        }
    }
}
