package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.StoredObject;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// The listed keys of one backup's verification records. Each name contains the level and time, so
/// only the records that determine the backup's level have to be read.
final class VerificationRecordNames {
    private static final List<VerificationLevel> DECISIVE_LEVELS =
            List.of(
                    VerificationLevel.CORRUPT,
                    VerificationLevel.STRUCTURE,
                    VerificationLevel.HASHKV,
                    VerificationLevel.RESTORED);

    /// Limits each list, because anyone who can write to the store can add names.
    private static final int CANDIDATES_MAX = 20;

    private final Map<String, NavigableSet<StoredObject>> byPrefix = new TreeMap<>();

    private Optional<StoredObject> acceptance = Optional.empty();

    void add(StoredObject record) {
        if (name(record).equals(RepositoryLayout.ACCEPTANCE)) {
            acceptance = Optional.of(record);
            return;
        }
        add("", record);
        DECISIVE_LEVELS.stream()
                .map(level -> level.text() + "-")
                .filter(name(record)::startsWith)
                .forEach(prefix -> add(prefix, record));
    }

    private void add(String prefix, StoredObject record) {
        var newestFirst =
                Comparator.comparing(VerificationRecordNames::time)
                        .reversed()
                        .thenComparing(StoredObject::key);
        var keys = byPrefix.computeIfAbsent(prefix, _ -> new TreeSet<>(newestFirst));
        keys.add(record);
        if (keys.size() > CANDIDATES_MAX) {
            keys.removeLast();
        }
    }

    /// Returns lists of keys, newest first: one of all records, and one for each level that a
    /// weaker verification does not override. The caller uses the first trusted record of each
    /// list, so a few planted records cannot hide a real one.
    List<List<StoredObject>> candidates() {
        return byPrefix.values().stream().map(List::copyOf).toList();
    }

    /// Returns the listed [Suspicion.Acceptance], which is in the same folder.
    Optional<StoredObject> acceptance() {
        return acceptance;
    }

    /// Returns the time in a name that reports corruption, and empty for any other name.
    static Optional<Instant> timeOfCorruption(StoredObject record) {
        if (!name(record).startsWith(VerificationLevel.CORRUPT.text() + "-")) {
            return Optional.empty();
        }
        return BackupId.parseStamp(time(record).replace(".json", ""));
    }

    private static String name(StoredObject record) {
        var key = record.key().text();
        return key.substring(key.lastIndexOf('/') + 1);
    }

    private static String time(StoredObject record) {
        var name = name(record);
        return name.substring(name.indexOf('-') + 1);
    }
}
