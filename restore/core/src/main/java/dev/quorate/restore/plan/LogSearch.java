package dev.quorate.restore.plan;

import dev.quorate.BackgroundTask;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCursor;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/// Answers queries that require reading the contents of archive segments.
public record LogSearch(Reading reading) {
    private static final int READS_MAX = 8;

    /// Opens the archive of a lineage after a revision; see [dev.quorate.backup.log.ChangeLog].
    @FunctionalInterface
    public interface Reading {
        /// Opens a cursor after a revision. The caller closes the cursor.
        LogCursor after(LineageId lineage, long revision) throws IOException;
    }

    /// Returns the time of a revision; empty if it is not archived or cannot be read or decrypted.
    Optional<RevisionTime> revisionTime(LineageId lineage, long revision) throws IOException {
        try (var cursor = reading.after(lineage, revision - 1)) {
            return cursor.nextRevision() ? Optional.of(revisionTime(cursor)) : Optional.empty();
        } catch (OperatorException failed) {
            return emptyIfInaccessible(failed);
        }
    }

    private static <T> Optional<T> emptyIfInaccessible(OperatorException refusal) {
        if (refusal.failure() == Failure.WRONG_KEY || refusal instanceof UnreadableException) {
            return Optional.empty();
        }
        throw refusal;
    }

    private static RevisionTime revisionTime(LogCursor cursor) throws IOException {
        while (cursor.nextEvent()) {
            // The timestamps follow the events.
        }
        return new RevisionTime(cursor.revision(), cursor.notBefore(), cursor.notAfter());
    }

    /// Returns the times of a segment's first and last revisions, and of both revisions at each
    /// boundary.
    ///
    /// @param isBoundary receives each revision with the next
    List<RevisionTime> timesAround(
            Entry segment, BiPredicate<RevisionTime, RevisionTime> isBoundary) throws IOException {
        try (var cursor = reading.after(segment.lineage(), segment.first() - 1)) {
            var times = new ArrayList<RevisionTime>();
            RevisionTime previous = null;
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                var current = revisionTime(cursor);
                if (previous != null && isBoundary.test(previous, current)) {
                    times.add(previous);
                    times.add(current);
                } else if (previous == null || current.revision() == segment.last()) {
                    times.add(current);
                }
                previous = current;
            }
            if (cursor.revision() < segment.last()) {
                throw unreadable(segment, cursor);
            }
            return times;
        }
    }

    /// The changes of one key that may have happened by some time.
    ///
    /// @param lastPut the revision of the last put, or 0
    record KeyChanges(Optional<RevisionTime> lastDeletion, long lastPut) {}

    /// Searches segments until one has a deletion of the key. Most deletions are recent, so it
    /// reads further ahead only as the search continues.
    KeyChanges lastChangesOf(byte[] key, List<Entry> newestFirst, Instant time)
            throws IOException, InterruptedException {
        var reads = new ArrayDeque<BackgroundTask<KeyChanges>>();
        Iterator<Entry> unread = newestFirst.iterator();
        long lastPut = 0;
        try {
            for (int searched = 0; searched < newestFirst.size(); searched++) {
                while (unread.hasNext() && reads.size() < Math.clamp(searched, 1, READS_MAX)) {
                    Entry segment = unread.next();
                    reads.add(
                            new BackgroundTask<>(
                                    "search-segment", () -> changesOf(key, segment, time)));
                }
                KeyChanges changes = reads.element().get();
                reads.remove().close();
                lastPut = Math.max(lastPut, changes.lastPut());
                if (changes.lastDeletion().isPresent()) {
                    finish(reads);
                    return new KeyChanges(changes.lastDeletion(), lastPut);
                }
            }
            return new KeyChanges(Optional.empty(), lastPut);
        } finally {
            reads.forEach(BackgroundTask::close);
        }
    }

    /// Lets the downloads end, because the point before the deletion needs those segments next.
    private static void finish(Collection<BackgroundTask<KeyChanges>> reads)
            throws InterruptedException {
        for (BackgroundTask<KeyChanges> read : reads) {
            try {
                var _ = read.get();
            } catch (IOException | OperatorException _) {
                // The search did not need this segment, and a reader that does reports it.
            }
        }
    }

    private KeyChanges changesOf(byte[] key, Entry segment, Instant time) throws IOException {
        var lastDeletion = Optional.<RevisionTime>empty();
        long lastPut = 0;
        try (var cursor = reading.after(segment.lineage(), segment.first() - 1)) {
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                boolean deleted = false;
                boolean put = false;
                while (cursor.nextEvent()) {
                    if (Arrays.equals(cursor.event().key(), key)) {
                        deleted |= cursor.deletion();
                        put |= !cursor.deletion();
                    }
                }
                if (cursor.notBefore().isAfter(time)) {
                    continue;
                }
                if (deleted) {
                    lastDeletion =
                            Optional.of(
                                    new RevisionTime(
                                            cursor.revision(),
                                            cursor.notBefore(),
                                            cursor.notAfter()));
                }
                if (put) {
                    lastPut = cursor.revision();
                }
            }
            if (cursor.revision() < segment.last()) {
                throw unreadable(segment, cursor);
            }
        }
        return new KeyChanges(lastDeletion, lastPut);
    }

    /// Counts the events in a segment after a revision; empty if the segment is corrupt or cannot
    /// be decrypted.
    Optional<Long> events(Entry segment, long after) throws IOException {
        if (after < segment.first()) {
            // The footer has the count for the whole segment.
            return Optional.of(segment.segment().events());
        }
        try (var cursor = reading.after(segment.lineage(), after)) {
            long events = 0;
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                while (cursor.nextEvent()) {
                    events++;
                }
            }
            return cursor.revision() < segment.last() ? Optional.empty() : Optional.of(events);
        } catch (OperatorException failed) {
            return emptyIfInaccessible(failed);
        }
    }

    private static OperatorException unreadable(Entry segment, LogCursor cursor) {
        return ErrorCode.SEGMENT_DAMAGED.error(
                "cannot read the archive at revision %d: %s"
                        .formatted(
                                cursor.revision() + 1,
                                cursor.unusable().stream()
                                        .map(object -> object.key() + " " + object.reason())
                                        .findFirst()
                                        .orElse(segment.key() + " is missing")),
                Remedy.check(
                        "restore the last revision before that segment with --to-revision %s@%s"
                                .formatted(segment.lineage(), segment.first() - 1)));
    }
}
