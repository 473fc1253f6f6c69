package dev.quorate.backup.retention;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ArchiveEvidence;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.retention.RetentionPlan.Disposition;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Removes the snapshots inside the recovery window that the archive makes redundant. A snapshot
/// stays unless the previous retained snapshot and the archive restore everything that it restores.
///
/// @param backups the catalog entries of the candidates
/// @param runs the contiguous parts of the archive
record Thinning(Map<RetentionCandidate, Backup> backups, List<Run> runs, ArchiveEvidence evidence) {
    private static final String REDUNDANT = "restorable from an earlier snapshot and the archive";

    /// @param optional the retained backups that no rule but the window needs
    RetentionPlan apply(RetentionPlan plan, Set<RetentionCandidate> optional) {
        var changed = new HashMap<RetentionCandidate, Verdict>();
        var retained =
                plan.kept().stream()
                        .map(Verdict::backup)
                        .filter(RetentionCandidate::verified)
                        .sorted(
                                Comparator.comparing(RetentionCandidate::lineage)
                                        .thenComparing(RetentionPolicy.BY_REVISION))
                        .toList();
        var base = Optional.<Backup>empty();
        for (var candidate : retained) {
            var snapshot = Objects.requireNonNull(backups.get(candidate));
            if (optional.contains(candidate)) {
                var from = base.filter(earlier -> earlier.lineage().equals(snapshot.lineage()));
                var needed =
                        from.isEmpty()
                                ? Optional.of("first snapshot of its lineage")
                                : whyNeeded(from.get(), snapshot);
                if (needed.isEmpty()) {
                    changed.put(candidate, new Verdict(candidate, Disposition.THINNED, REDUNDANT));
                    continue;
                }
                changed.put(candidate, new Verdict(candidate, Disposition.RETAINED, needed.get()));
            }
            base = Optional.of(snapshot);
        }
        return new RetentionPlan(
                plan.verdicts().stream()
                        .map(verdict -> changed.getOrDefault(verdict.backup(), verdict))
                        .toList());
    }

    private Optional<String> whyNeeded(Backup earlier, Backup later) {
        if (!confirmed(earlier) && confirmed(later)) {
            return Optional.of("verified against the cluster, unlike the snapshot before it");
        }
        var base = earlier.manifest();
        var snapshot = later.manifest();
        // Changes that are archived late carry the time of their arrival, so only the snapshot
        // tells which revision the cluster had at its time.
        if (snapshot.source().archivedRevision().isEmpty()) {
            return Optional.of("taken while the archiver was not running");
        }
        var segments = segments(base, snapshot, runs);
        if (segments.isEmpty()) {
            return Optional.of("the archive does not lead to it");
        }
        if (!base.auth().equals(snapshot.auth())) {
            return Optional.of("first snapshot after a change of users or roles");
        }
        if (!base.etcdVersion().equals(snapshot.etcdVersion())) {
            return Optional.of("first snapshot of another etcd version");
        }
        var recipients = snapshot.encryption().map(Manifest.Encryption::recipients);
        if (!base.encryption().map(Manifest.Encryption::recipients).equals(recipients)
                || segments.get().stream()
                        .map(at -> at.segment().encryption().map(with -> with.recipients()))
                        .anyMatch(other -> !other.equals(recipients))) {
            return Optional.of("first snapshot after a change of encryption keys");
        }
        if (!matched(base, snapshot)) {
            return Optional.of("not confirmed to have the same data as the archive");
        }
        return Optional.empty();
    }

    /// Returns whether the archive from `base` matches this very snapshot. A wrong value leaves the
    /// digest once it is overwritten, so a later match is not enough.
    private boolean matched(Manifest base, Manifest snapshot) {
        if (base.revision() == snapshot.revision()) {
            return base.keyspace().digest().compare(snapshot.keyspace().digest())
                    == Agreement.EQUAL;
        }
        var between = segments(base, snapshot, runs).orElseThrow();
        return evidence.compare(base, between) == Agreement.EQUAL
                && evidence.compare(snapshot, between) == Agreement.EQUAL
                && evidence.confirmedRevision(base, new Run(between)) >= snapshot.revision();
    }

    private static boolean confirmed(Backup backup) {
        return backup.level().atLeast(VerificationLevel.HASHKV);
    }

    /// Returns the segments from one snapshot to a later one. Returns empty if some are missing, or
    /// if the later snapshot is the base of a run that reaches further.
    static Optional<List<Entry>> segments(Manifest from, Manifest to, List<Run> runs) {
        return runs.stream()
                .filter(run -> run.lineage().equals(from.lineage()))
                .filter(run -> run.continues(to.revision()))
                .max(Comparator.comparingLong(Run::last).thenComparingLong(run -> -run.first()))
                .filter(run -> run.continues(from.revision()))
                .map(run -> run.between(from.revision(), to.revision()));
    }
}
