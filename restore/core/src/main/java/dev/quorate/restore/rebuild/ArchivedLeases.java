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

/// The leases recorded in the archive. A lease counts as alive if it was alive at the restored
/// point or was discovered shortly after. A lease whose end was not noticed expires normally in the
/// restored cluster.
///
/// @param seconds the granted TTLs by lease ID
/// @param alive the leases discovered since the snapshot that were alive at the restored point
public record ArchivedLeases(Map<Long, Long> seconds, Set<Long> alive) implements LeaseTtls {
    static final ArchivedLeases NONE = new ArchivedLeases(Map.of(), Set.of());

    /// A lease without keys is discovered by the next lease listing.
    private static final Duration FOUND_WITHIN = ArchiveSettings.DEFAULT.listEvery();

    public ArchivedLeases {
        seconds = Map.copyOf(seconds);
        alive = Set.copyOf(alive);
    }

    /// @param grants the observations in any order, because two archivers may have run at once
    /// @param snapshotTime the time of the snapshot, which is authoritative for earlier leases
    /// @param moment the restored time; a segment may also contain later observations
    static ArchivedLeases of(List<LeaseGrant> grants, Instant snapshotTime, Instant moment) {
        var seconds = new HashMap<Long, Long>();
        var found = new HashMap<Long, Instant>();
        for (var grant :
                grants.stream().sorted(Comparator.comparing(LeaseGrant::askedAt)).toList()) {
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
        found.values()
                .removeIf(at -> at.isBefore(snapshotTime) || at.isAfter(moment.plus(FOUND_WITHIN)));
        return new ArchivedLeases(seconds, found.keySet());
    }

    /// Returns a copy that also knows these TTLs.
    ArchivedLeases withTtls(Map<Long, Long> more) {
        var all = new HashMap<>(seconds);
        all.putAll(more);
        return new ArchivedLeases(all, alive);
    }

    @Override
    public OptionalLong grantedSeconds(long lease) {
        var granted = seconds.get(lease);
        return granted == null ? OptionalLong.empty() : OptionalLong.of(granted);
    }

    @Override
    public LongStream liveLeases() {
        return alive.stream().mapToLong(Long::longValue);
    }
}
