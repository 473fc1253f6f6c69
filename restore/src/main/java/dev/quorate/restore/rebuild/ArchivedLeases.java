package dev.quorate.restore.rebuild;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.snapshot.rebuild.LeaseTtls;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;

/// What the archive says of leases. Those live that did at a moment, or were found soon after it;
/// one whose end went unnoticed runs out in the restored cluster as it did before.
///
/// @param seconds for which they were granted, by id
/// @param alive at that moment, as far as they were found since the snapshot
public record ArchivedLeases(Map<Long, Long> seconds, Set<Long> alive) implements LeaseTtls {
    static final ArchivedLeases NONE = new ArchivedLeases(Map.of(), Set.of());

    /// One that no key hangs on is in the next list.
    private static final Duration FOUND_WITHIN = ArchiveSettings.DEFAULT.listEvery();

    public ArchivedLeases {
        seconds = Map.copyOf(seconds);
        alive = Set.copyOf(alive);
    }

    /// @param said in any order: two archivers may have asked at once
    /// @param based when the snapshot was taken, which knows better what was before
    /// @param moment that is restored; a segment also tells what became of leases after it
    static ArchivedLeases of(List<LeaseGrant> said, Instant based, Instant moment) {
        var seconds = new HashMap<Long, Long>();
        var found = new HashMap<Long, Instant>();
        for (var grant : said.stream().sorted(Comparator.comparing(LeaseGrant::askedAt)).toList()) {
            if (grant.askedAt().isAfter(moment) && found.containsKey(grant.lease())) {
                continue;
            }
            if (grant.seconds().isPresent()) {
                seconds.put(grant.lease(), grant.seconds().getAsLong());
                found.put(grant.lease(), grant.askedAt());
            } else {
                found.remove(grant.lease());
            }
        }
        found.values().removeIf(at -> at.isBefore(based) || at.isAfter(moment.plus(FOUND_WITHIN)));
        return new ArchivedLeases(seconds, found.keySet());
    }

    @Override
    public OptionalLong grantedSeconds(long lease) {
        var granted = seconds.get(lease);
        return granted == null ? OptionalLong.empty() : OptionalLong.of(granted);
    }

    @Override
    public LongStream living() {
        return alive.stream().mapToLong(Long::longValue);
    }
}
