package dev.quorate.backup.retention;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BackupCorruption;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupDeleter;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.verify.LogEventSource;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Plans and performs the removal of expired backups and segments.
///
/// Removed revisions are recorded as a gap before they are deleted. The backup that supersedes them
/// is rechecked in the store throughout, because listings can be stale and an earlier run may have
/// been interrupted.
public final class Pruner {
    /// Longer than any upload that is still making progress.
    private static final Duration ORPHAN_AGE_MIN = Duration.ofHours(24);

    private final BackupRepository backups;
    private final ChangeLog log;
    private final SigningKey key;
    private final RetentionPolicy policy;
    private final InstantSource clock;
    private Optional<StoredClusterState> state = Optional.empty();
    private Optional<Path> scratch = Optional.empty();

    public Pruner(
            BackupRepository backups,
            ChangeLog log,
            SigningKey key,
            RetentionPolicy policy,
            InstantSource clock) {
        this.backups = backups;
        this.log = log;
        this.key = key;
        this.policy = policy;
        this.clock = clock;
    }

    /// Records removals in the cluster's state, so that they are not reported as a loss.
    public Pruner recordingIn(StoredClusterState cluster) {
        state = Optional.of(cluster);
        return this;
    }

    /// Enables [Thinning].
    ///
    /// @param directory the scratch directory for verifying the objects that replace a snapshot
    public Pruner thinningIn(Path directory) {
        scratch = Optional.of(directory);
        return this;
    }

    /// The result of a prune.
    ///
    /// @param bytes the total size of the removed objects
    /// @param postponed the number of expired backups left for a later run, or else of segments
    /// @param corrupt the problems that kept snapshots from being thinned
    public record Result(
            List<Manifest> backups,
            int segments,
            int orphans,
            long bytes,
            int postponed,
            List<String> corrupt) {
        public Result {
            backups = List.copyOf(backups);
        }

        public static final Result NOTHING = new Result(List.of(), 0, 0, 0, 0, List.of());
    }

    /// Plans a prune without changing the store.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the plan would break the recovery window,
    ///   which indicates a bug in a retention rule
    public PrunePlan plan() throws IOException {
        return plan(Instant.MAX);
    }

    /// @param cutoff the cutoff; backups and changes from this time on are retained for now
    private PrunePlan plan(Instant cutoff) throws IOException {
        var now = clock.instant();
        var history = mainHistory();
        var catalog = history.backups();
        var segments = history.log();
        var own =
                catalog.backups().stream()
                        .filter(backup -> backup.signatureStatus().isSignedBy(key.verifyingKey()))
                        .collect(
                                Collectors.toMap(
                                        backup -> candidate(backup, catalog), Function.identity()));
        var backupPlan = policy.plan(own.keySet(), now).upTo(cutoff);
        var start = policy.windowStart(own.keySet(), now);
        var logPlan =
                SegmentRetentionPlan.of(
                        policy,
                        own.keySet(),
                        segments,
                        start.isBefore(cutoff) ? start : cutoff,
                        now);
        if (scratch.isPresent()) {
            backupPlan =
                    new Thinning(
                                    own,
                                    segments.without(logPlan.removed()).runs(),
                                    history.evidence())
                            .apply(backupPlan, policy.thinnable(backupPlan, cutoff, now));
        }
        var plan =
                new PrunePlan(
                        backupPlan,
                        own,
                        logPlan,
                        catalog.orphans().stream()
                                .filter(orphan ->
                                        orphan.modified().isBefore(now.minus(ORPHAN_AGE_MIN)))
                                .toList(),
                        RecoveryWindow.of(catalog, segments, key.verifyingKey()),
                        after(catalog, segments, own, backupPlan, logPlan));
        requireWindow(plan, now);
        return plan;
    }

    /// Returns the history that retention applies to. The objects of other branches stay, and never
    /// take the place of the cluster's own.
    ///
    /// @throws OperatorException [ErrorCode#HISTORY_FORKED] until an operator has chosen a branch
    private StoredHistory mainHistory() throws IOException {
        var stored = StoredHistory.read(backups, log, key.verifyingKey());
        stored.requireKnownLineages("cannot prune");
        var branches = Branches.of(stored);
        var ownLineage = Optional.<LineageId>empty();
        if (state.isPresent()) {
            ownLineage =
                    CurrentLineage.read(state.get()).map(last -> new LineageId(last.lineage()));
        }
        if (!branches.undecided().isEmpty()) {
            throw forked("the backups have branches with different data, and none is chosen");
        }
        if (ownLineage.filter(stored.lineages()::abandoned).isPresent()) {
            throw forked(
                    "an operator has chosen another branch of the backups than this manager's");
        }
        return branches.main();
    }

    private OperatorException forked(String cause) {
        return ErrorCode.HISTORY_FORKED.error(
                "cannot prune: " + cause,
                "Nothing was removed.",
                Subcommand.BACKUP_STATUS.on(backups.cluster()).comment("lists the branches"));
    }

