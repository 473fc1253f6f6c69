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

/// Answers what only the inside of a segment tells.
///
/// @param reading how the log is read
public record LogSearch(Reading reading) {
    /// Opens the log of a lineage behind a revision; see [dev.quorate.backup.log.ChangeLog].
    @FunctionalInterface
    public interface Reading {
        /// The caller closes the cursor.
        LogCursor after(LineageId lineage, long revision) throws IOException;
    }

    /// Where a time falls among the revisions of a segment.
    ///
    /// @param last the last one that was certainly made by then; empty when the first was not
    /// @param next the first that may have been made later; empty when all were made by then
    /// @param possible how many from `next` on may have been made by that time all the same
    record Cut(Optional<RevisionTime> last, Optional<RevisionTime> next, long possible) {}

    /// When a revision was made; empty where the log does not have it, or nobody here can open it.
    Optional<RevisionTime> moment(LineageId lineage, long revision) throws IOException {
        try (var cursor = reading.after(lineage, revision - 1)) {
            return cursor.nextRevision() ? Optional.of(moment(cursor)) : Optional.empty();
        } catch (OperatorException closed) {
            return ifClosed(closed);
        }
    }

    private static <T> Optional<T> ifClosed(OperatorException refusal) {
        if (refusal.failure() == Failure.WRONG_KEY) {
            return Optional.empty();
        }
        throw refusal;
    }

    private static RevisionTime moment(LogCursor cursor) throws IOException {
        while (cursor.nextEvent()) {
            // The times stand behind the changes.
        }
        return new RevisionTime(cursor.revision(), cursor.notBefore(), cursor.notAfter());
    }

    /// @param there a revision that the cluster was at by that time, whenever it was received
    Cut cut(Entry segment, Instant time, long there) throws IOException {
        try (var cursor = reading.after(segment.lineage(), segment.first() - 1)) {
            var last = Optional.<RevisionTime>empty();
            var next = Optional.<RevisionTime>empty();
            long possible = 0;
            while (cursor.revision() < segment.last() && cursor.nextRevision()) {
                var at = moment(cursor);
                // What was certainly made later was not there: a clock ran behind.
                var by = at.revision() <= there ? at.notBefore() : at.notAfter();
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

    /// The last deletion of a key in a segment that may have been made by a time.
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

    /// The number of changes after a revision, up to the end of the segment that has them; empty
    /// when nobody here can open it, or it is damaged.
    Optional<Long> events(Entry segment, long after) throws IOException {
        if (after < segment.first()) {
            // All of them: the footer tells.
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
        } catch (OperatorException closed) {
            return ifClosed(closed);
        }
    }

    private static OperatorException unreadable(Entry segment, LogCursor cursor) {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.SEGMENT_DAMAGED,
                "the archive cannot be read at revision %d: %s"
                        .formatted(
                                cursor.revision() + 1,
                                cursor.unusable().stream()
                                        .map(object -> object.key() + " " + object.reason())
                                        .findFirst()
                                        .orElse(segment.key() + " is gone")),
                "Nothing was changed.",
                "name a revision instead: --to-revision %s@%d is before it"
                        .formatted(segment.lineage(), segment.first() - 1));
    }
}
