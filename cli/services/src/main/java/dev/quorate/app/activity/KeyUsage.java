package dev.quorate.app.activity;

import dev.quorate.Remedy;
import dev.quorate.app.backup.BackupContents;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The size and write rate of a cluster's keys by prefix. Prefixes and keys are printable, with
/// `\xNN` for other bytes. Values are never included.
///
/// @param snapshot the source of the sizes; empty until one has been analyzed
/// @param analyzing whether the newest snapshot is being analyzed in the background
/// @param writesAt when the write rates were last updated; empty if they are unknown
/// @param prefixes largest first, including old versions, then busiest first
/// @param notices what cannot be shown, and why
public record KeyUsage(
        Optional<Snapshot> snapshot,
        boolean analyzing,
        Optional<Instant> writesAt,
        List<Prefix> prefixes,
        List<Notice> notices) {
    /// The totals of an analyzed snapshot.
    ///
    /// @param largest the largest keys, largest first
    public record Snapshot(
            String id,
            Instant takenAt,
            long revision,
            Size total,
            List<BackupContents.LargeKey> largest) {}

    /// The space that keys take.
    ///
    /// @param bytes the size of the current keys and values
    /// @param historyBytes the size of old versions and tombstones, which compaction would free
    public record Size(long keys, long bytes, long historyBytes) {}

    /// Average writes per minute, over about the last hour.
    ///
    /// @param bytes the size of the keys and values that were put
    public record Rate(double puts, double deletes, double bytes) {}

    /// The keys under one prefix. Empty values are unknown.
    ///
    /// @param prefix empty for keys without a slash and for prefixes too small to list
    public record Prefix(String prefix, Optional<Size> size, Optional<Rate> perMinute) {}

    /// @param text complete sentences
    /// @param command makes the missing information available
    public record Notice(String text, Optional<Remedy> command) {}

    /// Joins sizes and rates. A prefix that one known source lacks is 0 in that source.
    static List<Prefix> join(Optional<Map<String, Size>> sizes, Optional<PrefixWrites> writes) {
        var names =
                Stream.concat(
                        sizes.stream().flatMap(known -> known.keySet().stream()),
                        writes.stream().flatMap(known -> known.prefixes().keySet().stream()));
        return names.distinct()
                .sorted()
                .map(name ->
                        new Prefix(
                                name,
                                sizes.map(known -> known.getOrDefault(name, new Size(0, 0, 0))),
                                writes.map(known -> rate(known, name))))
                .sorted(
                        Comparator.comparingLong((Prefix prefix) ->
                                        prefix.size()
                                                .map(size -> size.bytes() + size.historyBytes())
                                                .orElse(0L))
                                .thenComparingDouble(prefix ->
                                        prefix.perMinute()
                                                .map(rate -> rate.puts() + rate.deletes())
                                                .orElse(0.0))
                                .reversed())
                .toList();
    }

    private static Rate rate(PrefixWrites writes, String prefix) {
        var count =
                writes.prefixes()
                        .getOrDefault(prefix, new PrefixWrites.Count(0, 0, 0, 0))
                        .times(60 / writes.seconds());
        return new Rate(count.puts(), count.deletes(), count.bytes());
    }
}
