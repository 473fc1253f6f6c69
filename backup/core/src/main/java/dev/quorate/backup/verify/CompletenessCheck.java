package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.verify.RepositoryCheck.LocalState;

import java.util.ArrayList;
import java.util.List;

/// Finds missing and unexpected objects in a repository, without checking their content.
record CompletenessCheck(Catalog backups, LogCatalog log, RecoveryWindow window, LocalState known) {
    List<RepositoryProblem> problems() {
        var problems = new ArrayList<RepositoryProblem>();
        backups.unreadable().forEach(object -> problems.add(RepositoryProblem.of(object)));
        log.problems()
                .forEach(object ->
                        problems.add(
                                new RepositoryProblem(
                                        object.key().text(),
                                        object.reason(),
                                        object.revisions()
                                                .map(window::missingFrom)
                                                .orElse(List.of()))));
        window.missing().stream()
                .filter(range ->
                        range.reasons().isEmpty() && archivedBefore(range) && !awaited(range))
                .filter(range -> !mayBeUnread(range))
                .forEach(range -> problems.add(missing(range)));
        var cutOff = log.runsMissingStart(known.chains());
        cutOff.stream()
                .filter(run -> problems.stream().noneMatch(problem -> touches(problem, run)))
                .filter(run -> !log.unread().hasRevision(run.lineage(), run.first() - 1))
                .forEach(run -> problems.add(cutOff(run)));
        log.runs().stream()
                .filter(run -> !cutOff.contains(run) && !log.continuesAnotherStore(run))
                .filter(run ->
                        backups.unreadable().stream()
                                .noneMatch(object ->
                                        object.object().text().contains(run.lineage().text())))
                .forEach(run -> problems.addAll(withoutSnapshot(run)));
        checkWatermark(problems);
        return problems;
    }

    /// Returns the revisions that cannot be restored until the pending base snapshot is stored.
    List<MissingRange> awaited() {
        return known.pendingSnapshot().stream()
                .filter(due -> log.lastRevision(due.lineage()) > due.kept())
                .map(due ->
                        new MissingRange(
                                due.lineage(),
                                due.kept() + 1,
                                log.lastRevision(due.lineage()),
                                List.of(due.reason())))
                .flatMap(range -> window.missingFrom(range).stream())
                .toList();
    }

    /// Returns whether the gap will be recorded together with the pending base snapshot.
    private boolean awaited(MissingRange range) {
        return known.pendingSnapshot()
                .filter(due ->
                        due.lineage().equals(range.lineage())
                                && range.first() > due.kept()
                                && range.first() <= due.start() + 1)
                .isPresent();
    }

    /// Returns whether an object that the store did not return may have these revisions, or explain
    /// their absence.
    private boolean mayBeUnread(MissingRange range) {
        return log.unread().hasRevision(range.lineage(), range.first())
                || log.unread().hasRevision(range.lineage(), range.first() - 1)
                || backups.unread().backups().stream()
                        .anyMatch(id -> id.revision() >= range.first() - 1);
    }

    /// Returns whether archiving had started before the end of the range. Revisions between
    /// snapshots taken before archiving started do not count as missing.
    private boolean archivedBefore(MissingRange range) {
        return log.segments().stream()
                .anyMatch(entry ->
                        entry.lineage().equals(range.lineage()) && entry.first() <= range.last());
    }

    private static boolean touches(RepositoryProblem problem, Run run) {
        return problem.object().equals(place(run.lineage()))
                && problem.affected().stream()
                        .anyMatch(range ->
                                range.lineage().equals(run.lineage())
                                        && range.first() <= run.first()
                                        && range.last() >= run.first() - 1);
    }

    static String place(LineageId lineage) {
        return "log/" + lineage;
    }

    private RepositoryProblem cutOff(Run run) {
        return new RepositoryProblem(
                place(run.lineage()),
                "segments before revision %d are missing, and no gap is recorded"
                        .formatted(run.first()),
                window.missingFrom(
                        new MissingRange(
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
                new MissingRange(
                        run.lineage(),
                        run.first(),
                        Math.min(run.last(), reached - 1),
                        List.of("the base snapshot is missing"));
        if (backups.backups().isEmpty() || revisions.last() < revisions.first()) {
            return List.of();
        }
        return window.missingFrom(revisions).stream()
                .filter(range -> !log.explains(range) && !awaited(range) && !mayBeUnread(range))
                .map(range ->
                        new RepositoryProblem(
                                place(range.lineage()),
                                "snapshots before revision %d are missing, and no gap is recorded"
                                        .formatted(range.last() + 1),
                                List.of(range)))
                .toList();
    }

    private static RepositoryProblem missing(MissingRange range) {
        return new RepositoryProblem(
                place(range.lineage()),
                "segments for revisions %d to %d are missing, and no gap is recorded"
                        .formatted(range.first(), range.last()),
                List.of(range));
    }

    private void checkWatermark(List<RepositoryProblem> problems) {
        known.watermark()
                .backup()
                .filter(id -> !backups.unread().backups().contains(id))
                .filter(id ->
                        backups.backups().stream()
                                .noneMatch(at -> at.id().equals(id) && at.trusted()))
                .ifPresent(id ->
                        problems.add(
                                new RepositoryProblem(
                                        id.toString(),
                                        "this manager took the backup, but it is missing: it was"
                                                + " deleted, or the backup store was rolled back",
                                        List.of())));
        known.watermark()
                .archived()
                .ifPresent(watermark -> {
                    long last = log.lastRevision(watermark.lineage());
                    if (last < watermark.revision()
                            && !log.unread()
                                    .hasRevision(watermark.lineage(), watermark.revision())) {
                        var lost = "the end of the archive is missing";
                        problems.add(
                                new RepositoryProblem(
                                        place(watermark.lineage()),
                                        "the archive reached revision %d, but the backup store ends at %d: segments were deleted, or the store was rolled back"
                                                .formatted(watermark.revision(), last),
                                        window.missingFrom(
                                                new MissingRange(
                                                        watermark.lineage(),
                                                        last + 1,
                                                        watermark.revision(),
                                                        List.of(lost)))));
                    }
                });
    }
}
