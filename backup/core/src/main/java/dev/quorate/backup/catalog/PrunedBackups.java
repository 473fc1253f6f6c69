package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The backups of a lineage that retention has deleted from one store, so that they are not copied
/// there again. The record does not grow with the age of the repository.
///
/// @param takenAt the time of the newest deleted backup
/// @param revision the highest revision of a deleted backup
/// @param kept the backups within both limits that retention has not deleted
public record PrunedBackups(Instant takenAt, long revision, Set<BackupId> kept) {
    private static final PrunedBackups NONE = new PrunedBackups(Instant.EPOCH, 0, Set.of());

    /// @param kept backup IDs, separated by spaces
    @Versioned(format = 1)
    record Stored(LineageId lineage, Instant takenAt, long revision, String kept) {}

    public boolean contains(BackupId id) {
        return covers(id) && !kept.contains(id);
    }

    private boolean covers(BackupId id) {
        return id.revision() <= revision && !id.takenAt().isAfter(takenAt);
    }

    /// Reads the record of a lineage. An invalid, untrusted or unreadable record counts as missing;
    /// at worst, old backups are copied again.
    public static PrunedBackups read(
            BackupStore store, RepositoryLayout layout, LineageId lineage, VerifyingKey trusted)
            throws IOException {
        try {
            var stored =
                    SignedJson.readTrusted(store, layout.pruned(lineage), trusted).as(Stored.class);
            return stored.lineage.equals(lineage)
                    ? new PrunedBackups(
                            stored.takenAt,
                            stored.revision,
                            Stream.of(stored.kept.split(" ", -1))
                                    .flatMap(id -> BackupId.parse(id).stream())
                                    .collect(Collectors.toSet()))
                    : NONE;
        } catch (NoSuchFileException | DocumentException | UnreadableException none) {
            return NONE;
        }
    }

    /// Adds backups that are about to be deleted to the records of their lineages.
    ///
    /// @param all the cluster's backups in the store
    public static void record(
            BackupStore store,
            RepositoryLayout layout,
            List<Manifest> expired,
            Collection<Backup> all,
            SigningKey key)
            throws IOException, InterruptedException {
        for (var lineage : expired.stream().map(Manifest::lineage).distinct().toList()) {
            var gone =
                    expired.stream()
                            .filter(manifest -> manifest.lineage().equals(lineage))
                            .map(Manifest::id)
                            .collect(Collectors.toSet());
            var pruned = read(store, layout, lineage, key.verifyingKey());
            for (var id : gone) {
                pruned =
                        new PrunedBackups(
                                pruned.takenAt.isAfter(id.takenAt())
                                        ? pruned.takenAt
                                        : id.takenAt(),
                                Math.max(pruned.revision, id.revision()),
                                pruned.kept);
            }
            var stored = all.stream().filter(at -> at.lineage().equals(lineage)).map(Backup::id);
            var kept =
                    Stream.concat(pruned.kept.stream(), stored)
                            .filter(pruned::covers)
                            .filter(id -> !gone.contains(id))
                            .map(BackupId::toString)
                            .distinct()
                            .sorted()
                            .collect(Collectors.joining(" "));
            var fields = new Stored(lineage, pruned.takenAt, pruned.revision, kept);
            store.put(
                    layout.pruned(lineage),
                    ObjectSource.of(SignedJson.write(fields, key)),
                    PutCondition.ALWAYS);
        }
    }
}
