package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.TargetResolver;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.restore.plan.NearestPoint;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver.RevisionsAt;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.SharedRevision;
import dev.quorate.restore.revert.ChangeCollector;
import dev.quorate.restore.revert.RevertAdvice;
import dev.quorate.restore.revert.RevertCommands;
import dev.quorate.restore.revert.RevertWindow;
import dev.quorate.restore.revert.RunningHistory;
import dev.quorate.restore.revert.WindowBounds;
import dev.quorate.restore.revert.WindowReader;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Resolves a window to revisions of the running cluster's history, from one listing of the
/// backups.
final class WindowResolver {
    private final TargetResolver targets;

    /// The backups of all branches.
    private final Catalog all;

    private final KeyHistory keys;
    private final RunningHistory running;
    private final RevertAdvice advice;

    /// A cache, because each search for a time downloads segments.
    private final Map<Instant, RevisionsAt> searched = new HashMap<>();

    WindowResolver(
            TrustedHistory history,
            RevertCommands commands,
            RevertWindow named,
            ProgressListener progress,
            TransferListener transfer)
            throws IOException, InterruptedException {
        this.targets = TargetResolver.forKeys(history, new RestoreTarget.Newest(), progress);
        this.all = history.all().backups();
        RestorableCatalog catalog = targets.catalog();
        List<LineageId> lineages = catalog.lineages();
        this.advice = new RevertAdvice(commands, named, lineages.size() > 1);
        if (lineages.isEmpty()) {
            throw advice.notBackedUp(
                    "cluster %s has no usable backup".formatted(history.name()), Remedy.repeat());
        }
        this.keys = history.keys(catalog.history(), transfer);
        this.running = RunningHistory.of(catalog.history(), keys.timeline(), lineages.getFirst());
    }

    RunningHistory running() {
        return running;
    }

    RevertAdvice advice() {
        return advice;
    }

    /// Returns the newest state in the backups, which the running cluster must have passed through.
    RecordedState end() {
        return targets.catalog().history().states(running.current().lineage()).stream()
                .max(RecordedState.BY_REVISION)
                .orElseThrow();
    }

    /// Returns whether the backups reach the end of a window.
    boolean reaches(RevertWindow window) throws IOException {
        return switch (window) {
            case RevertWindow.Times times ->
                    !times.untilNow() && endOf(times.until()).highest().isPresent();
            case RevertWindow.AfterBackup after -> reaches(timesOf(after, start(after)));
            case RevertWindow.Revisions revisions -> revisions.last() <= running.current().last();
            case RevertWindow.Operation _ -> throw unresolved();
        };
    }

    /// Returns whether an end of a window may mean several revisions. A snapshot can be seconds
    /// ahead of the archive, which then has their times soon.
    boolean hasEndInDoubt(RevertWindow window) throws IOException {
        return switch (window) {
            case RevertWindow.Times times ->
                    startOf(times).isRange() || endOf(times.until()).isRange();
            case RevertWindow.AfterBackup after -> endOf(after.until()).isRange();
            case RevertWindow.Revisions _, RevertWindow.Operation _ -> false;
        };
    }

    /// A change at exactly either end is inside.
    private RevisionsAt startOf(RevertWindow.Times times) throws IOException {
        return revisionsAt(times.since().minusNanos(1));
    }

    /// Output shows the time of a change to the millisecond, and the archive has finer ones.
    private RevisionsAt endOf(Instant until) throws IOException {
        return revisionsAt(until.truncatedTo(ChronoUnit.MILLIS).plusNanos(999_999));
    }

    private RevisionsAt revisionsAt(Instant time) throws IOException {
        RevisionsAt found = searched.get(time);
        if (found == null) {
            found = targets.points().revisionsAt(time);
            searched.put(time, found);
        }
        return found;
    }

    /// @param live the revision of the running cluster
    /// @param liveAt when it was read
    WindowBounds resolve(RevertWindow window, long live, Instant liveAt) throws IOException {
        return switch (window) {
            case RevertWindow.Times times -> resolveTimes(times, startOf(times), live, liveAt);
            case RevertWindow.AfterBackup after -> {
                // Only the revision is exact: a snapshot may have changes from after its time.
                Backup backup = start(after);
                var point =
                        Optional.of(
                                new NearestPoint(
                                        backup.lineage(),
                                        backup.id().revision(),
                                        Optional.empty()));
                yield resolveTimes(
                        timesOf(after, backup), new RevisionsAt(point, point), live, liveAt);
            }
            case RevertWindow.Revisions revisions -> resolveRevisions(revisions, live);
            case RevertWindow.Operation _ -> throw unresolved();
        };
    }

