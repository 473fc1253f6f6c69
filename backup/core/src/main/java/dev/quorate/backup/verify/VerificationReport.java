package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.verify.BackupVerifier.Verdict;

import java.util.List;
import java.util.Optional;

/// The result of verifying a repository.
///
/// @param verdicts the results for the backups that were checked
/// @param segments the number of segments checked
/// @param bytes the total size of the checked backups and segments
/// @param awaited the revisions that cannot be restored until the pending base snapshot is stored
/// @param good the newest backup with no known problems
/// @param unread the objects that were not checked, because the store did not return them
public record VerificationReport(
        List<Verdict> verdicts,
        int segments,
        long bytes,
        List<RepositoryProblem> problems,
        List<MissingRange> awaited,
        Optional<BackupId> good,
        UnreadObjects unread) {
    public VerificationReport {
        verdicts = List.copyOf(verdicts);
        problems = List.copyOf(problems);
        awaited = List.copyOf(awaited);
    }

    /// Returns whether nothing is known to be damaged or missing. See also [#unread].
    public boolean ok() {
        return problems.isEmpty();
    }
}
