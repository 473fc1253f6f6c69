package dev.quorate.app.backup;

import java.util.Optional;

/// The operator's answers for backups that have forked or contradict each other.
///
/// @param branch the ID of the branch to read
/// @param mismatchAllowed whether to replay archived changes that a snapshot has contradicted
public record HistoryChoice(Optional<String> branch, boolean mismatchAllowed) {
    public static final HistoryChoice NONE = new HistoryChoice(Optional.empty(), false);
}
