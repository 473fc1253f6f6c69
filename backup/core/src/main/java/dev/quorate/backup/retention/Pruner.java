package dev.quorate.backup.retention;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PruneSummaries;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupCorruption;
import dev.quorate.backup.repository.BackupDeleter;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.verify.LogEventSource;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Plans and performs the removal of expired backups and segments.
///
/// [#plan] changes nothing:
///
/// 1. Read the main branch of the history. Refuse while an operator has yet to choose between
///    histories, or has chosen another manager's branch.
/// 2. Let [RetentionPolicy] select the expired backups among those that the cluster has signed, and
///    [SegmentRetentionPlan] the expired segments. If [Thinning] is enabled, add the snapshots that
///    an earlier snapshot and the archive can replace. Add incomplete uploads older than a day.
/// 3. Check independently of those rules that no revision within the recovery window is lost.
///
/// [#execute] then performs the plan:
///
/// 4. Require that the newest retained verified backup of each lineage is still in the store.
/// 5. Read back the objects that replace each thinned snapshot, and replay them if they can be
///    decrypted. If that fails, the snapshot stays.
/// 6. Add the prune to the [History] and the [PruneSummaries]. Record the revisions to be removed
///    as a gap, and the backups as pruned. **This is the point of no return:** their absence is no
///    longer reported as a loss.
/// 7. Delete the backups and then the segments, oldest first, and last the incomplete uploads.
///
/// The check of step 4 is repeated while backups and segments are deleted, because listings can be
/// stale and an earlier run may have been interrupted. The next run plans again, and removes the
/// rest.
///
/// [#executeConfirmed] removes no more than an operator has confirmed. [#run] needs no operator,
/// and therefore performs only the oldest part of a large plan.
public final class Pruner {
    private static final Logger LOG = LoggerFactory.getLogger(Pruner.class);

    /// Longer than any upload that is still making progress.
    private static final Duration ORPHAN_AGE_MIN = Duration.ofHours(24);

    private final BackupRepository backups;
    private final ChangeLog log;
    private final SigningKey key;
    private final RetentionPolicy policy;
    private final InstantSource clock;
    private Optional<StoredClusterState> state = Optional.empty();
    private Optional<Path> scratch = Optional.empty();
    private String address = "";
    private History history = _ -> () -> {};
    private Holds otherHolds = _ -> Map.of();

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

    /// Records each prune that deletes something, for operators.
    @FunctionalInterface
    public interface History {
        /// Records a prune before its first deletion, so that a killed prune has an entry too.
        ///
        /// @param removal the numbers of objects to delete, and the policy
        Entry begin(String removal) throws IOException;

        /// The record of a prune that is in progress.
        @FunctionalInterface
        interface Entry {
            void complete() throws IOException;
        }
    }

    /// @param address names the store in the summary of the prune
    public Pruner reportingTo(History history, String address) {
        this.history = history;
        this.address = address;
        return this;
    }

    /// Reads the holds that some backups have in another store.
    @FunctionalInterface
    public interface Holds {
        Map<BackupId, RetentionHold> of(List<Manifest> backups) throws IOException;
    }

    /// Also retains the backups that are held in another store.
    public Pruner respecting(Holds holds) {
        otherHolds = holds;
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
        Instant now = clock.instant();
        StoredHistory history = mainHistory();
        Catalog catalog = history.backups();
        LogCatalog segments = history.log();
        Map<RetentionCandidate, Backup> own = ownBackups(catalog);

        RetentionPlan backupPlan = policy.plan(own.keySet(), now).upTo(cutoff);
        Instant retainFrom =
                Collections.min(List.of(policy.windowStart(own.keySet(), now), cutoff));
        var logPlan = SegmentRetentionPlan.of(policy, own.keySet(), segments, retainFrom, now);
        List<Gap> expiredGaps = expiredGaps(own.keySet(), segments, retainFrom, now);
        if (scratch.isPresent()) {
            LogCatalog retained = segments.without(logPlan.removed());
            var thinning = new Thinning(own, retained.runs(), history.evidence());
            backupPlan = thinning.apply(backupPlan, policy.thinnable(backupPlan, cutoff, now));
        }
        List<Catalog.Orphan> orphans = oldOrphans(catalog, now);

        RecoveryWindow before = RecoveryWindow.ofSelectable(catalog, segments);
        RecoveryWindow after = after(catalog, segments, own, backupPlan, logPlan);
        var plan = new PrunePlan(backupPlan, own, logPlan, expiredGaps, orphans, before, after);
        requireWindow(plan, now);
        return plan;
    }