    private static RetentionCandidate candidate(Backup backup, Catalog catalog) {
        if (backup.lineage().imported()) {
            return new RetentionCandidate(
                    backup.id(), backup.lineage(), VerificationState.IMPORTED, backup.held());
        }
        var state =
                !backup.level().verified() || catalog.hasUnreadCorruption(backup)
                        ? VerificationState.UNVERIFIED
                        : backup.manifest().suspect()
                                ? VerificationState.SUSPECT
                                : VerificationState.VERIFIED;
        return new RetentionCandidate(backup.id(), backup.lineage(), state, backup.held());
    }

    private RecoveryWindow after(
            Catalog catalog,
            LogCatalog segments,
            Map<RetentionCandidate, Backup> own,
            RetentionPlan plan,
            SegmentRetentionPlan logPlan) {
        var left = catalog;
        for (var verdict : plan.removed()) {
            var backup = own.get(verdict.backup());
            if (backup != null) {
                left = left.without(backup);
            }
        }
        return RecoveryWindow.of(left, segments.without(logPlan.removed()), key.verifyingKey());
    }

    /// Checks independently of the retention rules that the recovery window stays intact.
    private void requireWindow(PrunePlan plan, Instant now) {
        var lost = plan.lostWithinWindow(policy, now);
        if (!lost.isEmpty()) {
            var first = lost.getFirst();
            throw ErrorCode.UNSAFE.error(
                    "cannot prune: revisions %d to %d of lineage %s are in the %s recovery window and would be lost"
                            .formatted(
                                    first.first(),
                                    first.last(),
                                    first.lineage(),
                                    Text.duration(policy.window())),
                    "Nothing was removed.",
                    Subcommand.BACKUP_STATUS.on(backups.cluster()));
        }
    }

    /// Performs a plan that an operator confirmed, possibly hours later. It plans again and removes
    /// nothing that was not in the confirmed plan.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the new plan would remove more
    public Result executeConfirmed(PrunePlan confirmed, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var plan = plan();
        if (!plan.isSubsetOf(confirmed)) {
            throw ErrorCode.CONFLICT
                    .error(
                            "cannot prune: the store changed after the plan was made, and more"
                                    + " would be removed now",
                            "Nothing was removed.",
                            Remedy.check("run the command again to review a new plan"))
                    .as(Failure.REFUSED);
        }
        return execute(plan, before);
    }

    /// Performs a plan.
    ///
    /// @param before checked before each side effect
    /// @throws OperatorException [Failure#REFUSED] if a backup that must be retained is missing
    public Result execute(PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        return execute(plan, 0, before);
    }

    private Result execute(PrunePlan plan, int waiting, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var removal = new BackupDeleter(backups, key.verifyingKey(), plan.anchors(), before);
        // Check before recording the gaps: once revisions are recorded as removed, their loss is no
        // longer reported.
        removal.requireRetained();
        var corrupt = verifyReplacements(plan, before);
        var expired = plan.expired().stream().filter(at -> !corrupt.containsKey(at)).toList();
        recordGaps(plan, before);
        if (!expired.isEmpty()) {
            before.pass();
            backups.recordPruned(expired, plan.catalogEntries().values(), key);
        }
        if (state.isPresent() && !expired.isEmpty()) {
            StoreInventory.pruning(state.get(), expired);
        }
        var removed = removal.remove(expired);
        var segments = removal.remove(log, plan.log().removed());
        long orphanBytes = 0;
        for (var orphan : plan.orphans()) {
            before.pass();
            orphanBytes +=
                    backups.deleteOrphans(List.of(orphan), clock.instant().minus(ORPHAN_AGE_MIN));
        }
        return new Result(
                removed,
                segments.size(),
                plan.orphans().size(),
                removed.stream().mapToLong(manifest -> manifest.stored().bytes()).sum()
                        + segments.stream().mapToLong(entry -> entry.segment().objectBytes()).sum()
                        + orphanBytes,
                waiting,
                corrupt.values().stream().distinct().sorted().toList());
    }

    /// Reads back and replays the snapshot and the segments that replace each thinned snapshot.
    ///
    /// @return the thinned snapshots that must stay, each with the problem that was found
    private Map<Manifest, String> verifyReplacements(PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var corrupt = new HashMap<Manifest, String>();
        var thinned = plan.thinned();
        if (thinned.isEmpty()) {
            return corrupt;
        }
        var directory = ScratchDirectory.at(scratch.orElseThrow());
        var catalog = mainHistory().log();
        var runs = catalog.runs();
        var intact = new HashSet<LogCatalog.Entry>();
        var byBase = new HashMap<Manifest, List<Manifest>>();
        for (var snapshot : thinned) {
            before.pass();
            var base = plan.retainedBefore(snapshot);
            var segments = Thinning.segments(base, snapshot, runs);
            if (segments.isEmpty()) {
                corrupt.put(
                        snapshot, "segments before backup %s are missing".formatted(snapshot.id()));
            }
            for (var entry : segments.orElse(List.of())) {
                var problem =
                        intact.contains(entry)
                                ? Optional.<String>empty()
                                : problemOf(entry, directory);
                if (problem.isPresent()) {
                    corrupt.put(snapshot, problem.get());
                    break;
                }
                intact.add(entry);
            }
            if (!corrupt.containsKey(snapshot)) {
                byBase.computeIfAbsent(base, _ -> new ArrayList<>()).add(snapshot);
            }
        }
        for (var group : byBase.entrySet()) {
            var base = group.getKey();
            if (!backups.decryptable(base)) {
                // Without an identity, the matching digests take the place of the replay.
                before.pass();
                problemOf(base, directory)
                        .ifPresent(problem ->
                                group.getValue()
                                        .forEach(snapshot -> corrupt.put(snapshot, problem)));
                continue;
            }
            var events = new LogEventSource(log, catalog, base.lineage(), directory);
            try (var replay = new ArchiveReplay(backups, base, events, directory)) {
                corrupt.putAll(unmatched(replay, group.getValue(), before));
            }
        }
        return corrupt;
    }

