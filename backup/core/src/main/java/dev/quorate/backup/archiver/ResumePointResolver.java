package dev.quorate.backup.archiver;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.Skipped;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stalled;
import dev.quorate.backup.archiver.WatchOutcome.Stopped;
import dev.quorate.backup.archiver.WatchOutcome.TooFarBehind;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Determines where archiving resumes: after the segments in the store and the spool, or from a
/// snapshot if they cannot be continued.
final class ResumePointResolver {
    private static final String ANOTHER_CHAIN =
            "the recipients changed or the chain key is missing, and the cluster was compacted in"
                    + " the meantime";

    private static final String AFTER_MISMATCH =
            "the cluster was compacted while the archive started a new chain";

    private static final String NO_BASE =
            "the changes are archived, but the cluster was compacted before a snapshot succeeded";
    private static final String NOT_ARCHIVED = "the cluster was compacted before archiving started";

    /// The time to wait for an unreadable newest segment. The failure may be temporary, and
    /// skipping the segment would report its changes as missing.
    private static final Duration UNREAD_MAX = Duration.ofMinutes(5);

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final LeftoverSegments recovery;
    private final PendingBaseSnapshot pendingSnapshot;
    private final Deadline omitUnreadable = Deadline.after(UNREAD_MAX);

    /// The revision of the last base snapshot that this archiver took, or 0.
    private long lastBaseRevision;

    /// Whether this archiver knows which branch it continues.
    private boolean branchDecided;

    ResumePointResolver(ArchiverSetup setup, Spool spool, ArchiverProgress progress) {
        this.setup = setup;
        this.spool = spool;
        this.progress = progress;
        this.recovery =
                new LeftoverSegments(
                        spool, setup.key().verifyingKey(), setup.repository().encryptionGate());
        this.pendingSnapshot = new PendingBaseSnapshot(setup.state());
    }

    /// Returns the resume point for a newly started archiver.
    ChainStart resume() throws IOException, InterruptedException {
        setup.repository().requireOwner(setup.uid(), setup.key().verifyingKey());
        Lineages lineages = setup.repository().lineages(setup.key().verifyingKey());
        var lineage = setup.ledger().lineage(lineages, setup.lineage(), setup.incarnation());
        if (!branchDecided && forkUndecided(lineages, lineage)) {
            // The newest chain of the lineage may be that of another writer.
            var _ = takeBase("a fork is undecided");
            lineage = lineage();
        }
        branchDecided = true;
        return resume(lineage);
    }

    private boolean forkUndecided(Lineages lineages, LineageId lineage) throws IOException {
        return lineages.manifests().stream()
                        .anyMatch(manifest -> manifest.predecessor().isPresent())
                && !Branches.of(history()).undecidedWith(lineage).isEmpty();
    }

