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
import dev.quorate.backup.archiver.WatchOutcome.Unconfirmed;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// Determines where archiving resumes: after the segments in the store and the spool, or from a
/// snapshot if they cannot be continued.
final class ResumePointResolver {
    private static final String ANOTHER_CHAIN =
            "the recipients changed or the chain key is missing, and the cluster was compacted in"
                    + " the meantime";

    private static final String NOT_ARCHIVED = "the cluster was compacted before archiving started";

    /// The time to wait for an unreadable newest segment. The failure may be temporary, and
    /// skipping the segment would report its changes as missing.
    private static final Duration UNREAD_MAX = Duration.ofMinutes(5);

    /// HashKV takes seconds on a large database.
    private static final Duration HASH_TIMEOUT = Duration.ofSeconds(60);

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final LeftoverSegments recovery;
    private final PendingBaseSnapshot pendingSnapshot;
    private final Deadline skipUnreadable = Deadline.after(UNREAD_MAX);

    /// The revision of the last base snapshot that this archiver took, or 0.
    private long lastBaseRevision;

    ResumePointResolver(ArchiverSetup setup, Spool spool, ArchiverProgress progress) {
        this.setup = setup;
        this.spool = spool;
        this.progress = progress;
        this.recovery = new LeftoverSegments(spool, setup.key().verifyingKey());
        this.pendingSnapshot = new PendingBaseSnapshot(setup.state());
    }

