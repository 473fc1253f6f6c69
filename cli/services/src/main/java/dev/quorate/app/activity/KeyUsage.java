package dev.quorate.app.activity;

import dev.quorate.Remedy;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.MemberStatus;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The size and write rate of a cluster's keys by prefix. Prefixes and keys are printable, with
/// `\xNN` for other bytes. Values are never included.
///
/// @param database the running database; empty if no member has reported its size
/// @param snapshot the source of all other sizes; empty until one has been analyzed
/// @param analyzing whether the newest snapshot is being analyzed in the background
/// @param writesAt when the write rates were last updated; empty if they are unknown
/// @param prefixes largest first, including old versions, then busiest first
/// @param notices what cannot be shown, and why
public record KeyUsage(
        Optional<Database> database,
        Optional<Snapshot> snapshot,
        boolean analyzing,
        Optional<Instant> writesAt,
        List<Prefix> prefixes,
        List<Notice> notices) {
    /// Smaller prefixes are counted together, as the empty prefix.
    static final int PREFIXES_MAX = 200;

    /// The largest database of the members, because etcd enforces the quota per member. `bytes` is
    /// the sum of `inUseBytes` and `freeBytes`.
    ///
    /// @param freeBytes the free pages, which defragmentation would release
    public record Database(
            String member,
            Instant probedAt,
            Optional<Long> revision,
            long bytes,
            long inUseBytes,
            long freeBytes,
            Optional<Long> quotaBytes) {
        public static Optional<Database> of(LiveStatus.Entry live) {
            if (live.status().isEmpty() || live.probedAt().isEmpty()) {
                return Optional.empty();
            }
            ClusterStatus status = live.status().get();
            for (MemberStatus member : status.members()) {
                if (member.responded() && member.dbSize().equals(status.databaseSize())) {
                    long bytes = member.dbSize().orElseThrow();
                    long inUse = member.dbSizeInUse().orElseThrow();
                    return Optional.of(
                            new Database(
                                    member.label(),
                                    live.probedAt().get(),
                                    status.revision(),
                                    bytes,
                                    inUse,
                                    bytes - inUse,
                                    status.quotaBytes()));
                }
            }
            return Optional.empty();
        }
    }

    /// The totals of an analyzed snapshot.
    ///
    /// @param bytes the uncompressed size, which is the sum of `total` and `overheadBytes`
    /// @param overheadBytes free and partly filled pages, and etcd's own records
    /// @param largest the largest keys, largest first
    public record Snapshot(
            String id,
            Instant takenAt,
            long revision,
            long bytes,
            Size total,
            long overheadBytes,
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
                                sizes.flatMap(known -> size(known, name)),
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

    private static Optional<Size> size(Map<String, Size> sizes, String prefix) {
        if (!sizes.containsKey(prefix) && sizes.size() >= PREFIXES_MAX) {
            // The prefix may be among those that were counted together.
            return Optional.empty();
        }
        return Optional.of(sizes.getOrDefault(prefix, new Size(0, 0, 0)));
    }

    private static Rate rate(PrefixWrites writes, String prefix) {
        var count =
                writes.prefixes()
                        .getOrDefault(prefix, new PrefixWrites.Count(0, 0, 0, 0))
                        .times(60 / writes.seconds());
        return new Rate(count.puts(), count.deletes(), count.bytes());
    }
}