    private ChainStart resume(LineageId lineage) throws IOException, InterruptedException {
        var failIfUnreadable = !omitUnreadable.expired();
        var newest = setup.log().newest(lineage, failIfUnreadable);
        var pending = pendingSnapshot(lineage);
        progress.pendingBase(
                pending.stream().mapToLong(PendingBaseSnapshot.Due::start).findFirst());
        newest.ifPresent(entry -> progress.inStore(lineage, entry.last()));
        long inStore =
                pending.map(PendingBaseSnapshot.Due::kept)
                        .orElseGet(() -> newest.map(LogCatalog.Entry::last).orElse(0L));
        var key = setup.chains().of(lineage).key();
        if (newest.isEmpty()) {
            var elsewhere =
                    recovery.elsewhere(
                            lineage,
                            key,
                            setup.repository().catalog().revisions(lineage),
                            setup.clock().instant());
            if (elsewhere.isPresent()) {
                record(elsewhere.get());
            }
        }
        var spooled = recovery.take(lineage, newest.map(LogCatalog.Entry::segment), key);
        if (newest.isEmpty() && spooled.isEmpty()) {
            return restart(lineage, 0, NOT_ARCHIVED);
        }
        var last = spooled.or(() -> newest.map(LogCatalog.Entry::segment)).orElseThrow();
        if (last.chain() != key.id()) {
            return restart(lineage, last.last(), ANOTHER_CHAIN);
        }
        if (setup.log().gaps().stream()
                .anyMatch(
                        gap -> gap.mismatch() && gap.overlaps(lineage, last.last(), last.last()))) {
            return restart(lineage, last.last(), AFTER_MISMATCH);
        }
        var backups = backups(lineage);
        if (backups.isEmpty() && !takeBase("no usable snapshot exists").lineage().equals(lineage)) {
            return restart(lineage(), 0, NOT_ARCHIVED);
        }
        var later =
                Stream.concat(
                                backups.stream().map(Backup::manifest).map(RecordedState::of),
                                setup.ledger().snapshots(lineage).stream())
                        .filter(snapshot -> snapshot.revision() >= last.last())
                        .distinct()
                        .toList();
        return new ChainStart(
                new LogPosition(lineage, last.last(), last.after()),
                spooled.isPresent() ? recovery.beforeLast(last) : beforeLast(newest.orElseThrow()),
                inStore,
                last.lastNotBefore(),
                false,
                RecordedState.of(last),
                later);
    }

    private LineageId lineage() throws IOException {
        return setup.ledger()
                .lineage(
                        setup.repository().lineages(setup.key().verifyingKey()),
                        setup.lineage(),
                        setup.incarnation());
    }

    private Optional<ChainHash> beforeLast(LogCatalog.Entry entry) throws IOException {
        return setup.log().beforeLast(entry, spool.activeFile().resolveSibling("newest"));
    }

    /// Returns the start of a new chain after the previous one could not be continued.
    ChainStart after(WatchOutcome ended, ArchiverFindings findings)
            throws IOException, InterruptedException {
        long last = progress.receivedRevision();
        if (ended instanceof WatchOutcome.Mismatched mismatch) {
            recordMismatch(mismatch);
        }
        if (!progress.lineage().equals(Optional.of(lineage()))) {
            // A snapshot or a failed attempt has moved to another lineage, which has no gap to
            // record.
            progress.forked();
            return resume();
        }
        return switch (ended) {
            case Compacted(var compactRevision) ->
                    restart(
                            lineage(),
                            last,
                            "the cluster was compacted at revision %d when the archive was at revision %d"
                                    .formatted(compactRevision, last));
            case TooFarBehind(var clusterRevision) ->
                    restart(
                            lineage(),
                            last,
                            "the archive was too far behind to catch up: revision %d, cluster at %d"
                                    .formatted(last, clusterRevision));
            case Skipped(var expected, var found) ->
                    restart(
                            lineage(),
                            last,
                            "the members' watches skipped revisions %d to %d"
                                    .formatted(expected, found - 1));
            case Stalled(var reason) -> restart(lineage(), last, reason);
            case WatchOutcome.Mismatched _, WatchOutcome.Superseded _ ->
                    restart(lineage(), last, AFTER_MISMATCH);
            case RolledBack _, WatchOutcome.Contested _ ->
                    startAtNewSnapshot(lineage(), last, AFTER_MISMATCH, findings);
            case Stopped _, WatchOutcome.Reopen _, Lost _, SpoolFull _ ->
                    throw new IllegalStateException("the chain can still be continued: " + ended);
        };
    }

    /// Records that the changes since the last matching snapshot may be wrong.
    void recordMismatch(WatchOutcome.Mismatched mismatch) throws IOException, InterruptedException {
        var lineage = progress.lineage().orElseThrow();
        long lastMatch =
                mismatch.lastMatch() > 0
                        ? mismatch.lastMatch()
                        : storedMatch(lineage, mismatch.firstDigest());
        setup.gate().passExclusive();
        Gap gap =
                HistoryLedger.recordMismatch(
                        mismatch.found(),
                        lastMatch,
                        progress.receivedRevision(),
                        setup.clock().instant(),
                        setup.log(),
                        setup.key());
        spool.signer().require(setup.key().verifyingKey());
        progress.gap(gap);
        var listedAt = setup.clock().instant();
        setup.ledger().updateFindings(history(), listedAt, setup.clock());
    }

