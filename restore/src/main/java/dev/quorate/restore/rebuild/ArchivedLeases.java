package dev.quorate.restore.rebuild;

import dev.quorate.backup.archive.LeaseGrant;
import dev.quorate.backup.snapshot.LeaseTtls;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;

/// What the archive says of leases. Those live that did at a moment, or were found after it; one
/// whose end went unnoticed runs out in the restored cluster as it did before.
///
/// @param seconds for which they were granted, by id
/// @param alive at that moment, or soon after
public record ArchivedLeases(Map<Long, Long> seconds, Set<Long> alive) implements LeaseTtls {
    static final ArchivedLeases NONE = new ArchivedLeases(Map.of(), Set.of());

    public ArchivedLeases {
        seconds = Map.copyOf(seconds);
        alive = Set.copyOf(alive);
    }

    /// @param said in any order: two archivers may have asked at once
    /// @param moment that is restored; a segment also tells what became of leases after it
    static ArchivedLeases of(List<LeaseGrant> said, Instant moment) {
        var seconds = new HashMap<Long, Long>();
        var alive = new HashSet<Long>();
        said.stream()
                .sorted(Comparator.comparing(LeaseGrant::askedAt))
                .forEach(grant -> {
                    if (grant.askedAt().isAfter(moment) && alive.contains(grant.lease())) {
                        return;
                    }
                    if (grant.seconds().isPresent()) {
                        seconds.put(grant.lease(), grant.seconds().getAsLong());
                        alive.add(grant.lease());
                    } else {
                        alive.remove(grant.lease());
                    }
                });
        return new ArchivedLeases(seconds, alive);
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
