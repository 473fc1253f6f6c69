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
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Sealed segments that an earlier archiver has left in the spool: they go into the store first.
final class SpoolRecovery {
    private final Spool spool;
    private final VerifyingKey trusted;
    private final List<LocalSegment> aside = new ArrayList<>();
    private Optional<Segment> last = Optional.empty();
    private Optional<Ending> ending = Optional.empty();
    private boolean taken;

    SpoolRecovery(Spool spool, VerifyingKey trusted) {
        this.spool = spool;
        this.trusted = trusted;
    }

    /// @param newest of this lineage in the store
    /// @param key of its chain
    /// @return the last one that leads on from there without a hole; empty when none does
    Optional<Segment> take(LineageId lineage, Optional<Segment> newest, ChainKey key)
            throws IOException {
        long inStore = newest.map(Segment::last).orElse(0L);
        if (!taken) {
            last = newest;
            var left = new ArrayList<>(spool.leftovers(trusted));
            var changed = new ArrayList<LocalSegment>();
            while (!left.isEmpty() && ending.isEmpty()) {
                // Whoever publishes it deletes the file.
                ending = read(left.getLast());
                if (ending.isEmpty()) {
                    changed.add(left.removeLast());
                }
            }
            for (var sealed : left) {
                if (!sealed.lineage().equals(lineage) || sealed.last() <= inStore) {
                    // Another manager may have brought the store farther, and not have these.
                    spool.add(sealed);
                } else if (startsChain(sealed, key)) {
                    // What is missing before it has a name, and is not asked of the cluster again.
                    spool.addSetAside();
                    add(sealed);
                } else if (follows(sealed)) {
                    add(sealed);
                } else {
                    spool.setAside(sealed);
                    aside.add(sealed);
                }
            }
            // Kept for what is good in them, until the cluster has given their changes again.
            changed.forEach(spool::setAside);
            taken = true;
        }
        return last.filter(
                segment -> segment.lineage().equals(lineage) && segment.last() > inStore);
    }

    /// H of the revision before the last of one that was taken, by which a member shows that it
    /// still has the same history.
    Optional<ChainHash> beforeLast(Segment taken) {
        return ending.filter(known -> known.segment().equals(taken))
                .map(Ending::beforeLast)
                .or(() -> taken.seal().map(EncryptionHeader::beforeLast));
    }

    private record Ending(Segment segment, ChainHash beforeLast) {}

    /// @return empty when the disk had changed it before it was sealed
    private Optional<Ending> read(LocalSegment sealed) throws IOException {
        try {
            var file = SegmentFile.open(sealed.file(), sealed.lineage(), sealed.name(), trusted);
            return Optional.of(new Ending(sealed.segment(), file.beforeLast()));
        } catch (SegmentException damaged) {
            return Optional.empty();
        }
    }

    /// How far those lead that follow nothing in the store; 0 where there are none.
    long asideUpTo(LineageId lineage) {
        return aside.stream()
                .filter(sealed -> sealed.lineage().equals(lineage))
                .mapToLong(LocalSegment::last)
                .max()
                .orElse(0);
    }

    /// What the first of them follows, where only the store that was used before has it: nobody is
    /// to look for it in this one. It is no more than one revision, to explain nothing else that is
    /// missing.
    ///
    /// @param lineage of which this store has no segment
    /// @param key of its chain
    /// @param snapshots the revisions of those that this store has of it
    Optional<Gap> elsewhere(LineageId lineage, ChainKey key, Set<Long> snapshots, Instant now)
            throws IOException {
        long stored = spool.storedElsewhere(lineage);
        return spool.leftovers(trusted).stream()
                .filter(sealed -> sealed.lineage().equals(lineage))
                .findFirst()
                .filter(sealed -> {
                    long before = sealed.first() - 1;
                    return startsChain(sealed, key)
                            ? !snapshots.contains(before)
                            : before <= stored;
                })
                .map(sealed -> sealed.first() - 1)
                .filter(before -> before > 0)
                .map(before -> new Gap(lineage, before, before, Gap.ELSEWHERE, now));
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