    /// Returns the resume point for a newly started archiver.
    ChainStart resume() throws IOException, InterruptedException {
        setup.repository().requireOwner(setup.uid(), setup.key().verifyingKey());
        var lineage = lineage();
        var failIfUnreadable = !skipUnreadable.expired();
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
            return restart(lineage, 0, "");
        }
        var last = spooled.or(() -> newest.map(LogCatalog.Entry::segment)).orElseThrow();
        if (last.chain() != key.id()) {
            return restart(lineage, last.last(), ANOTHER_CHAIN);
        }
        if (backups(lineage).isEmpty()) {
            setup.bases().take("no usable snapshot exists");
        }
        if (spooled.isPresent()) {
            return new ChainStart(
                    new LogPosition(lineage, last.last(), last.after()),
                    recovery.beforeLast(last),
                    inStore,
                    last.notBefore(),
                    false,
                    Set.of());
        }
        var entry = newest.orElseThrow();
        return new ChainStart(
                new LogPosition(lineage, entry.last(), entry.segment().after()),
                beforeLast(entry),
                inStore,
                entry.segment().notBefore(),
                false,
                Set.of());
    }

    private LineageId lineage() throws IOException {
        return setup.repository()
                .lineages(setup.key().verifyingKey())
                .serving(setup.lineage(), setup.incarnation());
    }

    private Optional<ChainHash> beforeLast(LogCatalog.Entry entry) throws IOException {
        try {
            return Optional.of(
                    setup.log().beforeLast(entry, spool.activeFile().resolveSibling("newest")));
        } catch (SegmentException damaged) {
            // The signed footer still gives the chain position. Verification reports the
            // corruption.
            return Optional.empty();
        }
    }

    /// Returns the start of a new chain after the previous one could not be continued.
    ChainStart after(WatchOutcome ended) throws IOException, InterruptedException {
        long last = progress.receivedRevision();
        if (!progress.status().lineage().equals(Optional.of(lineage()))) {
            // A snapshot or a failed attempt has opened a successor, which has no gap to record.
            return restart(lineage(), 0, "");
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
            case RolledBack _ -> restart(openSuccessor(lineage(), last), 0, "");
            case Unconfirmed _ -> restart(lineage(), 0, "");
            case Stopped _, Lost _, SpoolFull _ ->
                    throw new IllegalStateException("the chain can still be continued: " + ended);
        };
    }

    private LineageId openSuccessor(LineageId closed, long last)
            throws IOException, InterruptedException {
        setup.gate().passExclusive();
        var next =
                setup.repository()
                        .openSuccessor(closed, last, setup.key(), setup.clock().instant());
        progress.forked();
        return next;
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

    private List<Backup> backups(LineageId lineage) throws IOException {
        var trusted = setup.key().verifyingKey();
        return setup.repository().catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage) && backup.selectable(trusted))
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
        var diverged = new HashSet<Endpoint>();
        var relation = newest.isPresent() ? relation(newest.get(), diverged) : Relation.UNKNOWN;
        if (relation == Relation.ROLLED_BACK) {
            return restart(openSuccessor(lineage, newest.orElseThrow().revision()), 0, "");
        }
        var base =
                relation == Relation.CONTINUED
                        ? Base.of(newest.orElseThrow())
                        : setup.bases().take("starting a new chain");
        lastBaseRevision = relation == Relation.CONTINUED ? 0 : base.revision();
        if (!base.lineage().equals(lineage)) {
            setup.requireSameCluster(
                    Long.parseUnsignedLong(base.lineage().clusterId(), 16), lineage);
            if (!base.lineage().equals(lineage())) {
                throw new IOException(
                        "the snapshot belongs to lineage %s, but the archive to %s"
                                .formatted(base.lineage(), lineage));
            }
            // The snapshot revealed a different history and opened a new lineage, which has no gap.
            progress.forked();
            return startAt(base, Set.of());
        }
        // A snapshot in between does not cover all missing revisions.
        long archived = last > 0 ? last : recovery.lastWithheldRevision(lineage);
        var pending = pendingSnapshot(lineage);
        long lastRestorable =
                pending.isPresent()
                        ? pending.get().kept()
                        : archived > 0 ? archived : newest.map(Manifest::revision).orElse(0L);
        recordGap(lineage, lastRestorable, base, reason.isEmpty() ? NOT_ARCHIVED : reason);
        return startAt(base, relation == Relation.CONTINUED ? diverged : Set.of());
    }

    private ChainStart startAt(Base base, Set<Endpoint> diverged) throws IOException {
        pendingSnapshot.clear();
        progress.pendingBase(OptionalLong.empty());
        return new ChainStart(
                LogPosition.start(
                        base.lineage(), base.revision(), setup.chains().of(base.lineage()).key()),
                Optional.empty(),
                base.revision(),
                base.takenAt(),
                true,
                diverged);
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
                Set.of());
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

    /// Takes a snapshot beside a running chain. It ends the chain if it finds another history.
    Base takeSnapshot(String reason) throws IOException, InterruptedException {
        var base = setup.bases().take(reason);
        progress.currentLineage(lineage());
        return base;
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
                            : setup.bases().take("the chain started without a snapshot");
            if (base.lineage().equals(chain.lineage())) {
                recordGap(chain.lineage(), chain.kept(), base, chain.reason());
                progress.baseStored(chain.lineage(), chain.start());
            }
        }
        progress.currentLineage(lineage());
        pendingSnapshot.taken(chain);
    }

    private void recordGap(LineageId lineage, long lastRestorable, Base base, String reason)
            throws IOException, InterruptedException {
        if (lastRestorable > 0 && base.compactRevision() - 1 > lastRestorable) {
            var gap =
                    new Gap(
                            lineage,
                            lastRestorable + 1,
                            base.compactRevision() - 1,
                            reason,
                            setup.clock().instant());
            record(gap);
            progress.gap(gap);
        }
    }

    private void record(Gap gap) throws IOException, InterruptedException {
        setup.gate().passExclusive();
        setup.log().record(gap, setup.key());
    }

    /// The relation between the cluster's history and a snapshot.
    private enum Relation {
        /// The cluster continues the snapshot's history and still has all later revisions.
        CONTINUED,
        /// The cluster has a different history.
        ROLLED_BACK,
        /// The later revisions may be unavailable or may belong to a different history.
        UNKNOWN
    }

    /// @param diverged receives the members whose history differs from the snapshot
    private Relation relation(Manifest base, Set<Endpoint> diverged)
            throws IOException, InterruptedException {
        var timeout = setup.settings().timeout();
        var members = setup.sources().inOrder();
        var contradicted = false;
        var confirmedOnlyBySource = false;
        for (var endpoint : members) {
            try {
                var store = setup.watchClient().revision(endpoint, timeout);
                setup.requireSameCluster(store.clusterId(), base.lineage());
                long now = store.revision();
                if (now >= base.revision()) {
                    if (now - base.revision() > setup.settings().catchUpRevisionsMax()
                            || !setup.watchClient().readable(endpoint, base.revision(), timeout)) {
                        return Relation.UNKNOWN;
                    }
                    var sample = setup.etcd().hash(endpoint, base.revision(), HASH_TIMEOUT);
                    var relation = compare(base, sample);
                    if (contradicted
                            && relation == Relation.CONTINUED
                            && sample.member().equals(base.source().member())) {
                        // If another member disagrees, the source member cannot confirm its own
                        // snapshot.
                        confirmedOnlyBySource = true;
                        continue;
                    }
                    if (relation != Relation.ROLLED_BACK) {
                        return relation;
                    }
                    contradicted = true;
                }
                diverged.add(endpoint);
                if (diverged.size() == Math.min(Archiver.ROLLBACK_CONFIRMATIONS, members.size())) {
                    return Relation.ROLLED_BACK;
                }
            } catch (EtcdException unanswered) {
                // Try the next member.
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        if (!diverged.isEmpty() && !confirmedOnlyBySource) {
            throw new IOException(
                    "the history of one member differs from snapshot %s, and no other member is reachable"
                            .formatted(base.id()));
        }
        return Relation.UNKNOWN;
    }

    /// Compares hashes, because a rolled-back cluster may have passed the snapshot's revision
    /// again. Hashes are comparable only with equal compact revisions, and at the compact revision
    /// itself a difference means nothing, because some members report another hash (etcd 3.5.5).
    private static Relation compare(Manifest base, MemberHash sample) {
        long compacted = Math.max(0, base.compactRevision());
        if (Math.max(0, sample.compactRevision()) != compacted) {
            return Relation.UNKNOWN;
        }
        if (Integer.toUnsignedLong(sample.hash()) == base.hashKv()) {
            return Relation.CONTINUED;
        }
        return compacted == base.revision() ? Relation.UNKNOWN : Relation.ROLLED_BACK;
    }
}
