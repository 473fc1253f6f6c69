package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.inspect.DoubtfulChanges;
import dev.quorate.backup.inspect.TimeBounds;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.restore.plan.Resolution.Chosen;
import dev.quorate.restore.plan.Resolution.Unreachable;
import dev.quorate.restore.plan.TimeSearch.Found;
import dev.quorate.restore.plan.TimeSearch.Outside;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// Resolves a target to a revision and a restore chain. Corrupt, unsigned and untrusted backups are
/// reported and never selected.
///
/// @param live the revision of the running cluster; empty if it was not queried or did not respond
public record RestorePointResolver(
        RestorableCatalog catalog,
        LogSearch log,
        SnapshotHistorySearch bases,
        DigestSearch digests,
        Optional<LiveRevision> live,
        InstantSource clock) {

    /// A resolved revision that may still turn out to have no chain.
    private record Resolved(
            LineageId lineage,
            long revision,
            Optional<RevisionTime> moment,
            List<String> explanation) {}

    /// @throws OperatorException [Failure#TARGET_UNREACHABLE] if there are no backups,
    ///   [Failure#WRONG_KEY] if the signer is untrusted, [Failure#MISMATCH] if the backup is
    ///   corrupt
    public Resolution resolve(RestoreTarget target) throws IOException, InterruptedException {
        var filter = new BackupFilter(catalog);
        if (target instanceof RestoreTarget.Revision
                || target instanceof RestoreTarget.Time
                || (target instanceof RestoreTarget.Newest && catalog.afterKeyLoss().isPresent())) {
            filter.requireAnyBase();
        } else if (!(target instanceof RestoreTarget.Snapshot
                || target instanceof RestoreTarget.File)) {
            filter.requireAny();
        }
        Resolution resolution =
                switch (target) {
                    case RestoreTarget.Snapshot(var id) -> whole(target, filter.named(id));
                    case RestoreTarget.File _ -> whole(target, filter.only());
                    case RestoreTarget.Latest _, RestoreTarget.Newest _ -> latest(target);
                    case RestoreTarget.Revision revision -> revision(revision);
                    case RestoreTarget.Time time -> time(time);
                    case RestoreTarget.BeforeDelete deleted -> beforeDelete(deleted);
                };
        return withTimes(resolution);
    }

    /// Gives the nearest points of a refusal their times.
    public Resolution withTimes(Resolution resolution) {
        if (!(resolution instanceof Unreachable refusal)) {
            return resolution;
        }
        return new Unreachable(
                refusal.failure(),
                refusal.code(),
                refusal.problem(),
                refusal.catalog(),
                refusal.before().map(point -> point.timed(catalog, log)),
                refusal.after().map(point -> point.timed(catalog, log)));
    }

    /// Refuses a point whose users and roles may be from after the target. Only a restore of the
    /// whole cluster needs this check.
    public Resolution requireUsers(Resolution resolution) {
        if (!(resolution instanceof Chosen(var point))
                || !point.users().newer()
                || catalog.log().mismatchAllowed()) {
            return resolution;
        }
        return new Unreachable(
                Failure.TARGET_UNREACHABLE,
                ErrorCode.USERS_UNKNOWN,
                "cannot restore the whole cluster at revision %d, because its %s"
                        .formatted(point.revision(), point.users().loss().orElseThrow()),
                catalog,
                Optional.empty(),
                Optional.empty());
    }

    /// Resolves the backup and revision that an interrupted restore used.
    public RestorePoint resume(RestoreTarget target, String baseId, long revision)
            throws IOException, InterruptedException {
        // A file's ID changes with its modification time.
        var base =
                target instanceof RestoreTarget.File
                        ? new BackupFilter(catalog).only()
                        : new BackupFilter(catalog).named(baseId);
        var chain =
                revision < base.manifest().revision()
                        ? Optional.of(new RestoreChain(base, revision, List.of()))
                        : catalog.from(base, revision);
        return chosen(target, chain.orElseThrow(() -> gone(baseId, revision))).orThrow();
    }

    /// Resolves the revision that an interrupted restore selected, using the best chain available
    /// now.
    public RestorePoint resume(RestoreTarget target, LineageId lineage, long revision)
            throws IOException {
        new BackupFilter(catalog).requireAnyBase();
        return at(
                        target,
                        lineage,
                        revision,
                        List.of(
                                "Resuming with revision %d, which the interrupted restore selected."
                                        .formatted(revision)))
                .orThrow();
    }

    /// Resolves `--before-delete` for a deletion that began before the key was removed.
    ///
    /// @param reason says when it began
    public Resolution beforeDeletion(
            RestoreTarget.BeforeDelete target,
            LineageId lineage,
            long revision,
            List<String> reason)
            throws IOException {
        return new DeletionResolver(this, target).at(lineage, revision, reason);
    }

    /// Resolves a target whose revision the caller has determined.
    Resolution at(RestoreTarget target, LineageId lineage, long revision, List<String> explanation)
            throws IOException {
        return take(target, new Resolved(lineage, revision, Optional.empty(), explanation));
    }

    /// Returns the same point with another chain.
    public RestorePoint withChain(RestorePoint point, RestoreChain chain) throws IOException {
        return new RestorePoint(
                point.target(),
                chain,
                point.time(),
                point.lost(),
                new UserEvidence(catalog, log, point.target(), chain).compare(),
                point.explanation(),
                ChainWarnings.of(catalog, chain));
    }

    private OperatorException gone(String baseId, long revision) {
        return ErrorCode.SEGMENTS_MISSING.error(
                "the archive no longer leads from backup %s to revision %d"
                        .formatted(baseId, revision),
                Subcommand.BACKUP_STATUS.on(catalog.backups().cluster()));
    }

    /// Refuses if newer data is missing, so that deleting objects cannot make an older point pass
    /// as the latest.
    private Resolution latest(RestoreTarget target) throws IOException {
        if (catalog.window().undecided()) {
            return historyReplaced();
        }
        Optional<RestoreChain> fewerKeys = catalog.afterKeyLoss();
        if (fewerKeys.isPresent() && target instanceof RestoreTarget.Latest) {
            return suspectKeyCount(fewerKeys.get());
        }
        Range newest =
                fewerKeys
                        .map(chain -> catalog.lastRange(chain.lineage()))
                        .or(catalog::newestRange)
                        .orElseThrow();
        long archived = catalog.log().lastRevision(newest.lineage());
        if (archived > newest.last()
                && mismatchAt(Wanted.of(newest.lineage(), archived)).isPresent()) {
            return unreachable(Wanted.of(newest.lineage(), archived), "revision " + archived);
        }
        var later = new UnreachableRevisions(catalog, newest).describe();
        if (later.isEmpty()
                && target instanceof RestoreTarget.Latest
                && catalog.pendingSegments() > 0) {
            return new Unreachable(
                    Failure.MISMATCH,
                    ErrorCode.LATEST_NOT_RESTORABLE,
                    "cannot restore the latest point: the backup store ends at revision %d"
                            .formatted(newest.last()),
                    catalog,
                    Optional.of(NearestPoint.endOf(newest)),
                    Optional.empty());
        }
        if (later.isEmpty()) {
            return take(
                    target,
                    new Resolved(newest.lineage(), newest.last(), Optional.empty(), List.of()));
        }
        return new Unreachable(
                Failure.MISMATCH,
                ErrorCode.LATEST_NOT_RESTORABLE,
                "cannot restore the latest point: %s, but the backup store can restore only up to revision %d; %s"
                        .formatted(
                                later.get(),
                                newest.last(),
                                blocker(newest, Long.MAX_VALUE)
                                        .map(object -> object.key() + " " + object.reason())
                                        .orElse(
                                                "objects were deleted, the store was rolled back,"
                                                        + " or a snapshot is still in progress")),
                catalog,
                Optional.of(NearestPoint.endOf(newest)),
                Optional.empty());
    }

    private Unreachable historyReplaced() {
        Range earlier = catalog.newestRange().orElseThrow();
        return new Unreachable(
                Failure.REFUSED,
                ErrorCode.HISTORY_REPLACED,
                "cannot tell which point is the latest: the cluster was restored or re-created outside Quorate, and its later backups do not continue revision %d"
                        .formatted(earlier.last()),
                catalog,
                Optional.of(NearestPoint.endOf(earlier)),
                catalog.undecided().stream().findFirst().map(NearestPoint::endOf));
    }

    /// Only the operator knows whether the keys were deleted on purpose.
    private Unreachable suspectKeyCount(RestoreChain newest) {
        return new Unreachable(
                Failure.REFUSED,
                ErrorCode.LATEST_SUSPECT,
                "cannot tell which point is the latest: revision %d needs the suspect backup %s, in which %s"
                        .formatted(
                                newest.revision(),
                                newest.base().id(),
                                newest.base().suspicions().getFirst().message()),
                catalog,
                catalog.newestRange().map(NearestPoint::endOf),
                Optional.of(NearestPoint.endOf(catalog.lastRange(newest.lineage()))));
    }

    private Resolution whole(RestoreTarget target, Backup backup) throws IOException {
        return chosen(target, new RestoreChain(backup, backup.manifest().revision(), List.of()));
    }

    private Resolution revision(RestoreTarget.Revision target) throws IOException {
        var revision = target.revision();
        // A suggested command names its point like this, and an import is in no recovery window.
        for (Backup backup : catalog.backups().backups()) {
            if (backup.lineage().imported()
                    && target.lineage().equals(Optional.of(backup.lineage()))
                    && backup.manifest().revision() == revision) {
                return whole(target, new BackupFilter(catalog).named(backup.id().toString()));
            }
        }
        var wanted = new Wanted(target.lineage(), revision);
        var ranges = catalog.window();
        var lineages =
                catalog.lineages().stream()
                        .filter(lineage -> ranges.find(lineage, revision).isPresent())
                        .filter(wanted::fits)
                        .toList();
        // Of lineages with the same data, that of an emptied cluster is the last choice.
        lineages = catalog.withoutLost(lineages);
        // An older lineage must not stand in for a revision that a mismatch refuses.
        if (lineages.isEmpty() || mismatchAt(wanted).isPresent()) {
            return unreachable(
                    wanted,
                    "revision %d%s"
                            .formatted(
                                    revision,
                                    target.lineage().map(of -> " of lineage " + of).orElse("")));
        }
        Optional<SharedRevision.Doubt> doubt =
                target.lineage().isEmpty() ? doubtAbout(revision) : Optional.empty();
        if (doubt.isEmpty() && target.lineage().isEmpty()) {
            doubt = live.flatMap(new SharedRevision(catalog, revision)::doubt);
        }
        if (doubt.isPresent()) {
            return ambiguous(revision, doubt.get());
        }
        var explanation = new ArrayList<String>();
        if (lineages.size() > 1) {
            explanation.add(
                    "Revision %d has the same data in %d lineages. Using the most recent, %s."
                            .formatted(revision, lineages.size(), lineages.getFirst()));
        } else if (!lineages.getFirst().equals(catalog.lineages().getFirst())) {
            explanation.add(
                    "Revision %d belongs to lineage %s, which is not the most recent."
                            .formatted(revision, lineages.getFirst()));
        }
        return take(
                target, new Resolved(lineages.getFirst(), revision, Optional.empty(), explanation));
    }

    /// Returns why a revision needs a lineage, if it does.
    public Optional<SharedRevision.Doubt> doubtAbout(long revision) throws IOException {
        return new SharedRevision(catalog, revision).doubt(digests);
    }

    private Unreachable ambiguous(long revision, SharedRevision.Doubt doubt) {
        List<LineageId> lineages = doubt.lineages();
        return new Unreachable(
                Failure.TARGET_UNREACHABLE,
                ErrorCode.REVISION_AMBIGUOUS,
                doubt.problem(),
                catalog,
                Optional.of(new NearestPoint(lineages.getLast(), revision, Optional.empty())),
                Optional.of(new NearestPoint(lineages.getFirst(), revision, Optional.empty())));
    }

    private TimeSearch.Answer search(Instant time) throws IOException {
        // A mismatch concerns the data, not the times. The revision is refused afterward.
        var timed = catalog.withLog(catalog.log().withMismatchAllowed(true));
        return new TimeSearch(timed, log, live, clock).at(time);
    }

    /// The lowest and the highest revision that the cluster may have had at a time.
    ///
    /// @param lowest empty before the first backup
    /// @param highest empty after the last backup
    public record RevisionsAt(Optional<NearestPoint> lowest, Optional<NearestPoint> highest) {
        /// Returns whether the backups have both revisions, and changes between them.
        public boolean isRange() {
            return lowest.isPresent()
                    && highest.isPresent()
                    && lowest.get().revision() != highest.get().revision();
        }

        private static RevisionsAt of(LineageId lineage, long lowest, long highest) {
            return new RevisionsAt(
                    Optional.of(new NearestPoint(lineage, lowest, Optional.empty())),
                    Optional.of(new NearestPoint(lineage, highest, Optional.empty())));
        }

        private static RevisionsAt of(TimeSearch.Ambiguous answer) {
            RevisionRange range = answer.candidates();
            return of(range.lineage(), range.first(), range.last());
        }
    }

    /// Returns what the backups know about the revision at a time. It need not be restorable.
    public RevisionsAt revisionsAt(Instant time) throws IOException {
        return switch (search(time)) {
            case Found found when found.doubt().isPresent() -> RevisionsAt.of(found.doubt().get());
            case Found found -> RevisionsAt.of(found.lineage(), found.revision(), found.revision());
            case TimeSearch.Ambiguous answer -> RevisionsAt.of(answer);
            case Outside(var before, var after) -> new RevisionsAt(before, after);
        };
    }

    private Unreachable ambiguous(Instant time, TimeSearch.Ambiguous answer) {
        long first = answer.candidates().first();
        long last = answer.candidates().last();
        return new Unreachable(
                Failure.TARGET_UNREACHABLE,
                ErrorCode.TIME_AMBIGUOUS,
                "cannot tell which revision the cluster had at %s: %s, so the time may mean any revision from %d to %d"
                        .formatted(Text.exactTime(time), answer.cause(), first, last),
                catalog,
                Optional.of(
                        new NearestPoint(answer.candidates().lineage(), first, Optional.empty())),
                Optional.of(
                        new NearestPoint(answer.candidates().lineage(), last, Optional.empty())));
    }

    /// Refuses an ambiguous time, unless it only bounds a listing.
    private Resolution inDoubt(RestoreTarget.Time target, TimeSearch.Ambiguous answer)
            throws IOException {
        RevisionRange candidates = answer.candidates();
        LineageId lineage = candidates.lineage();
        var doubtful = new RevisionRange(lineage, candidates.first() + 1, candidates.last());
        List<String> included = List.of(DoubtfulChanges.note(List.of(doubtful)));
        return switch (target.reading()) {
            case EXACT -> ambiguous(target.at(), answer);
            case EARLIEST -> at(target, lineage, candidates.first(), included);
            case LATEST -> at(target, lineage, candidates.last(), included);
        };
    }

    private Resolution found(RestoreTarget.Time target, Found found) throws IOException {
        if (found.doubt().isPresent()) {
            return inDoubt(target, found.doubt().get());
        }
        return take(
                target,
                new Resolved(
                        found.lineage(),
                        found.revision(),
                        found.last(),
                        TimeExplanation.of(target.at(), found)));
    }

    private Resolution time(RestoreTarget.Time target) throws IOException {
        return switch (search(target.at())) {
            case Found found -> found(target, found);
            case TimeSearch.Ambiguous answer -> inDoubt(target, answer);
            case Outside outside when isRestorableBetween(outside) ->
                    betweenSnapshots(target, outside);
            case Outside(var before, var after) ->
                    new Unreachable(
                            Failure.TARGET_UNREACHABLE,
                            outside(before.isPresent() && after.isPresent()),
                            "cannot restore to %s: the recovery window does not cover that time%s"
                                    .formatted(
                                            Text.exactTime(target.at()), ifInFuture(target.at())),
                            catalog,
                            before,
                            after);
        };
    }

    private boolean isRestorableBetween(Outside points) {
        Optional<NearestPoint> before = points.before();
        Optional<NearestPoint> after = points.after();
        if (before.isEmpty() || after.isEmpty()) {
            return false;
        }
        LineageId lineage = before.get().lineage();
        return lineage.equals(after.get().lineage())
                && before.get().revision() < after.get().revision()
                && catalog.window()
                        .find(lineage, before.get().revision())
                        .filter(range -> range.contains(after.get().revision()))
                        .isPresent();
    }

    /// Resolves a time whose changes are only in the history of the later snapshot.
    private Resolution betweenSnapshots(RestoreTarget.Time target, Outside points)
            throws IOException {
        NearestPoint before = points.before().orElseThrow();
        NearestPoint after = points.after().orElseThrow();
        var bounds = new TimeBounds(before.at().orElseThrow(), after.at().orElseThrow());
        var candidates = new RevisionRange(before.lineage(), before.revision(), after.revision());
        if (!bounds.isExact()) {
            return inDoubt(target, TimeSearch.Ambiguous.within(candidates, bounds));
        }
        long revision =
                target.reading() == RestoreTarget.Reading.LATEST
                        ? after.revision()
                        : before.revision();
        String explanation =
                "%s resolves to revision %d.".formatted(Text.exactTime(target.at()), revision);
        return at(target, before.lineage(), revision, List.of(explanation));
    }

    /// Returns a clause for a time that has not come yet, which usually has the wrong time zone.
    private String ifInFuture(Instant time) {
        Instant now = clock.instant();
        return time.isAfter(now)
                ? ", which is in the future (it is now %s)".formatted(Text.time(now))
                : "";
    }

    private Resolution beforeDelete(RestoreTarget.BeforeDelete target)
            throws IOException, InterruptedException {
        var limit = target.before().map(RestoreTarget.Time::at);
        if (limit.isPresent() && search(limit.get()) instanceof TimeSearch.Ambiguous answer) {
            return ambiguous(limit.get(), answer);
        }
        return new DeletionResolver(this, target).resolve();
    }

    static ErrorCode outside(boolean inGap) {
        return inGap ? ErrorCode.TARGET_IN_GAP : ErrorCode.TARGET_OUTSIDE_WINDOW;
    }

    private Resolution take(RestoreTarget target, Resolved resolved) throws IOException {
        var chain = catalog.chain(resolved.lineage(), resolved.revision(), target.time());
        if (chain.isPresent()) {
            return chosen(target, chain.get(), resolved);
        }
        return unreachable(
                Wanted.of(resolved.lineage(), resolved.revision()),
                resolved.explanation().isEmpty()
                        ? "revision %d".formatted(resolved.revision())
                        : resolved.explanation().getFirst()
                                + " Revision %d".formatted(resolved.revision()));
    }

    private Resolution chosen(RestoreTarget target, RestoreChain chain) throws IOException {
        return chosen(
                target,
                chain,
                new Resolved(chain.lineage(), chain.revision(), Optional.empty(), List.of()));
    }

    private Resolution chosen(RestoreTarget target, RestoreChain chain, Resolved resolved)
            throws IOException {
        Optional<RevisionTime> known = resolved.moment();
        var moment =
                known.isPresent() || chain.segments().isEmpty()
                        ? known
                        : log.revisionTime(chain.lineage(), chain.revision());
        return new Chosen(
                new RestorePoint(
                        target,
                        chain,
                        moment,
                        new DataLossEstimate(catalog, log, live).after(chain),
                        new UserEvidence(catalog, log, target, chain).compare(),
                        resolved.explanation(),
                        ChainWarnings.of(catalog, chain)));
    }

    private Unreachable unreachable(Wanted wanted, String what) {
        long revision = wanted.revision();
        var ranges =
                catalog.window().ranges().stream()
                        .filter(range -> wanted.fits(range.lineage()))
                        .toList();
        var before =
                nearest(ranges, range -> range.last() < revision ? range.last() : Long.MIN_VALUE);
        var after =
                nearest(
                        ranges,
                        range -> range.first() > revision ? -range.first() : Long.MIN_VALUE);
        var nearestBefore = before.map(NearestPoint::endOf);
        var nearestAfter =
                after.map(range ->
                        new NearestPoint(range.lineage(), range.first(), Optional.empty()));
        var mismatch = mismatchAt(wanted);
        if (mismatch.isPresent()) {
            return new Unreachable(
                    Failure.MISMATCH,
                    ErrorCode.ARCHIVE_MISMATCH,
                    "cannot restore revision %d: %s"
                            .formatted(
                                    revision, HistoryFindings.Mismatch.of(mismatch.get()).text()),
                    catalog,
                    nearestBefore,
                    nearestAfter);
        }
        var inGap = before.isPresent() && after.isPresent();
        var blocker = before.flatMap(range -> blocker(range, revision));
        return new Unreachable(
                blocker.isPresent() ? Failure.MISMATCH : Failure.TARGET_UNREACHABLE,
                outside(inGap),
                what
                        + (inGap
                                ? " is in a gap in the recovery window" + reason(wanted)
                                : " is outside the recovery window")
                        + blocker.map(object -> "; %s %s".formatted(object.key(), object.reason()))
                                .orElse(""),
                catalog,
                nearestBefore,
                nearestAfter);
    }

    /// Returns the mismatch that alone keeps a revision from being restored.
    private Optional<Gap> mismatchAt(Wanted wanted) {
        long revision = wanted.revision();
        if (catalog.log().mismatchAllowed()) {
            return Optional.empty();
        }
        var allowing = catalog.withLog(catalog.log().withMismatchAllowed(true));
        return catalog.lineages().stream()
                .filter(wanted::fits)
                .flatMap(lineage -> allowing.chain(lineage, revision).stream())
                .findFirst()
                .flatMap(chain ->
                        catalog.log()
                                .mismatch(
                                        chain.lineage(),
                                        chain.base().manifest().revision() + 1,
                                        revision));
    }

    /// Finds an unusable object where the segments between a range and the revision should be.
    private Optional<Unusable> blocker(Range before, long revision) {
        return catalog.log().problems().stream()
                .filter(object ->
                        object.revisions()
                                .filter(of ->
                                        of.lineage().equals(before.lineage())
                                                && of.last() > before.last()
                                                && of.first() <= revision)
                                .isPresent())
                .findFirst();
    }

    /// A revision in one lineage, or in any.
    private record Wanted(Optional<LineageId> lineage, long revision) {
        static Wanted of(LineageId lineage, long revision) {
            return new Wanted(Optional.of(lineage), revision);
        }

        boolean fits(LineageId other) {
            return lineage.isEmpty() || lineage.get().equals(other);
        }
    }

    private String reason(Wanted wanted) {
        long revision = wanted.revision();
        return catalog.window().missing().stream()
                .filter(hole -> wanted.fits(hole.lineage()))
                .filter(hole -> hole.first() <= revision && revision <= hole.last())
                .findFirst()
                .map(hole ->
                        ", revisions %d to %d%s"
                                .formatted(
                                        hole.first(),
                                        hole.last(),
                                        hole.reasons().isEmpty()
                                                ? ""
                                                : ": " + String.join("; ", hole.reasons())))
                .orElse("");
    }

    /// @param closeness higher for nearer ranges; `Long.MIN_VALUE` excludes a range
    private static Optional<Range> nearest(List<Range> ranges, ToLongFunction<Range> closeness) {
        return ranges.stream()
                .filter(range -> closeness.applyAsLong(range) != Long.MIN_VALUE)
                .max(Comparator.comparingLong(closeness));
    }
}
