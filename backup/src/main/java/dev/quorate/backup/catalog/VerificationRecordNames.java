package dev.quorate.backup.catalog;

import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.ObjectKey;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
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

    private final Map<String, NavigableSet<ObjectKey>> byPrefix = new TreeMap<>();

    void add(ObjectKey key) {
        add("", key);
        DECISIVE_LEVELS.stream()
                .map(level -> level.text() + "-")
                .filter(name(key)::startsWith)
                .forEach(prefix -> add(prefix, key));
    }

    private void add(String prefix, ObjectKey key) {
        var newestFirst =
                Comparator.comparing(VerificationRecordNames::time)
                        .reversed()
                        .thenComparing(Comparator.naturalOrder());
        var keys = byPrefix.computeIfAbsent(prefix, _ -> new TreeSet<>(newestFirst));
        keys.add(key);
        if (keys.size() > CANDIDATES_MAX) {
            keys.removeLast();
        }
    }

    /// Returns lists of keys, newest first: one of all records, and one for each level that a
    /// weaker verification does not override. The caller uses the first trusted record of each
    /// list, so a few planted records cannot hide a real one.
    List<List<ObjectKey>> candidates() {
        return byPrefix.values().stream().map(List::copyOf).toList();
    }

    private static String name(ObjectKey key) {
        return key.text().substring(key.text().lastIndexOf('/') + 1);
    }

    private static String time(ObjectKey key) {
        var name = name(key);
        return name.substring(name.indexOf('-') + 1);
    }
}
