package dev.quorate.backup.catalog;

import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.ObjectKey;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The listed keys of one backup's verification records. Each name contains the level and time, so
/// only the records that determine the backup's level have to be read.
final class VerificationRecordNames {
    private static final List<VerificationLevel> DECISIVE_LEVELS =
            List.of(
                    VerificationLevel.CORRUPT,
                    VerificationLevel.STRUCTURE,
                    VerificationLevel.HASHKV,
                    VerificationLevel.RESTORED);

    private final List<ObjectKey> keys = new ArrayList<>();

    void add(ObjectKey key) {
        keys.add(key);
    }

    /// Returns lists of keys, newest first: one of all records, and one for each level that a
    /// weaker verification does not override. The caller uses the first trusted record of each
    /// list, so a planted record cannot hide a real one.
    List<List<ObjectKey>> candidates() {
        var candidates = new ArrayList<List<ObjectKey>>();
        candidates.add(newestFirst(""));
        DECISIVE_LEVELS.forEach(level -> candidates.add(newestFirst(level.text() + "-")));
        return candidates;
    }

    private List<ObjectKey> newestFirst(String prefix) {
        return keys.stream()
                .filter(key -> name(key).startsWith(prefix))
                .sorted(Comparator.comparing(VerificationRecordNames::time).reversed())
                .toList();
    }

    private static String name(ObjectKey key) {
        return key.text().substring(key.text().lastIndexOf('/') + 1);
    }

    private static String time(ObjectKey key) {
        var name = name(key);
        return name.substring(name.indexOf('-') + 1);
    }
}
