package dev.quorate.backup.log;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.log.segment.SegmentCursor;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.snapshot.mvcc.EncodedKeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/// Reads the archive across segments and returns each revision once, in order, even if segments
/// overlap. Each segment is downloaded and checked before any of its events are returned, and must
/// continue the hash chain read so far.
public final class LogCursor implements AutoCloseable {
    /// Hides the latency of a store, which exceeds the time to read a small segment.
    private static final int AHEAD_MAX = 8;

    private final SegmentFetcher fetcher;
    private final LogCatalog catalog;

    /// The segments that start after the current position, sorted by revision.
    private final Deque<Entry> ahead;

    /// The untried segments that start at or before the next revision.
    private final List<Entry> reached = new ArrayList<>();

    private final SegmentDownloads downloads;
    private final List<Unusable> unusable = new ArrayList<>();
    private final List<LeaseGrant> leases = new ArrayList<>();
    private final List<HashKvSample> samples = new ArrayList<>();
    private long position;
    private Optional<ChainHash> hash = Optional.empty();
    private OptionalLong chain = OptionalLong.empty();
    private @Nullable Entry entry;
    private @Nullable SegmentFile file;
    private @Nullable SegmentCursor segment;

    /// A second cursor in the same segment, for [#timesAhead].
    private @Nullable SegmentCursor lookahead;

    private long expectedUpTo;
    private boolean emitted;

    /// The keyspace digest that the next segment must have at the current position.
    private OptionalLong digest = OptionalLong.empty();

    private boolean metOtherHistory;

    /// @param entries the segments of one lineage, sorted by revision
    LogCursor(
            SegmentFetcher fetcher,
            LogCatalog catalog,
            List<Entry> entries,
            long after,
            ScratchDirectory scratch) {
        this.fetcher = fetcher;
        this.catalog = catalog;
        this.ahead = new ArrayDeque<>(entries);
        this.position = after;
        this.downloads = new SegmentDownloads(fetcher, scratch);
    }

    /// Skips the segments that do not continue the data with this keyspace digest. Call it before
    /// the first revision is read.
    public LogCursor continuing(OptionalLong baseDigest) {
        digest = baseDigest;
        return this;
    }

    /// Downloads the segments up to a revision before they are needed.
    public LogCursor fetchingAhead(long lastRevision) {
        expectedUpTo = lastRevision;
        return this;
    }

    /// Saves scratch space if no later step reads these revisions again. The first and the last
    /// segment stay reusable, because they also have adjacent revisions.
    public LogCursor asLastReader() {
        downloads.reuseOnlyEnds();
        return this;
    }

    /// Returns whether a segment was skipped because it continues different data.
    public boolean metOtherHistory() {
        return metOtherHistory;
    }

    /// Returns the keyspace digest after the revision, if it was recorded. Valid after its last
    /// event.
    public OptionalLong digest() {
        return current().digest();
    }

    /// Advances to the next revision.
    ///
    /// @return false at the end of the archive or at a gap
    /// @throws SegmentException if a segment turns out not to match its footer after some of its
    ///   events were returned
    /// @throws UnreadableException if the store returns none of the segments with the next revision
    public boolean nextRevision() throws IOException {
        while (true) {
            if (segment == null && !openNext()) {
                return false;
            }
            if (advance()) {
                return true;
            }
        }
    }

    /// @return false if the current segment is exhausted or was abandoned
    private boolean advance() throws IOException {
        var cursor = current();
        try {
            while (cursor.nextRevision()) {
                if (cursor.revision() > position) {
                    if (!emitted) {
                        requireSameData(cursor.digest());
                        chain = OptionalLong.of(Objects.requireNonNull(entry).segment().chain());
                    }
                    position = cursor.revision();
                    emitted = true;
                    return true;
                }
                while (cursor.nextEvent()) {
                    // Skip events that an overlapping segment already provided.
                }
                if (cursor.revision() == position) {
                    requireContinued(cursor.position().hash());
                    requireSameData(cursor.digest());
                    hash = Optional.of(cursor.position().hash());
                }
            }
            leases.addAll(cursor.leases());
            samples.addAll(cursor.samples());
            digest = cursor.digest();
            hash = Optional.of(cursor.position().hash());
            closeSegment();
        } catch (SegmentException broken) {
            if (emitted) {
                throw broken;
            }
            abandon(broken);
        }
        return false;
    }

    private void requireSameData(OptionalLong recorded) throws SegmentException {
        if (Agreement.of(digest, recorded) == Agreement.DIFFERENT) {
            metOtherHistory = true;
            throw new SegmentException(
                    SegmentException.Kind.OTHER_HISTORY,
                    "its data at revision %d differs".formatted(position));
        }
    }

    private void requireContinued(ChainHash reached) throws SegmentException {
        if (hash.isPresent() && !hash.get().equals(reached)) {
            throw new SegmentException(
                    SegmentException.Kind.CHAIN_BROKEN,
                    "history up to revision %d differs from the preceding segments"
                            .formatted(position));
        }
    }

    private boolean openNext() throws IOException {
        UnreadableException unreadable = null;
        while (true) {
            var next = next();
            if (next.isEmpty()) {
                if (unreadable != null) {
                    throw unreadable;
                }
                return false;
            }
            entry = next.get();
            reached.remove(entry);
            emitted = false;
            try {
                if (entry.first() == position + 1) {
                    requireContinued(entry.segment().before());
                }
                file = downloads.fetch(entry);
                segment = fetcher.read(file);
                downloads.fetchAhead(expectedAfter(entry));
                return true;
            } catch (SegmentException damaged) {
                abandon(damaged);
            } catch (UnreadableException failure) {
                unreadable = failure;
                unusable.add(
                        new Unusable(
                                entry.key(),
                                failure.cold() ? "is in cold storage" : "cannot be read"));
            } catch (NoSuchFileException gone) {
                unusable.add(new Unusable(entry.key(), "is missing"));
            }
        }
    }

