package dev.quorate.backup.history;

import java.util.List;
import java.util.Optional;

/// The evidence that made an archiver end its chain. The next snapshot may no longer show it,
/// because of a compaction or because the last changes are not uploaded yet.
///
/// @param position the end of the chain, if the archiver has followed the cluster to it
/// @param contradicted the states that the members' data differed from
public record ArchiverFindings(Optional<RecordedState> position, List<RecordedState> contradicted) {
    public static final ArchiverFindings NONE = new ArchiverFindings(Optional.empty(), List.of());

    public ArchiverFindings {
        contradicted = List.copyOf(contradicted);
    }
}