    private Map<RetentionCandidate, Backup> ownBackups(Catalog catalog) throws IOException {
        List<Backup> own = catalog.backups().stream().filter(Backup::trusted).toList();
        Map<BackupId, RetentionHold> elsewhere =
                otherHolds.of(own.stream().map(Backup::manifest).toList());
        return own.stream()
                .collect(
                        Collectors.toMap(
                                backup -> candidate(backup, elsewhere, catalog),
                                Function.identity()));
    }

    /// Returns the gaps that end before the base of the recovery window. No segment may follow such
    /// a gap, so the removed segments alone would never pass it.
    private List<Gap> expiredGaps(
            Set<RetentionCandidate> own, LogCatalog log, Instant start, Instant now) {
        return log.unintendedGaps().stream()
                .filter(gap -> gap.recordedAt().isBefore(start))
                .filter(gap ->
                        policy.windowBase(gap.lineage(), own, start, now)
                                .filter(base -> gap.last() <= base.id().revision())
                                .isPresent())
                .toList();
    }

    private static List<Catalog.Orphan> oldOrphans(Catalog catalog, Instant now) {
        return catalog.orphans().stream()
                .filter(orphan -> orphan.modified().isBefore(now.minus(ORPHAN_AGE_MIN)))
                .toList();
    }

    /// Returns the history that retention applies to. The objects of other branches stay, and never
    /// take the place of the cluster's own.
    ///
    /// @throws OperatorException [ErrorCode#HISTORY_FORKED] or [ErrorCode#HISTORY_REPLACED] until
    ///   an operator has chosen a history
    private StoredHistory mainHistory() throws IOException {
        var stored = StoredHistory.read(backups, log, key.verifyingKey());
        stored.requireKnownLineages("cannot prune");
        var branches = Branches.of(stored);
        Optional<LineageId> ownLineage = Optional.empty();
        if (state.isPresent()) {
            ownLineage = HistoryLedger.current(state.get()).map(last -> last.lineage());
        }
        if (!branches.undecided().isEmpty()) {
            throw forked("the backups have branches with different data, and none is chosen");
        }
        if (ownLineage.filter(stored.lineages()::abandoned).isPresent()) {
            throw forked(
                    "an operator has chosen another branch of the backups than this manager's");
        }
        StoredHistory main = branches.main();
        if (!main.backups().undecided().isEmpty()) {
            throw ErrorCode.HISTORY_REPLACED.error(
                    "cannot prune: the cluster was restored or re-created outside Quorate, and"
                            + " neither the earlier nor the present data is chosen",
                    "Nothing was removed.",
                    Subcommand.CLUSTER_STATUS
                            .on(backups.cluster())
                            .comment("prints the command for each choice"));
        }
        return main;
    }

    private OperatorException forked(String cause) {
        return ErrorCode.HISTORY_FORKED.error(
                "cannot prune: " + cause,
                "Nothing was removed.",
                Subcommand.BACKUP_STATUS.on(backups.cluster()).comment("lists the branches"));
    }

    private static RetentionCandidate candidate(
            Backup backup, Map<BackupId, RetentionHold> elsewhere, Catalog catalog) {
        RetentionHold hold =
                backup.hold().orLonger(elsewhere.getOrDefault(backup.id(), RetentionHold.NONE));
        return new RetentionCandidate(
                backup.id(),
                backup.lineage(),
                verificationState(backup, catalog),
                hold.effective(),
                hold.expiresAt());
    }

    private static VerificationState verificationState(Backup backup, Catalog catalog) {
        if (backup.lineage().imported()) {
            return VerificationState.IMPORTED;
        }
        if (!backup.level().verified() || catalog.hasUnreadCorruption(backup)) {
            return VerificationState.UNVERIFIED;
        }
        if (backup.awaitsAcceptance()) {
            return VerificationState.UNACCEPTED;
        }
        return backup.suspect() ? VerificationState.SUSPECT : VerificationState.VERIFIED;
    }

