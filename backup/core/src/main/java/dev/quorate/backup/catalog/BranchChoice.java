package dev.quorate.backup.catalog;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;

import java.time.Instant;
import java.util.List;

/// Records which branch of a forked history is the cluster's. It is stored as
/// `lineages/choice-<sequence>.json`. The last choice that names a lineage applies to it.
@Versioned(format = 1, positive = "sequence")
public record BranchChoice(
        long sequence, LineageId chosen, List<LineageId> abandoned, String user, Instant at) {
    public BranchChoice {
        abandoned = List.copyOf(abandoned);
    }
}
