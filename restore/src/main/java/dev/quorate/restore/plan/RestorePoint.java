package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;

import java.util.List;
import java.util.Optional;

/// A restorable revision and the chain that leads to it.
///
/// @param moment the time of the revision; empty if no segment records it
/// @param lost the changes after the revision
/// @param explanation sentences that say how the target was resolved
/// @param caveats sentences to show as warnings
public record RestorePoint(
        RestoreTarget target,
        RestoreChain route,
        Optional<RevisionTime> moment,
        Lost lost,
        List<String> explanation,
        List<String> caveats) {
    public RestorePoint {
        explanation = List.copyOf(explanation);
        caveats = List.copyOf(caveats);
    }

    public long revision() {
        return route.revision();
    }

    public LineageId lineage() {
        return route.lineage();
    }

    /// The changes that a restore does not include.
    ///
    /// @param last the last known revision of the lineage; the restored revision if nothing
    ///   followed
    /// @param events the number of lost events; empty if some are not archived
    /// @param live whether a quorum of the running cluster confirmed `last`
    /// @param later the lineages written after this one, which are lost entirely
    public record Lost(long last, Optional<Long> events, boolean live, List<LineageId> later) {
        public Lost {
            later = List.copyOf(later);
        }
    }
}
