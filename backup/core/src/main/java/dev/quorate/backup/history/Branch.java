package dev.quorate.backup.history;

import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;

import java.time.Instant;
import java.util.Locale;

/// One of several histories of a cluster in a store.
///
/// @param id the argument of `--branch`: the lineage, or the ID of the writer while no daemon has
///   recorded the fork
/// @param unconfirmed whether its writer could not tell which other branch it continues
/// @param end the newest recorded state
/// @param writer the process that recorded it
/// @param until when it was recorded
public record Branch(
        String id,
        LineageId lineage,
        Standing standing,
        boolean unconfirmed,
        RecordedState end,
        WriterId writer,
        Instant until) {
    /// Says whether a restore may use a branch without being told to.
    public enum Standing {
        ELIGIBLE,
        /// A minority of the known members served this data, and no operator has chosen it.
        MINORITY,
        /// An operator has chosen another branch.
        ABANDONED;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// Returns whether the branch has a lineage to itself, so that an operator can choose it.
    public boolean hasOwnLineage() {
        return id.equals(lineage.text());
    }

    /// Describes the end of the branch for the operator.
    public String description() {
        return "revision %d at %s, written by %s"
                .formatted(end.revision(), Text.time(until), writer);
    }
}
