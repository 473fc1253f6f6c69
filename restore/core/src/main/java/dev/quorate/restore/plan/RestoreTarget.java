package dev.quorate.restore.plan;

import dev.quorate.KeyText;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.LineageId;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/// The point in time that the user wants to restore.
public sealed interface RestoreTarget {
    /// The latest restorable point. It is refused if the newest point has a suspect key count.
    record Latest() implements RestoreTarget {}

    /// The newest point, even if its key count is suspect. It is the target of the readers that
    /// change no cluster, and were given none.
    record Newest() implements RestoreTarget {}

    /// A backup, identified by its ID or a prefix of the ID.
    record Snapshot(String id) implements RestoreTarget {}

    /// A snapshot file, which is the only backup of a temporary repository.
    record File(Path path) implements RestoreTarget {}

    /// The state immediately after a revision.
    ///
    /// @param revision at least 1
    /// @param lineage may be empty if all lineages that have the revision have the same data there
    record Revision(long revision, Optional<LineageId> lineage) implements RestoreTarget {
        public Revision(long revision) {
            this(revision, Optional.empty());
        }
    }

    /// The state at a time, including all changes that the archiver had received by then.
    ///
    /// @param text the time as the user typed it
    record Time(Instant at, String text, Reading reading) implements RestoreTarget {
        public Time(Instant at, String text) {
            this(at, text, Reading.EXACT);
        }
    }

    /// What a time means if it may mean several revisions.
    enum Reading {
        /// The time is refused.
        EXACT,
        /// The lowest revision, for the start of a window whose changes are only listed.
        EARLIEST,
        /// The highest revision, for the end of such a window.
        LATEST
    }

    /// The state immediately before the last deletion of a key.
    ///
    /// @param before ignores deletions after this time
    record BeforeDelete(byte[] key, Optional<Time> before) implements RestoreTarget {}

    /// Returns the target as the user specified it.
    default String requested() {
        return switch (this) {
            case Latest _, Newest _ -> "latest";
            case Snapshot(var id) -> id.equals(Catalog.LATEST) ? "the newest backup" : id;
            case File(var path) -> path.toString();
            case Revision(var revision, var lineage) ->
                    lineage.map(of -> of + "@" + revision).orElse(Long.toString(revision));
            case Time(_, var text, _) -> text;
            case BeforeDelete(var key, var before) ->
                    KeyText.of(key)
                            + before.map(time -> ", deleted before " + time.text()).orElse("");
        };
    }

    /// Returns the time that the target names, or [Instant#MAX] if it is no [Time].
    default Instant time() {
        return this instanceof Time time ? time.at() : Instant.MAX;
    }

    /// Returns whether the target means the end of the backups.
    default boolean latest() {
        return this instanceof Latest || this instanceof Newest;
    }

    /// Returns whether the target depends on a time.
    default boolean timed() {
        return this instanceof Time
                || equals(new Snapshot(Catalog.LATEST))
                || (this instanceof BeforeDelete(_, var before) && before.isPresent());
    }

    /// Returns the kind of target as one word.
    default String kind() {
        return switch (this) {
            case Latest _, Newest _ -> "latest";
            case Snapshot _ -> "snapshot";
            case File _ -> "file";
            case Revision _ -> "revision";
            case Time _ -> "time";
            case BeforeDelete _ -> "before-delete";
        };
    }
}
