package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCursor;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/// Answers queries that require reading the contents of archive segments.
public record LogSearch(Reading reading) {
    /// Opens the archive of a lineage after a revision; see [dev.quorate.backup.log.ChangeLog].
    @FunctionalInterface
    public interface Reading {
        /// The caller closes the cursor.
        LogCursor after(LineageId lineage, long revision) throws IOException;
    }

    /// The position of a time among the revisions of a segment.
    ///
    /// @param last the last revision certainly committed by that time, if any
    /// @param next the first revision that may have been committed later, if any
    /// @param possible the number of revisions from `next` on that may also have been committed by
    ///   then
    record Cut(Optional<RevisionTime> last, Optional<RevisionTime> next, long possible) {}

    /// Returns the time of a revision; empty if it is not archived or cannot be decrypted.
    Optional<RevisionTime> revisionTime(LineageId lineage, long revision) throws IOException {
        try (var cursor = reading.after(lineage, revision - 1)) {
            return cursor.nextRevision() ? Optional.of(revisionTime(cursor)) : Optional.empty();
        } catch (OperatorException failed) {
            return emptyIfEncrypted(failed);
        }
    }

    private static <T> Optional<T> emptyIfEncrypted(OperatorException refusal) {
        if (refusal.failure() == Failure.WRONG_KEY) {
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

    /// @param reached a revision that the cluster had reached by that time, even if it was archived
    ///   later
    Cut cut(Entry segment, Instant time, long reached) throws IOException {
        try (var cursor = reading.after(segment.lineage(), segment.first() - 1)) {
            var last = Optional.<RevisionTime>empty();
            var next = Optional.<RevisionTime>empty();
            long possible = 0;
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                var at = revisionTime(cursor);
                // A revision certainly committed later is excluded anyway: a clock was behind.
                var by = at.revision() <= reached ? at.notBefore() : at.notAfter();
                if (next.isEmpty() && !by.isAfter(time)) {
                    last = Optional.of(at);
                    continue;
                }
                next = next.or(() -> Optional.of(at));
                if (at.notBefore().isAfter(time)) {
                    break;
                }
                possible++;
            }
            if (next.isEmpty() && cursor.revision() < segment.last()) {
                throw unreadable(segment, cursor);
            }
            return new Cut(last, next, possible);
        }
    }

    /// Returns the last deletion of a key in a segment that may have happened by the given time.
    Optional<RevisionTime> lastDeletion(Entry segment, EncodedKey key, Instant time)
            throws IOException {
        var found = Optional.<RevisionTime>empty();
        try (var cursor = reading.after(segment.lineage(), segment.first() - 1)) {
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                boolean deleted = false;
                while (cursor.nextEvent()) {
                    deleted |= cursor.deletion() && key.isKeyOf(cursor.keyValue());
                }
                if (deleted && !cursor.notBefore().isAfter(time)) {
                    found =
                            Optional.of(
                                    new RevisionTime(
                                            cursor.revision(),
                                            cursor.notBefore(),
                                            cursor.notAfter()));
                }
            }
            if (cursor.revision() < segment.last()) {
                throw unreadable(segment, cursor);
            }
        }
        return found;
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
            return emptyIfEncrypted(failed);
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
                "restore the last revision before that segment with --to-revision %s@%d"
                        .formatted(segment.lineage(), segment.first() - 1));
    }
}