    /// Returns the last revision, up to a segment boundary, at which a snapshot matched the
    /// archive.
    private long storedMatch(LineageId lineage, long boundary) throws IOException {
        var stored = history();
        var chain =
                stored.log()
                        .leadingTo(
                                stored.log().segments(lineage).stream()
                                        .filter(entry ->
                                                entry.first() == boundary + 1
                                                        || entry.last() == boundary)
                                        .toList());
        boolean hasSnapshot = stored.backups().revisions(lineage).contains(boundary);
        return chain.isEmpty() || hasSnapshot
                ? boundary
                : stored.evidence().lastMatchBefore(boundary + 1, chain);
    }

    private StoredHistory history() throws IOException {
        return StoredHistory.read(setup.repository(), setup.log(), setup.key().verifyingKey());
    }

    /// Returns the auth state of the newest snapshot, or unknown if there is none.
    AuthState users() throws IOException {
        return newest(lineage())
                .map(Manifest::auth)
                .map(auth -> new AuthState(auth.enabled(), auth.revision()))
                .orElse(AuthState.UNKNOWN);
    }

    /// Breaks ties by time, because an auth change does not increase the revision.
    private Optional<Manifest> newest(LineageId lineage) throws IOException {
        return backups(lineage).stream()
                .map(Backup::manifest)
                .max(Comparator.comparingLong(Manifest::revision).thenComparing(Manifest::takenAt));
    }

    /// Lists the backups. The repository is opened before the archiver reads its key, and a
    /// rotation may have come in between.
    private Catalog catalog() throws IOException {
        return setup.repository().catalog().markedFor(setup.key().verifyingKey());
    }

