package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A restorable revision and the chain that leads to it.
///
/// @param time the time of the revision; empty if no segment records it
/// @param lost the changes after the revision
/// @param users matter only to a restore of the whole cluster
/// @param explanation sentences that say how the target was resolved
/// @param warnings sentences to show as warnings
public record RestorePoint(
        RestoreTarget target,
        RestoreChain chain,
        Optional<RevisionTime> time,
        DataLoss lost,
        RestoredUsers users,
        List<String> explanation,
        List<String> warnings) {
    public RestorePoint {
        explanation = List.copyOf(explanation);
        warnings = List.copyOf(warnings);
    }

    public long revision() {
        return chain.revision();
    }

    public LineageId lineage() {
        return chain.lineage();
    }

    /// Returns a copy whose explanation starts with another sentence.
    public RestorePoint explainedBy(String sentence) {
        return new RestorePoint(
                target,
                chain,
                time,
                lost,
                users,
                Stream.concat(Stream.of(sentence), explanation.stream()).toList(),
                warnings);
    }

    /// The changes that a restore does not include.
    ///
    /// @param last the last known revision of the lineage; the restored revision if nothing
    ///   followed
    /// @param events the number of lost events; empty if some are not archived
    /// @param live whether a quorum of the running cluster confirmed `last`
    /// @param later the lineages written after this one, which are lost entirely
    public record DataLoss(long last, Optional<Long> events, boolean live, List<LineageId> later) {
        public DataLoss {
            later = List.copyOf(later);
        }
    }
}
