package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.verify.RepositoryCheck.Known;
import dev.quorate.certs.VerifyingKey;

import java.util.ArrayList;
import java.util.List;

/// Finds missing and unexpected objects in a repository, without checking their content.
///
/// @param trusted the key that must have signed each backup
record CompletenessCheck(
        Catalog backups, LogCatalog log, RecoveryWindow window, Known known, VerifyingKey trusted) {
    List<RepositoryProblem> problems() {
        var problems = new ArrayList<RepositoryProblem>();
        backups.unreadable().forEach(object -> problems.add(RepositoryProblem.of(object)));
        log.alarming()
                .forEach(object ->
                        problems.add(
                                new RepositoryProblem(
                                        object.key().text(),
                                        object.reason(),
                                        object.revisions()
                                                .map(window::lacking)
                                                .orElse(List.of()))));
        window.holes().stream()
                .filter(hole -> hole.reasons().isEmpty() && archivedBefore(hole) && !awaited(hole))
                .forEach(hole -> problems.add(missing(hole)));
        var cutOff = log.cutOff(known.chains());
        cutOff.stream()
                .filter(run -> problems.stream().noneMatch(problem -> touches(problem, run)))
                .forEach(run -> problems.add(cutOff(run)));
        log.runs().stream()
                .filter(run -> !cutOff.contains(run) && !log.continuesAnotherStore(run))
                .filter(run ->
                        backups.unreadable().stream()
                                .noneMatch(object ->
                                        object.object().text().contains(run.lineage().text())))
                .forEach(run -> problems.addAll(withoutSnapshot(run)));
        setBack(problems);
        return problems;
    }

    /// Returns the revisions that cannot be restored until the pending base snapshot is stored.
    List<Hole> awaited() {
        return known.lateBase().stream()
                .filter(due -> log.reached(due.lineage()) > due.kept())
                .map(due ->
                        new Hole(
                                due.lineage(),
                                due.kept() + 1,
                                log.reached(due.lineage()),
                                List.of(due.reason())))
                .flatMap(hole -> window.lacking(hole).stream())
                .toList();
    }

    /// Returns whether the gap will be recorded together with the pending base snapshot.
    private boolean awaited(Hole hole) {
        return known.lateBase()
                .filter(due ->
                        due.lineage().equals(hole.lineage())
                                && hole.first() > due.kept()
                                && hole.first() <= due.start() + 1)
                .isPresent();
    }

    /// Revisions between snapshots taken before archiving started do not count as missing.
    private boolean archivedBefore(Hole hole) {
        return log.segments().stream()
                .anyMatch(entry ->
                        entry.lineage().equals(hole.lineage()) && entry.first() <= hole.last());
    }

    private static boolean touches(RepositoryProblem problem, Run run) {
        return problem.object().equals(place(run.lineage()))
                && problem.affected().stream()
                        .anyMatch(hole ->
                                hole.lineage().equals(run.lineage())
                                        && hole.first() <= run.first()
                                        && hole.last() >= run.first() - 1);
    }

    static String place(LineageId lineage) {
        return "log/" + lineage;
    }

    private RepositoryProblem cutOff(Run run) {
        return new RepositoryProblem(
                place(run.lineage()),
                "segments before revision %d are missing, and no gap is recorded"
                        .formatted(run.first()),
                window.lacking(
                        new Hole(
                                run.lineage(),
                                run.first() - 1,
                                run.last(),
                                List.of("earlier segments are missing"))));
    }

    /// Reports a run whose base snapshot was deleted. Retention records a gap when it deletes one,
    /// and a corrupt, untrusted or suspect snapshot is not missing. If the store has no snapshots
    /// at all, the high watermark detects the loss instead.
    private List<RepositoryProblem> withoutSnapshot(Run run) {
        long reached =
                backups.backups().stream()
                        .filter(backup ->
                                backup.lineage().equals(run.lineage())
                                        && backup.manifest().revision() >= run.first() - 1)
                        .mapToLong(backup -> Math.max(1, backup.manifest().compactRevision()))
                        .min()
                        .orElse(Long.MAX_VALUE);
        var revisions =
                new Hole(
                        run.lineage(),
                        run.first(),
                        Math.min(run.last(), reached - 1),
                        List.of("the base snapshot is missing"));
        if (backups.backups().isEmpty() || revisions.last() < revisions.first()) {
            return List.of();
        }
        return window.lacking(revisions).stream()
                .filter(hole -> !log.explains(hole) && !awaited(hole))
                .map(hole ->
                        new RepositoryProblem(
                                place(hole.lineage()),
                                "snapshots before revision %d are missing, and no gap is recorded"
                                        .formatted(hole.last() + 1),
                                List.of(hole)))
                .toList();
    }

    private static RepositoryProblem missing(Hole hole) {
        return new RepositoryProblem(
                place(hole.lineage()),
                "segments for revisions %d to %d are missing, and no gap is recorded"
                        .formatted(hole.first(), hole.last()),
                List.of(hole));
    }

    private void setBack(List<RepositoryProblem> problems) {
        known.highest()
                .backup()
                .filter(id ->
                        backups.backups().stream()
                                .noneMatch(at -> at.id().equals(id) && at.signing().by(trusted)))
                .ifPresent(id ->
                        problems.add(
                                new RepositoryProblem(
                                        id.toString(),
                                        "this manager took the backup, but it is missing: it was"
                                                + " deleted, or the backup store was rolled back",
                                        List.of())));
        known.highest()
                .archived()
                .ifPresent(mark -> {
                    long last = log.reached(mark.lineage());
                    if (last < mark.revision()) {
                        var lost = "the end of the archive is missing";
                        problems.add(
                                new RepositoryProblem(
                                        place(mark.lineage()),
                                        "the archive reached revision %d, but the backup store ends at %d: segments were deleted, or the store was rolled back"
                                                .formatted(mark.revision(), last),
                                        window.lacking(
                                                new Hole(
                                                        mark.lineage(),
                                                        last + 1,
                                                        mark.revision(),
                                                        List.of(lost)))));
                    }
                });
    }
}
