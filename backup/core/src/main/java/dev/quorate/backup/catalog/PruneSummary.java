package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.Versioned;

import java.time.Instant;
import java.util.List;
import java.util.Set;

/// Records one prune, and the backups whose evidence it deletes. It is stored as
/// `prunes/<time>-<hash>.json`, and is never deleted.
///
/// @param store the address of the store that was pruned, because summaries are copied
/// @param completeFrom the start of the period whose backups are all listed, deleted or not
/// @param completeUntil the end of that period; not after its start if there is none
/// @param backups one [Entry] per line, because an array could exceed the limits of a document
@Versioned(format = 1)
public record PruneSummary(
        String cluster,
        String store,
        Instant at,
        int removedBackups,
        int removedSegments,
        Instant completeFrom,
        Instant completeUntil,
        String backups) {

    public PruneSummary {
        var _ = backups.lines().map(Entry::parse).toList();
    }

    public List<Entry> entries() {
        return backups.lines().map(Entry::parse).toList();
    }

    /// The facts about a backup that outlive it.
    public record Entry(
            BackupId id,
            LineageId lineage,
            VerificationLevel level,
            boolean encrypted,
            boolean suspect) {
        public static Entry of(Backup backup, Catalog catalog) {
            return new Entry(
                    backup.id(),
                    backup.lineage(),
                    catalog.hasUnreadCorruption(backup)
                            ? VerificationLevel.CORRUPT
                            : backup.level(),
                    backup.manifest().encryption().isPresent(),
                    backup.suspect());
        }

        /// Ignores unknown words after the level, so that later versions can add some.
        private static Entry parse(String line) {
            List<String> words = List.of(line.split(" ", -1));
            if (words.size() < 3) {
                throw new IllegalArgumentException("a backup has no verification level");
            }
            Set<String> flags = Set.copyOf(words.subList(3, words.size()));
            return new Entry(
                    BackupId.parse(words.getFirst())
                            .orElseThrow(() -> new IllegalArgumentException("invalid backup ID")),
                    new LineageId(words.get(1)),
                    VerificationLevel.parse(words.get(2)),
                    flags.contains("encrypted"),
                    flags.contains("suspect"));
        }

        public String line() {
            String encryption = encrypted ? " encrypted" : "";
            String suspicion = suspect ? " suspect" : "";
            return id + " " + lineage.text() + " " + level.text() + encryption + suspicion;
        }
    }
}