    private List<Backup> backups(LineageId lineage) throws IOException {

        return catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage) && backup.selectable())
                .toList();
    }

    /// Starts a new chain from the newest snapshot if the cluster still has all later revisions,
    /// otherwise from a new snapshot.
    ///
    /// @param last the last archived revision, or 0
    private ChainStart restart(LineageId lineage, long last, String reason)
            throws IOException, InterruptedException {
        spool.releaseWithheld();
        if (last > 0 && last == lastBaseRevision) {
            return startBeforeSnapshot(lineage, last, reason);
        }
        var newest = newest(lineage).filter(manifest -> manifest.revision() > last);
        if (newest.isPresent() && canFollow(newest.get())) {
            lastBaseRevision = 0;
            return startAfterGap(
                    Base.of(newest.get()), last, newest.map(Manifest::revision).orElse(0L), reason);
        }
        return startAtNewSnapshot(lineage, last, reason, ArchiverFindings.NONE);
    }

    /// Takes a snapshot, which also decides whether the cluster still continues the lineage.
    private ChainStart startAtNewSnapshot(
            LineageId lineage, long last, String reason, ArchiverFindings findings)
            throws IOException, InterruptedException {
        spool.releaseWithheld();
        var newest = newest(lineage).filter(manifest -> manifest.revision() > last);
        if (!findings.equals(ArchiverFindings.NONE)) {
            setup.gate().passExclusive();
        }
        var base = setup.bases().take("starting a new chain", findings);
        lastBaseRevision = base.revision();
        if (!base.lineage().equals(lineage)) {
            setup.requireSameCluster(base.lineage().clusterId().value(), lineage);
            if (!base.lineage().equals(lineage())) {
                throw new IOException(
                        "the snapshot belongs to lineage %s, but the archive to %s"
                                .formatted(base.lineage(), lineage));
            }
            progress.forked();
            // The snapshot has opened a lineage, or has returned to one whose chain can be
            // continued.
            return setup.log().newest(base.lineage()).isPresent() ? resume() : startAt(base);
        }
        return startAfterGap(base, last, newest.map(Manifest::revision).orElse(0L), reason);
    }

    /// @param newestSnapshot the revision of the newest snapshot after `last` that existed before
    ///   this chain, or 0
    private ChainStart startAfterGap(Base base, long last, long newestSnapshot, String reason)
            throws IOException, InterruptedException {
        var lineage = base.lineage();
        // A snapshot in between does not cover all missing revisions.
        long archived = last > 0 ? last : recovery.lastWithheldRevision(lineage);
        var pending = pendingSnapshot(lineage);
        long lastCovered;
        if (pending.isPresent()) {
            lastCovered = Math.max(archived, pending.get().start());
            recordGapsBefore(pending.get(), lastCovered, base);
        } else if (archived > 0) {
            lastCovered = archived;
        } else {
            lastCovered = newestSnapshot;
        }
        if (lastCovered > 0) {
            recordGaps(lineage, lastCovered + 1, base.compactRevision() - 1, reason);
        }
        return startAt(base);
    }

    private ChainStart startAt(Base base) throws IOException {
        pendingSnapshot.clear();
        progress.pendingBase(OptionalLong.empty());
        return new ChainStart(
                LogPosition.start(
                        base.lineage(), base.revision(), setup.chains().of(base.lineage()).key()),
                Optional.empty(),
                base.revision(),
                base.takenAt(),
                true,
                RecordedState.ofSnapshot(
                        base.lineage(),
                        new BackupId(base.takenAt(), base.revision()),
                        base.digest()),
                List.of());
    }

    /// Starts the chain immediately and takes its base snapshot in the background. This is needed
    /// when the cluster compacts past each snapshot before its upload finishes.
    private ChainStart startBeforeSnapshot(LineageId lineage, long last, String reason)
            throws IOException, InterruptedException {
        var at = setup.clock().instant();
        long now = revision(lineage);
        pendingSnapshot.needed(new PendingBaseSnapshot.Due(lineage, last, now, reason));
        progress.pendingBase(OptionalLong.of(now));
        return new ChainStart(
                LogPosition.start(lineage, now, setup.chains().of(lineage).key()),
                Optional.empty(),
                last,
                at,
                true,
                RecordedState.ofArchive(lineage, now, PublishedDigest.NONE),
                List.of());
    }

    private Optional<PendingBaseSnapshot.Due> pendingSnapshot(LineageId lineage)
            throws IOException {
        return pendingSnapshot.due().filter(due -> due.lineage().equals(lineage));
    }

    private long revision(LineageId lineage) throws IOException, InterruptedException {
        for (var endpoint : setup.sources().inOrder()) {
            try {
                var store = setup.watchClient().revision(endpoint, setup.settings().timeout());
                setup.requireSameCluster(store.clusterId(), lineage);
                return store.revision();
            } catch (EtcdException unanswered) {
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        throw new IOException("cannot get the current revision from any member");
    }

    private Base takeBase(String reason) throws IOException, InterruptedException {
        return setup.bases().take(reason, ArchiverFindings.NONE);
    }

    /// Takes a snapshot beside a running chain. It ends the chain if it finds another history.
    void takeSnapshot(String reason) throws IOException, InterruptedException {
        var _ = takeBase(reason);
        progress.currentLineage(lineage());
    }

    /// Records that the chain has reached the cluster's revision, so a later compaction has not
    /// outrun its base snapshot.
    void caughtUp() {
        lastBaseRevision = 0;
    }

    /// Takes the pending base snapshot, if any. Call it periodically, from a thread other than the
    /// watch thread.
    void takePendingSnapshot() throws IOException, InterruptedException {
        var due = pendingSnapshot.due();
        if (due.isPresent()) {
            try {
                takePendingSnapshot(due.get());
            } catch (IOException | OperatorException failed) {
                // The backup that holds the lock may become the base snapshot.
                if (!(failed instanceof OperatorException e
                        && e.code() == ErrorCode.CLUSTER_BUSY)) {
                    progress.baseFailed(
                            due.get().start(),
                            "the archive has no base snapshot yet: " + failed.getMessage());
                }
                throw failed;
            }
        }
    }

    private void takePendingSnapshot(PendingBaseSnapshot.Due chain)
            throws IOException, InterruptedException {
        if (lineage().equals(chain.lineage())) {
            // A scheduled snapshot may have been taken in the meantime.
            var taken = newest(chain.lineage()).filter(base -> base.revision() >= chain.start());
            var base =
                    taken.isPresent()
                            ? Base.of(taken.get())
                            : takeBase("the chain started without a snapshot");
            if (base.lineage().equals(chain.lineage())) {
                recordGapsBefore(chain, Long.MAX_VALUE, base);
                progress.baseStored(chain.lineage(), chain.start());
            }
        }
        progress.currentLineage(lineage());
        pendingSnapshot.taken(chain);
    }

    /// Records what is missing before a chain that started without a snapshot. Any snapshot that
    /// was stored while the chain ran is a base for it, so only the first one matters.
    ///
    /// @param end the last revision of the chain
    /// @param base the snapshot that ends the wait
    private void recordGapsBefore(PendingBaseSnapshot.Due chain, long end, Base base)
            throws IOException, InterruptedException {
        long firstRestorable =
                snapshots(chain.lineage()).stream()
                        .filter(snapshot ->
                                chain.start() <= snapshot.revision() && snapshot.revision() <= end)
                        .mapToLong(Manifest::compactRevision)
                        .reduce(base.compactRevision(), Math::min);
        recordGaps(
                chain.lineage(),
                chain.kept() + 1,
                Math.min(chain.start(), firstRestorable - 1),
                chain.reason());
        recordGaps(chain.lineage(), chain.start() + 1, Math.min(end, firstRestorable - 1), NO_BASE);
    }

    /// Records the revisions `first` to `last`, inclusive, except those that a snapshot has.
    private void recordGaps(LineageId lineage, long first, long last, String reason)
            throws IOException, InterruptedException {
        if (first > last) {
            return;
        }
        long next = first;
        for (Manifest snapshot : snapshots(lineage)) {
            recordGap(lineage, next, Math.min(last, snapshot.compactRevision() - 1), reason);
            next = Math.max(next, snapshot.revision() + 1);
        }
        recordGap(lineage, next, last, reason);
    }

    /// Returns the snapshots that a restore can start from, ordered by their first revision.
    private List<Manifest> snapshots(LineageId lineage) throws IOException {

        return catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage) && backup.canBeBase())
                .map(Backup::manifest)
                .sorted(Comparator.comparingLong(Manifest::compactRevision))
                .toList();
    }

    private void recordGap(LineageId lineage, long first, long last, String reason)
            throws IOException, InterruptedException {
        if (first <= last) {
            var gap = Gap.ofLoss(lineage, first, last, reason, setup.clock().instant());
            record(gap);
            progress.gap(gap);
        }
    }

    private void record(Gap gap) throws IOException, InterruptedException {
        setup.gate().passExclusive();
        setup.log().record(gap, setup.key());
        spool.signer().require(setup.key().verifyingKey());
    }

    /// Returns whether a member still has the changes after a snapshot. The [MemberCheck] then
    /// compares the member's data with the snapshot.
    private boolean canFollow(Manifest base) throws IOException, InterruptedException {
        if (!new DigestKey(setup.key()).canCompare(base.keyspace().digest())) {
            return false;
        }
        var timeout = setup.settings().timeout();
        for (var endpoint : setup.sources().inOrder()) {
            try {
                var store = setup.watchClient().revision(endpoint, timeout);
                setup.requireSameCluster(store.clusterId(), base.lineage());
                long behind = store.revision() - base.revision();
                if (behind >= 0) {
                    return behind <= setup.settings().catchUpRevisionsMax()
                            && setup.watchClient().readable(endpoint, base.revision(), timeout);
                }
            } catch (EtcdException unanswered) {
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        return false;
    }
}