    private static IllegalArgumentException unresolved() {
        return new IllegalArgumentException(
                "only the cluster's history has the revisions of an operation");
    }

    private Backup start(RevertWindow.AfterBackup window) {
        Backup backup = all.find(window.backup());
        if (!backup.canBeBase()) {
            throw ErrorCode.UNSAFE.error(
                    "cannot revert from backup %s: it is damaged, imported or untrusted, or other data contradicts it"
                            .formatted(backup.id()),
                    Subcommand.BACKUP_SHOW.on(advice.cluster()).with(backup.id()));
        }
        // The sides of a fork can have the same lineage and revisions.
        if (targets.catalog().backups().backups().stream()
                .map(Backup::manifest)
                .noneMatch(backup.manifest()::equals)) {
            throw ErrorCode.WINDOW_NOT_IN_HISTORY.error(
                    "cannot revert from backup %s: it belongs to another branch of the history"
                            .formatted(backup.id()),
                    Subcommand.BACKUP_STATUS.on(advice.cluster()).comment("lists the branches"));
        }
        return backup;
    }

    private RevertWindow.Times timesOf(RevertWindow.AfterBackup window, Backup start) {
        Instant takenAt = start.id().takenAt();
        if (!window.untilNow() && window.until().isBefore(takenAt)) {
            throw ErrorCode.USAGE.error(
                    "--until %s is before backup %s"
                            .formatted(Text.time(window.until()), start.id()),
                    advice.commands().revert().with("--from-backup", start.id(), "--until", "now"));
        }
        return new RevertWindow.Times(takenAt, window.until(), window.untilNow());
    }

    private WindowBounds resolveTimes(
            RevertWindow.Times times, RevisionsAt start, long live, Instant liveAt)
            throws IOException {
        var now = new NearestPoint(running.current().lineage(), live, Optional.of(liveAt));
        RevisionsAt end =
                times.untilNow()
                        ? new RevisionsAt(Optional.of(now), Optional.of(now))
                        : endOf(times.until());
        Optional<WindowBounds> bounds = running.place(start, end, now);
        if (bounds.isEmpty()) {
            long first = start.highest().orElse(now).revision() + 1;
            // The same numbers mean other changes in a lineage that the cluster does not continue.
            long last =
                    end.lowest()
                            .filter(point -> running.includes(point.lineage()))
                            .map(NearestPoint::revision)
                            .orElse(0L);
            throw advice.acrossRestore(running.within(first, last, live));
        }
        return bounds.get();
    }

    private WindowBounds resolveRevisions(RevertWindow.Revisions revisions, long live)
            throws IOException {
        if (revisions.lineage().isEmpty()) {
            Optional<SharedRevision.Doubt> doubt = targets.points().doubtAbout(revisions.last());
            if (doubt.isPresent()) {
                throw advice.ambiguous(revisions, doubt.get(), running, live);
            }
        }
        Optional<WindowBounds> bounds = running.place(revisions, live);
        if (bounds.isPresent()) {
            return bounds.get();
        }
        List<RevisionRange> usable = running.within(revisions.first(), revisions.last(), live);
        if (revisions.last() > live && !advice.severalLineages()) {
            throw ErrorCode.TARGET_OUTSIDE_WINDOW.error(
                    "revision %d does not exist: cluster %s is at revision %d"
                            .formatted(revisions.last(), advice.cluster(), live),
                    usable.isEmpty() ? advice.log() : advice.revert(usable.getLast()));
        }
        throw advice.acrossRestore(
                revisions.lineage().isPresent()
                        ? usable.stream()
                                .filter(part -> part.lineage().equals(revisions.lineage().get()))
                                .toList()
                        : usable);
    }

    WindowReader reader(WindowBounds bounds, ChangeCollector changes, long sizeMax) {
        return new WindowReader(keys, running, bounds, advice, changes, sizeMax);
    }
}
