package dev.quorate.restore.rebuild;

import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.RestoreChain;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Searches the archive for the TTLs that a restore's own segments lack. The archiver queries a
/// lease after its first change, so the answers for a burst of leases are in later segments.
///
/// The search downloads only segments that have lease records. It ends when every TTL is found, or
/// when an archiver has run for [#PATIENCE] without recording one. The other leases had ended.
final class RemainingLeaseTtls {
    /// After a failed query or a restart, the archiver finds a live lease by its next listing.
    private static final Duration PATIENCE = ArchiveSettings.DEFAULT.listEvery().multipliedBy(2);

    private final RestoreChain chain;
    private final ScratchDirectory scratch;
    private final Set<Long> missing;
    private final Map<Long, Long> found = new HashMap<>();
    private RestoreRepository source;
    private int unreadable;

    /// The first of the segments that have had none of the TTLs since the last success.
    private @Nullable Entry firstFruitless;

    RemainingLeaseTtls(
            RestoreRepository source,
            RestoreChain chain,
            Set<Long> leases,
            ScratchDirectory scratch) {
        this.source = source;
        this.chain = chain;
        this.missing = new HashSet<>(leases);
        this.scratch = scratch;
    }

    /// Returns the TTLs that were found, in seconds by lease ID. An unreadable segment is only a
    /// warning, because the restored keys do not depend on it.
    ///
    /// @param after the revision after which the search begins
    Map<Long, Long> search(long after, TransferListener listener) throws IOException {
        long position = after;
        Deque<Entry> ahead = segments();
        while (!missing.isEmpty() && !ahead.isEmpty()) {
            Entry next = ahead.remove();
            if (next.last() <= position) {
                continue;
            }
            try {
                if (addTtls(leaseRecords(next))) {
                    firstFruitless = null;
                } else if (exhaustsPatience(next)) {
                    break;
                }
                position = next.last();
            } catch (NoSuchFileException merged) {
                source = source.without(List.of(new Unusable(next.key(), "is missing", false)));
                ahead = segments();
            }
        }
        if (!missing.isEmpty() && unreadable > 0) {
            listener.warning(
                    "cannot read %s that may have the TTL of %s"
                            .formatted(
                                    Text.count(unreadable, "archive segment"),
                                    Text.count(missing.size(), "lease")));
        }
        return found;
    }

    private Deque<Entry> segments() {
        return new ArrayDeque<>(source.catalog().segments(chain.lineage()));
    }

    private List<LeaseGrant> leaseRecords(Entry entry) throws IOException {
        if (entry.segment().leases() == 0) {
            return List.of();
        }
        if (!source.log().decryptable(entry)) {
            unreadable++;
            return List.of();
        }
        try {
            return source.log().leases(entry, scratch);
        } catch (SegmentException | UnreadableException _) {
            unreadable++;
            return List.of();
        }
    }

    /// Returns whether the records had a missing TTL.
    private boolean addTtls(List<LeaseGrant> grants) {
        int before = missing.size();
        for (LeaseGrant grant : grants) {
            if (grant.seconds().isPresent() && missing.remove(grant.lease())) {
                found.put(grant.lease(), grant.seconds().getAsLong());
            }
        }
        return missing.size() < before;
    }

    /// Counts only the time after the target, and starts again with each archiver, because an
    /// outage says nothing about the leases.
    private boolean exhaustsPatience(Entry fruitless) {
        if (fruitless.last() <= chain.revision()) {
            return false;
        }
        var writer = fruitless.segment().keyspace().writer();
        if (firstFruitless == null
                || !firstFruitless.segment().keyspace().writer().equals(writer)) {
            firstFruitless = fruitless;
        }
        var waited =
                Duration.between(
                        firstFruitless.segment().notAfter(), fruitless.segment().notAfter());
        return waited.abs().compareTo(PATIENCE) > 0;
    }
}
