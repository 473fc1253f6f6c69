package dev.quorate.backup.history;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;

import java.util.List;

/// Says how the data of a cluster relates to its backups. [ContinuityRules] decides it, and
/// [HistoryLedger] records it.
public sealed interface Continuity {
    /// Returns the lineage that the data stays in, or that a new lineage leaves.
    LineageId lineage();

    /// Returns whether the data starts a new lineage.
    boolean opensLineage();

    /// Content confirms that the data continues the lineage, or the lineage is still empty.
    record Continues(LineageId lineage) implements Continuity {
        @Override
        public boolean opensLineage() {
            return false;
        }
    }

    /// The verdict when nothing confirms or contradicts the link to the backups.
    ///
    /// @param opensLineage true if there are other writers, so that the data joins no past
    record Unconfirmed(LineageId lineage, boolean opensLineage) implements Continuity {}

    /// The cluster has lost a part of the lineage.
    ///
    /// @param lastRevision the end of the lineage
    /// @param opensLineage false if the snapshot stays in the lineage as a suspect one
    record RolledBack(LineageId lineage, long lastRevision, boolean opensLineage)
            implements Continuity {}

    /// The verdict when another writer has stored different data in the lineage.
    ///
    /// @param sharedRevision the last revision that both have in common
    /// @param side the later objects of the lineage that this data continues
    record Forked(LineageId lineage, long sharedRevision, LineageManifest.Fork side)
            implements Continuity {
        @Override
        public boolean opensLineage() {
            return true;
        }
    }

    /// A minority of the members serves data that is not known to continue the lineage.
    ///
    /// @param lastRevision the end of the lineage
    record Minority(LineageId lineage, long lastRevision) implements Continuity {
        @Override
        public boolean opensLineage() {
            return true;
        }
    }

    /// The data continues the lineage, but an archived change is wrong.
    ///
    /// @param differing the archived states that differ, by revision; at least one
    record ArchiveWrong(LineageId lineage, List<RecordedState> differing) implements Continuity {
        public ArchiveWrong {
            differing = List.copyOf(differing);
        }

        @Override
        public boolean opensLineage() {
            return false;
        }
    }
}
