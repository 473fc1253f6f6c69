package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.EncryptionHeader;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Queues the segments that a previous run left in the spool, so that they are uploaded first.
final class LeftoverSegments {
    private final Spool spool;
    private final VerifyingKey trusted;
    private final Optional<EncryptionGate> encryption;
    private final List<LocalSegment> withheld = new ArrayList<>();
    private Optional<Segment> last = Optional.empty();
    private Optional<Ending> ending = Optional.empty();
    private boolean taken;

    LeftoverSegments(Spool spool, VerifyingKey trusted, Optional<EncryptionGate> encryption) {
        this.spool = spool;
        this.encryption = encryption;
        this.trusted = trusted;
    }

    /// @param newest the newest stored segment of the lineage
    /// @param key the chain key of the lineage
    /// @return the last spooled segment that continues the archive, or empty if none does
    Optional<Segment> take(LineageId lineage, Optional<Segment> newest, ChainKey key)
            throws IOException {
        long inStore = newest.map(Segment::last).orElse(0L);
        if (!taken) {
            last = newest;
            var left = new ArrayList<LocalSegment>();
            for (LocalSegment local : spool.leftovers(trusted)) {
                if (isRefusedUnencrypted(local)) {
                    spool.withholdForGood(local);
                } else if (!spool.withholdIfExposed(local)) {
                    left.add(local);
                }
            }
            var changed = new ArrayList<LocalSegment>();
            while (!left.isEmpty() && ending.isEmpty()) {
                // Read the file before it is queued, because the uploader deletes it.
                ending = read(left.getLast());
                if (ending.isEmpty()) {
                    changed.add(left.removeLast());
                }
            }
            for (var local : left) {
                if (!local.lineage().equals(lineage) || local.last() <= inStore) {
                    // Another manager may have advanced the store without having these revisions.
                    spool.add(local);
                } else if (startsChain(local, key)) {
                    // The revisions before a new chain are a recorded gap and are not fetched
                    // again.
                    spool.releaseWithheld();
                    add(local);
                } else if (follows(local)) {
                    add(local);
                } else {
                    spool.withhold(local);
                    withheld.add(local);
                }
            }
            // Keep corrupt segments for their intact part until the changes are fetched again.
            changed.forEach(spool::withhold);
            taken = true;
        }
        return last.filter(
                segment -> segment.lineage().equals(lineage) && segment.last() > inStore);
    }

    /// Returns whether a segment was written without encryption, for a store that allowed that.
    private boolean isRefusedUnencrypted(LocalSegment local) throws IOException {
        return local.recipients().isEmpty()
                && encryption.isPresent()
                && !encryption.get().admitsUnencrypted();
    }

    /// Returns H(last - 1) of a queued segment, which is needed to check that a member still has
    /// the same history.
    Optional<ChainHash> beforeLast(Segment taken) {
        return ending.filter(known -> known.segment().equals(taken))
                .map(Ending::beforeLast)
                .or(() -> taken.encryption().map(EncryptionHeader::beforeLast));
    }

    private record Ending(Segment segment, ChainHash beforeLast) {}

    /// @return empty if the changes were corrupted on disk before the segment was finalized
    private Optional<Ending> read(LocalSegment local) throws IOException {
        try {
            var file =
                    SegmentFile.open(
                            local.file(), local.lineage(), local.name(), Spool.localTrust(trusted));
            return Optional.of(new Ending(local.segment(), file.beforeLast()));
        } catch (SegmentException damaged) {
            return Optional.empty();
        }
    }

    /// Returns the last revision of the withheld segments, or 0 if there are none.
    long lastWithheldRevision(LineageId lineage) {
        return withheld.stream()
                .filter(local -> local.lineage().equals(lineage))
                .mapToLong(LocalSegment::last)
                .max()
                .orElse(0);
    }

    /// Returns a gap for the revision before the first spooled segment, if only the previous store
    /// has it. The gap covers a single revision, so that it cannot hide other losses.
    ///
    /// @param lineage a lineage that has no segments in this store
    /// @param key the chain key of the lineage
    /// @param snapshots the revisions of the lineage's snapshots in this store
    Optional<Gap> elsewhere(LineageId lineage, ChainKey key, Set<Long> snapshots, Instant now)
            throws IOException {
        long stored = spool.storedElsewhere(lineage);
        return spool.leftovers(trusted).stream()
                .filter(local -> local.lineage().equals(lineage))
                .findFirst()
                .filter(local -> {
                    long before = local.first() - 1;
                    return startsChain(local, key) ? !snapshots.contains(before) : before <= stored;
                })
                .map(local -> local.first() - 1)
                .filter(before -> before > 0)
                .map(before -> Gap.ofPreviousStore(lineage, before, before, now));
    }

    private void add(LocalSegment next) {
        spool.add(next);
        last = Optional.of(next.segment());
    }

    private static boolean startsChain(LocalSegment next, ChainKey key) {
        return next.segment().startsChain(key).orElse(false);
    }

    private boolean follows(LocalSegment next) {
        return last.filter(before ->
                        before.after().equals(next.start().hash())
                                && before.last() == next.start().revision())
                .isPresent();
    }
}