    private Optional<Entry> next() {
        while (!ahead.isEmpty() && ahead.element().first() <= position + 1) {
            reached.add(ahead.remove());
        }
        reached.removeIf(passed -> passed.last() <= position);
        var runs = hash.isPresent() ? List.<Run>of() : catalog.runs();
        return reached.stream()
                .filter(this::sameChain)
                .max(
                        Comparator.comparingLong((Entry candidate) -> end(candidate, runs))
                                .thenComparing(this::fits)
                                .thenComparingLong(Entry::last));
    }

    /// Returns the first segments that [#next] will choose if none is damaged, as far as each
    /// begins where the one before it ends.
    private List<Entry> expectedAfter(Entry opened) {
        PeekingIterator<Entry> later = Iterators.peekingIterator(ahead.iterator());
        var expected = new ArrayList<Entry>();
        Entry next = successor(opened, later);
        while (next != null && expected.size() < AHEAD_MAX) {
            expected.add(next);
            next = successor(next, later);
        }
        return expected;
    }

    private @Nullable Entry successor(Entry previous, PeekingIterator<Entry> later) {
        if (previous.last() >= expectedUpTo) {
            return null;
        }
        Entry longest = null;
        while (later.hasNext() && later.peek().first() <= previous.last() + 1) {
            Entry candidate = later.next();
            boolean continues =
                    candidate.first() == previous.last() + 1
                            && candidate.segment().before().equals(previous.segment().after());
            if (continues && (longest == null || candidate.last() > longest.last())) {
                longest = candidate;
            }
        }
        return longest;
    }

    /// Returns the last revision of the run that contains the segment. Several archivers may each
    /// have started a chain, and the chain with the longest first segment can still end sooner.
    /// Once reading has started, the hash selects the next segment.
    private long end(Entry candidate, List<Run> runs) {
        return hash.isPresent()
                ? 0
                : runs.stream()
                        .filter(run -> run.segments().contains(candidate))
                        .mapToLong(Run::last)
                        .findFirst()
                        .orElse(candidate.last());
    }

    /// Returns whether the segment belongs to the cursor's chain, if it has one. Chain hashes
    /// depend on the chain key, so hashes from different chains are not comparable.
    private boolean sameChain(Entry candidate) {
        return chain.isEmpty() || chain.getAsLong() == candidate.segment().chain();
    }

    /// Returns whether the segment starts at the next revision and continues the chain, so that no
    /// overlap has to be read.
    private boolean fits(Entry candidate) {
        return candidate.first() == position + 1
                && hash.map(candidate.segment().before()::equals).orElse(true);
    }

    private void abandon(SegmentException problem) throws IOException {
        if (entry != null) {
            unusable.add(new Unusable(entry.key(), problem));
        }
        closeSegment();
    }

    private SegmentCursor current() {
        if (segment == null) {
            throw new IllegalStateException("no revision is being read");
        }
        return segment;
    }

    /// Advances to the next event of the current revision.
    public boolean nextEvent() throws IOException {
        return current().nextEvent();
    }

    public long revision() {
        return position;
    }

    /// Returns whether the current event is a deletion, for which only the key is meaningful.
    public boolean deletion() {
        return current().deletion();
    }

    /// Returns the `mvccpb.KeyValue` of the current event, until the cursor advances.
    public EncodedKeyValue event() {
        return current().event();
    }

    /// Returns a copy of [#event], as etcd encoded it.
    public byte[] keyValue() {
        return current().keyValue();
    }

    /// The times of a revision; see [#notBefore] and [#notAfter].
    public record Times(Instant notBefore, Instant notAfter) {}

    /// Returns the times of the revision before its last event, for a reader that cannot hold all
    /// its events. They follow the events, so this decompresses the segment a second time.
    public Times timesAhead() throws IOException {
        if (lookahead == null) {
            lookahead = fetcher.read(Objects.requireNonNull(file));
        }
        while (lookahead.revision() < position && lookahead.nextRevision()) {
            // Skip the earlier revisions.
        }
        while (lookahead.nextEvent()) {
            // Skip the events.
        }
        return new Times(lookahead.notBefore(), lookahead.notAfter());
    }

    /// Returns the earliest possible commit time of the revision. Valid after its last event.
    public Instant notBefore() {
        return current().notBefore();
    }

    /// Returns when the revision was received. Valid after its last event.
    public Instant notAfter() {
        return current().notAfter();
    }

    /// Returns the lease records of the segments that were read completely.
    public List<LeaseGrant> leases() {
        return List.copyOf(leases);
    }

    /// Returns the HashKV samples of the segments that were read completely.
    public List<HashKvSample> samples() {
        return List.copyOf(samples);
    }

    /// Returns the segments that were needed but could not be used.
    public List<Unusable> unusable() {
        return List.copyOf(unusable);
    }

    /// Reads the rest of the current segment to reach the lease records at its end.
    public void finishSegment() throws IOException {
        if (segment != null) {
            while (segment.nextRevision()) {
                // Skip the remaining revisions.
            }
            leases.addAll(segment.leases());
            samples.addAll(segment.samples());
            digest = segment.digest();
            hash = Optional.of(segment.position().hash());
            position = Math.max(position, segment.revision());
            closeSegment();
        }
    }

    private void closeSegment() throws IOException {
        try (var _ = segment;
                var _ = lookahead) {
            segment = null;
            lookahead = null;
        }
    }

    @Override
    public void close() throws IOException {
        try (downloads) {
            closeSegment();
        }
    }
}
