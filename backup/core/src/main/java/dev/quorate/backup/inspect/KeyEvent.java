package dev.quorate.backup.inspect;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.snapshot.mvcc.KeyValue;

import java.time.Instant;

/// One change to a key.
///
/// @param sub the position among the changes of the same revision, from 0
/// @param value empty for a deletion, or if values were not requested
/// @param valueBytes the length of the value
/// @param version the number of puts since the key was created; 0 for a deletion
/// @param lease the ID of the attached lease, or 0
/// @param notBefore the earliest possible time of the change
/// @param notAfter the latest possible time of the change
/// @param timed true if the times were recorded for this change, false if they bound a longer range
///   of revisions
public record KeyEvent(
        LineageId lineage,
        long revision,
        long sub,
        Kind kind,
        byte[] key,
        byte[] value,
        long valueBytes,
        long createRevision,
        long version,
        long lease,
        Instant notBefore,
        Instant notAfter,
        boolean timed) {
    /// Returns whether the change happened shortly before [#notAfter]. One that was archived after
    /// an outage may be much older.
    public boolean hasExactTime() {
        return timed && bounds().isExact();
    }

    TimeBounds bounds() {
        return new TimeBounds(notBefore, notAfter);
    }

    /// The type of change.
    public enum Kind {
        CREATED,
        CHANGED,
        DELETED;

        static Kind of(boolean deletion, KeyValue pair) {
            if (deletion) {
                return DELETED;
            }
            return pair.version() == 1 ? CREATED : CHANGED;
        }
    }

    /// Returns a change from a watch, which tells neither its time nor its position in the
    /// revision.
    public static KeyEvent untimed(
            LineageId lineage, long revision, boolean deletion, KeyValue pair) {
        return new KeyEvent(
                lineage,
                revision,
                0,
                Kind.of(deletion, pair),
                pair.key(),
                pair.value(),
                pair.value().length,
                pair.createRevision(),
                pair.version(),
                pair.lease(),
                Instant.MIN,
                Instant.MAX,
                false);
    }

    KeyEvent at(Instant earliest, Instant latest) {
        return with(earliest, latest, true);
    }

    /// Returns a copy with narrower, but still approximate, time bounds.
    KeyEvent within(Instant earliest, Instant latest) {
        return with(earliest, latest, false);
    }

    private KeyEvent with(Instant earliest, Instant latest, boolean own) {
        return new KeyEvent(
                lineage,
                revision,
                sub,
                kind,
                key,
                value,
                valueBytes,
                createRevision,
                version,
                lease,
                earliest,
                latest,
                own);
    }
}