    private Optional<String> problemOf(LogCatalog.Entry entry, ScratchDirectory directory)
            throws IOException {
        try {
            return log.inspect(entry, directory).map(damage -> entry.key() + " " + damage);
        } catch (OperatorException failure) {
            return whyUnchecked(failure);
        }
    }

    private Optional<String> problemOf(Manifest base, ScratchDirectory directory)
            throws IOException, InterruptedException {
        try {
            return backups.inspect(
                            base, VerificationLevel.CHECKSUM, directory, TransferListener.none())
                    .map(BackupCorruption::text);
        } catch (OperatorException failure) {
            return whyUnchecked(failure);
        }
    }

    /// Only the thinning waits for a thaw or for scratch space. The rest of the prune may free that
    /// space.
    private static Optional<String> whyUnchecked(OperatorException failure) {
        if (failure instanceof UnreadableException || failure.code() == ErrorCode.SCRATCH_SPACE) {
            return Optional.of(failure.problem());
        }
        throw failure;
    }

    /// Compares every snapshot, because a match says nothing about the earlier ones: a wrong value
    /// leaves the hash once it is overwritten and compacted.
    ///
    /// @return the first snapshot that does not match, and all later ones. A restore of their
    ///   revisions would start from that snapshot, which may itself be the wrong one.
    private static Map<Manifest, String> unmatched(
            ArchiveReplay replay, List<Manifest> snapshots, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var unmatched = new HashMap<Manifest, String>();
        var order =
                Comparator.comparingLong(Manifest::revision)
                        .thenComparingLong(Manifest::compactRevision);
        var problem = Optional.<String>empty();
        for (var snapshot : snapshots.stream().sorted(order).toList()) {
            if (problem.isEmpty()) {
                before.pass();
                problem = replay.advanceTo(snapshot);
            }
            if (problem.isPresent()) {
                unmatched.put(snapshot, problem.get());
            }
        }
        return unmatched;
    }

    /// Records the revisions to be removed, to distinguish pruning from data loss.
    private void recordGaps(PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var last = new TreeMap<LineageId, Long>();
        for (var lineage : plan.log().lineages()) {
            lineage.removed()
                    .forEach(entry -> last.merge(lineage.lineage(), entry.last(), Math::max));
        }
        var archived =
                plan.log().lineages().stream()
                        .map(SegmentRetentionPlan.OfLineage::lineage)
                        .collect(Collectors.toSet());
        plan.before().lostIn(plan.after(), Gap.RETENTION).stream()
                .filter(lost -> archived.contains(lost.lineage()))
                .forEach(lost -> last.merge(lost.lineage(), lost.last(), Math::max));
        // Include changes that were reachable only from a removed, ineligible snapshot. They were
        // never part of a recovery window.
        for (var lineage : plan.log().lineages()) {
            plan.after().ranges().stream()
                    .filter(range -> range.lineage().equals(lineage.lineage()))
                    .findFirst()
                    .filter(range -> lineage.base().isPresent() && removesBefore(range, plan))
                    .ifPresent(range -> last.merge(range.lineage(), range.first() - 1, Math::max));
        }
        for (var lost : last.entrySet()) {
            before.pass();
            log.recordRemoved(
                    new Gap(lost.getKey(), 1, lost.getValue(), Gap.RETENTION, clock.instant()),
                    key);
        }
    }

    private static boolean removesBefore(RecoveryWindow.Range range, PrunePlan plan) {
        return plan.backups().removed().stream()
                .map(RetentionPlan.Verdict::backup)
                .anyMatch(backup ->
                        backup.lineage().equals(range.lineage())
                                && backup.id().revision() < range.first());
    }

    /// Prunes on a schedule. If the plan is large enough to need confirmation, only its oldest part
    /// is performed.
    public Result run(SnapshotUploader.Gate before) throws IOException, InterruptedException {
        var plan = plan();
        if (plan.nothingToDo()) {
            return Result.NOTHING;
        }
        var waitingFrom = plan.postponedFrom();
        if (waitingFrom.isEmpty()) {
            return execute(plan, before);
        }
        var beginning = plan(waitingFrom.get());
        int waiting = plan.backups().removed().size() - beginning.backups().removed().size();
        int segments = plan.log().removed().size() - beginning.log().removed().size();
        return execute(beginning, waiting > 0 ? waiting : segments, before);
    }
}
