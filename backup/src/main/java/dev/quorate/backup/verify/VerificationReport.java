package dev.quorate.backup.verify;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.verify.BackupVerifier.Verdict;

import java.util.List;
import java.util.Optional;

/// What a look at a store found.
///
/// @param verdicts on the backups that were looked at
/// @param segments how many segments of the log were looked at
/// @param bytes of both
/// @param problems of backups, segments and the store as a whole
/// @param awaited revisions that cannot be brought back before a snapshot is stored which is due
/// @param good the newest backup that is what it should be, as far as anybody knows
public record VerificationReport(
        List<Verdict> verdicts,
        int segments,
        long bytes,
        List<RepositoryProblem> problems,
        List<Hole> awaited,
        Optional<BackupId> good) {
    public VerificationReport {
        verdicts = List.copyOf(verdicts);
        problems = List.copyOf(problems);
        awaited = List.copyOf(awaited);
    }

    public boolean ok() {
        return problems.isEmpty();
    }
}
