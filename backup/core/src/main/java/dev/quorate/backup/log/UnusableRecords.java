package dev.quorate.backup.log;

import dev.quorate.backup.catalog.DocumentScan;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Describes the archive's damaged and unread records, as far as their names do. Both kinds of
/// record only report problems, so ignoring one would make a wrong restore look right.
///
/// Nothing has signed these names. They can add a doubt, and never remove one.
///
/// @param userChanges the records that may be an [dev.quorate.backup.catalog.AuthChange]
/// @param mismatches the gap records, each of which may have reported a mismatch. As with a hold,
///   one with a valid signature of another key is left out, so that it blocks no restore.
public record UnusableRecords(List<UserChange> userChanges, List<Gap> mismatches) {
    public static final UnusableRecords NONE = new UnusableRecords(List.of(), List.of());

    /// Anyone who can write to the store can add such objects.
    private static final int RECORDS_MAX = 1000;

    private static final Pattern AUTH = Pattern.compile("[^/]+/auth/([^/]+)/([^/]+)\\.json");

    /// Revisions have 20 digits, of which 18 fit a `long`.
    private static final Pattern GAP =
            Pattern.compile("[^/]+/gaps/([^/]+)/00(\\d{18})-00(\\d{18})\\.json");

    /// @param revision the cluster's revision just after the change was seen
    /// @param seenAt a time by which the change had happened
    public record UserChange(ObjectKey key, LineageId lineage, long revision, Instant seenAt) {}

    /// Collects the records during a scan, and ignores all other objects.
    static final class Collector {
        private final List<UserChange> userChanges = new ArrayList<>();
        private final Map<ObjectKey, Gap> mismatches = new LinkedHashMap<>();

        void add(ObjectKey key) {
            if (userChanges.size() < RECORDS_MAX) {
                userChange(key).ifPresent(userChanges::add);
            }
            if (mismatches.size() < RECORDS_MAX) {
                mismatch(key).ifPresent(gap -> mismatches.put(key, gap));
            }
        }

        UnusableRecords result(DocumentScan scan) throws IOException {
            var damaged = new ArrayList<Gap>();
            for (var record : mismatches.entrySet()) {
                if (!scan.hasValidSignature(record.getKey())) {
                    damaged.add(record.getValue());
                }
            }
            return new UnusableRecords(List.copyOf(userChanges), List.copyOf(damaged));
        }
    }

    private static Optional<UserChange> userChange(ObjectKey key) {
        Matcher name = AUTH.matcher(key.text());
        if (!name.matches() || !LineageId.valid(name.group(1))) {
            return Optional.empty();
        }
        var lineage = new LineageId(name.group(1));
        // The name has the form of a backup's folder.
        return BackupId.ofFolder(name.group(2))
                .map(seen -> new UserChange(key, lineage, seen.revision(), seen.takenAt()));
    }

    private static Optional<Gap> mismatch(ObjectKey key) {
        Matcher name = GAP.matcher(key.text());
        if (!name.matches() || !LineageId.valid(name.group(1))) {
            return Optional.empty();
        }
        long first = Long.parseLong(name.group(2));
        long last = Long.parseLong(name.group(3));
        if (first < 1 || last < first) {
            return Optional.empty();
        }
        return Optional.of(Gap.ofUnusableRecord(key, new LineageId(name.group(1)), first, last));
    }
}
