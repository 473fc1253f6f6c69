package dev.quorate.app.revert;

import dev.quorate.Remedy;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.restore.keys.ActionCounts;
import dev.quorate.restore.keys.KeySummary;
import dev.quorate.restore.revert.ChangeSpan;

import java.util.List;
import java.util.Optional;

/// The plan or the result of a revert, without its keys.
///
/// @param window the selected changes; empty if there are none
/// @param unknownLater revisions after the window whose changes are unknown. They make every
///   deleted key a conflict.
/// @param skipped conflicts that the policy left unchanged
/// @param changedMeanwhile keys left unchanged because another client changed them after the plan
/// @param operation the ID in the cluster's history, if anything was written
/// @param writtenRevisions as in `7-9,12`, with those of interrupted runs
/// @param takeBack the command that reverts those revisions
public record RevertResult(
        String cluster,
        boolean dryRun,
        Optional<ChangeSpan> window,
        ActionCounts counts,
        List<KeySummary.PrefixCounts> prefixes,
        List<RevisionRange> unknownLater,
        long written,
        long skipped,
        long changedMeanwhile,
        Optional<String> operation,
        Optional<String> writtenRevisions,
        Remedy takeBack) {}