    private RecoveryWindow after(
            Catalog catalog,
            LogCatalog segments,
            Map<RetentionCandidate, Backup> own,
            RetentionPlan plan,
            SegmentRetentionPlan logPlan) {
        var removed = new HashSet<Backup>();
        plan.removed()
                .forEach(verdict -> removed.add(Objects.requireNonNull(own.get(verdict.backup()))));
        Catalog left =
                catalog.keeping(
                        catalog.backups().stream()
                                .filter(backup -> !removed.contains(backup))
                                .toList());
        return RecoveryWindow.ofSelectable(left, segments.without(logPlan.removed()));
    }

    /// Checks independently of the retention rules that the recovery window stays intact.
    private void requireWindow(PrunePlan plan, Instant now) {
        List<MissingRange> lost = plan.lostWithinWindow(policy, now);
        if (!lost.isEmpty()) {
            MissingRange first = lost.getFirst();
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
        backups.requireDeletable();
        PrunePlan plan = plan();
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
        Map<Manifest, String> corrupt = verifyReplacements(plan, before);
        List<Manifest> expired =
                plan.expired().stream().filter(backup -> !corrupt.containsKey(backup)).toList();

        History.Entry entry = beginEntry(plan, expired);
        recordSummary(expired, plan, before);
        recordGaps(plan, before); // The point of no return.
        recordPruned(expired, plan, before);
        List<Manifest> removed = removal.remove(expired, plan.expiredHolds());
        List<LogCatalog.Entry> segments = removal.remove(log, plan.log().removed());
        long orphanBytes = deleteOrphans(plan, before);
        entry.complete();

        long bytes = storedBytes(removed, segments) + orphanBytes;
        List<String> problems = corrupt.values().stream().distinct().sorted().toList();
        return new Result(
                removed, segments.size(), plan.orphans().size(), bytes, waiting, problems);
    }

    private History.Entry beginEntry(PrunePlan plan, List<Manifest> expired) throws IOException {
        if (expired.isEmpty() && plan.log().removed().isEmpty() && plan.orphans().isEmpty()) {
            return () -> {};
        }
        var objects = new ArrayList<String>();
        objects.add(Text.count(expired.size(), "backup"));
        objects.add(Text.count(plan.log().removed().size(), "segment"));
        if (!plan.orphans().isEmpty()) {
            objects.add(Text.count(plan.orphans().size(), "incomplete upload"));
        }
        return history.begin("%s (%s)".formatted(String.join(", ", objects), policy.text()));
    }

    /// A failure does not stop the prune, which may be what frees a full store. Reports then show
    /// the period as unknown.
    private void recordSummary(List<Manifest> expired, PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        int segments = plan.log().removed().size();
        if (expired.isEmpty() && segments == 0) {
            return;
        }
        before.pass();
        try {
            var stored = StoredHistory.read(backups, log, key.verifyingKey());
            var prune = new PruneSummaries.Prune(address, clock.instant(), expired, segments);
            backups.summaries().record(prune, stored.backups(), stored.log().gaps(), key);
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            LOG.atWarn()
                    .addKeyValue("cluster", backups.cluster())
                    .addKeyValue("error", failed.getMessage())
                    .log(
                            "cannot store the prune summary, so backup report will lack these"
                                    + " backups");
        }
    }

    private void recordPruned(List<Manifest> expired, PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        if (expired.isEmpty()) {
            return;
        }
        before.pass();
        backups.recordPruned(expired, plan.catalogEntries().values(), key);
        if (state.isPresent()) {
            StoreInventory.pruning(state.get(), expired);
        }
    }

    /// Returns the number of bytes that were deleted.
    private long deleteOrphans(PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        long orphanBytes = 0;
        for (var orphan : plan.orphans()) {
            before.pass();
            orphanBytes +=
                    backups.deleteOrphans(List.of(orphan), clock.instant().minus(ORPHAN_AGE_MIN));
        }
        return orphanBytes;
    }

    private static long storedBytes(List<Manifest> snapshots, List<LogCatalog.Entry> segments) {
        return snapshots.stream().mapToLong(manifest -> manifest.stored().bytes()).sum()
                + segments.stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }

    /// Reads back and replays the snapshot and the segments that replace each thinned snapshot.
    ///
    /// @return the thinned snapshots that must stay, each with the problem that was found
    private Map<Manifest, String> verifyReplacements(PrunePlan plan, SnapshotUploader.Gate before)
            throws IOException, InterruptedException {
        var corrupt = new HashMap<Manifest, String>();
        List<Manifest> thinned = plan.thinned();
        if (thinned.isEmpty()) {
            return corrupt;
        }
        var directory = ScratchDirectory.at(scratch.orElseThrow());
        LogCatalog catalog = mainHistory().log();
        List<LogCatalog.Run> runs = catalog.runs();
        var intact = new HashSet<LogCatalog.Entry>();
        var byBase = new HashMap<Manifest, List<Manifest>>();
        for (Manifest snapshot : thinned) {
            before.pass();
            Manifest base = plan.retainedBefore(snapshot);
            Optional<List<LogCatalog.Entry>> segments = Thinning.segments(base, snapshot, runs);
            if (segments.isEmpty()) {
                corrupt.put(
                        snapshot, "segments before backup %s are missing".formatted(snapshot.id()));
            }
            for (var entry : segments.orElse(List.of())) {
                Optional<Problem> problem =
                        intact.contains(entry)
                                ? Optional.<Problem>empty()
                                : problemOf(entry, directory);
                if (problem.isPresent()) {
                    corrupt.put(snapshot, problem.get().text());
                    break;
                }
                intact.add(entry);
            }
            if (!corrupt.containsKey(snapshot)) {
                byBase.computeIfAbsent(base, _ -> new ArrayList<>()).add(snapshot);
            }
        }
        for (var group : byBase.entrySet()) {
            Manifest base = group.getKey();
            if (!backups.reader().decryptable(base)) {
                // Without an identity, the matching digests take the place of the replay.
                before.pass();
                problemOf(base, directory)
                        .ifPresent(problem ->
                                group.getValue()
                                        .forEach(
                                                snapshot -> corrupt.put(snapshot, problem.text())));
                continue;
            }
            var events = new LogEventSource(log, catalog, base.lineage(), directory);
            try (var replay = new ArchiveReplay(backups, base, events, directory)) {
                corrupt.putAll(unmatched(replay, group.getValue(), before));
            }
        }
        return corrupt;
    }

    private Optional<Problem> problemOf(LogCatalog.Entry entry, ScratchDirectory directory)
            throws IOException {
        try {
            return log.inspect(entry, directory)
                    .map(damage -> entry.key() + " " + damage)
                    .map(Problem::new);
        } catch (OperatorException failure) {
            return whyUnchecked(failure);
        }
    }

    private Optional<Problem> problemOf(Manifest base, ScratchDirectory directory)
            throws IOException, InterruptedException {
        try {
            return backups.reader()
                    .inspect(base, VerificationLevel.CHECKSUM, directory, TransferListener.none())
                    .map(BackupCorruption::text)
                    .map(Problem::new);
        } catch (OperatorException failure) {
            return whyUnchecked(failure);
        }
    }

    /// Returns why the thinning must be skipped, or rethrows any other failure. Only the thinning
    /// waits for a thaw or for scratch space. The rest of the prune may free that space.
    private static Optional<Problem> whyUnchecked(OperatorException failure) {
        if (failure instanceof UnreadableException || failure.code() == ErrorCode.SCRATCH_SPACE) {
            return Optional.of(new Problem(failure.problem()));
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
        Optional<Problem> problem = Optional.empty();
        for (Manifest snapshot : snapshots.stream().sorted(order).toList()) {
            if (problem.isEmpty()) {
                before.pass();
                problem = replay.advanceTo(snapshot);
            }
            if (problem.isPresent()) {
                unmatched.put(snapshot, problem.get().text());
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
        Set<LineageId> archived =
                plan.log().lineages().stream()
                        .map(SegmentRetentionPlan.OfLineage::lineage)
                        .collect(Collectors.toSet());
        plan.before().lostIn(plan.after(), "").stream()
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
        plan.expiredGaps().forEach(gap -> last.merge(gap.lineage(), gap.last(), Math::max));
        for (var lost : last.entrySet()) {
            before.pass();
            log.recordRemoved(
                    Gap.ofRetention(lost.getKey(), lost.getValue(), clock.instant()), key);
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
        backups.requireDeletable();
        PrunePlan plan = plan();
        if (plan.nothingToDo()) {
            return Result.NOTHING;
        }
        Optional<Instant> waitingFrom = plan.postponedFrom();
        if (waitingFrom.isEmpty()) {
            return execute(plan, before);
        }
        PrunePlan beginning = plan(waitingFrom.get());
        int waiting = plan.backups().removed().size() - beginning.backups().removed().size();
        int segments = plan.log().removed().size() - beginning.log().removed().size();
        return execute(beginning, waiting > 0 ? waiting : segments, before);
    }
}
