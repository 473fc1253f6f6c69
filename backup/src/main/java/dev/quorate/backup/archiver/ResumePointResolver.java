package dev.quorate.backup.archiver;

import dev.quorate.OperatorException;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.archiver.WatchOutcome.Compacted;
import dev.quorate.backup.archiver.WatchOutcome.Hole;
import dev.quorate.backup.archiver.WatchOutcome.Lost;
import dev.quorate.backup.archiver.WatchOutcome.RolledBack;
import dev.quorate.backup.archiver.WatchOutcome.SpoolFull;
import dev.quorate.backup.archiver.WatchOutcome.Stopped;
import dev.quorate.backup.archiver.WatchOutcome.TooFarBehind;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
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
    private static final Duration HASH_PATIENCE = Duration.ofSeconds(60);

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final SpoolRecovery leftovers;
    private final PendingBaseSnapshot lateBase;
    private final long begunNanos = System.nanoTime();

    /// The revision of the last base snapshot that this archiver took, or 0.
    private long based;

    ResumePointResolver(ArchiverSetup setup, Spool spool, ArchiverProgress progress) {
        this.setup = setup;
        this.spool = spool;
        this.progress = progress;
        this.leftovers = new SpoolRecovery(spool, setup.key().verifyingKey());
        this.lateBase = new PendingBaseSnapshot(setup.spool());
    }

    /// Returns the resume point for a newly started archiver.
    ChainStart resume() throws IOException, InterruptedException {
        setup.backups().refuseOthers(setup.uid(), setup.key().verifyingKey());
        var lineage = lineage();
        var patient = System.nanoTime() - begunNanos < UNREAD_MAX.toNanos();
        var newest = setup.log().newest(lineage, patient);
        var late = lateBase(lineage);
        progress.lacksBase(late.stream().mapToLong(PendingBaseSnapshot.Due::start).findFirst());
        newest.ifPresent(entry -> progress.inStore(lineage, entry.last()));
        long inStore =
                late.map(PendingBaseSnapshot.Due::kept)
                        .orElseGet(() -> newest.map(LogCatalog.Entry::last).orElse(0L));
        var key = setup.chains().of(lineage).key();
        if (newest.isEmpty()) {
            var elsewhere =
                    leftovers.elsewhere(
                            lineage,
                            key,
                            setup.backups().catalogue().revisions(lineage),
                            setup.clock().instant());
            if (elsewhere.isPresent()) {
                record(elsewhere.get());
            }
        }
        var spooled = leftovers.take(lineage, newest.map(LogCatalog.Entry::segment), key);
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
                    leftovers.beforeLast(last),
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
        return setup.backups().lineages(setup.key().verifyingKey()).current(setup.lineage());
    }

    private Optional<ChainHash> beforeLast(LogCatalog.Entry entry) throws IOException {
        try {
            return Optional.of(
                    setup.log().beforeLast(entry, spool.tail().resolveSibling("newest")));
        } catch (SegmentException damaged) {
            // The signed footer still gives the chain position. Verification reports the
            // corruption.
            return Optional.empty();
        }
    }

    /// Returns the start of a new chain after the previous one could not be continued.
    ChainStart after(WatchOutcome ended) throws IOException, InterruptedException {
        long last = progress.receivedRevision();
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
            case Hole(var expected, var found) ->
                    restart(
                            lineage(),
                            last,
                            "the members' watches skipped revisions %d to %d"
                                    .formatted(expected, found - 1));
            case RolledBack _ -> restart(successor(last), 0, "");
            case Stopped _, Lost _, SpoolFull _ ->
                    throw new IllegalStateException("the chain can still be continued: " + ended);
        };
    }

    /// Starts a successor lineage, unless an earlier failed attempt already started one.
    private LineageId successor(long last) throws IOException, InterruptedException {
        var closed = lineage();
        return progress.status().lineage().equals(Optional.of(closed))
                ? openSuccessor(closed, last)
                : closed;
    }

    private LineageId openSuccessor(LineageId closed, long last)
            throws IOException, InterruptedException {
        var token =
                setup.backups()
                        .lineages(setup.key().verifyingKey())
                        .card(closed)
                        .map(LineageManifest::token)
                        .orElse(closed.text());
        setup.gate().pass();
        setup.backups()
                .openLineage(
                        new LineageManifest(
                                Lineages.successor(closed),
                                token,
                                closed.clusterId(),
                                Optional.of(
                                        new LineageOrigin(
                                                setup.backups().cluster(),
                                                closed,
                                                Math.max(1, last))),
                                setup.clock().instant()),
                        setup.key());
        progress.forked();
        var next = lineage();
        if (next.equals(closed)) {
            throw new IOException(
                    "the backup store does not yet list the successor of lineage " + closed);
        }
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
        return setup.backups().catalogue().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage) && backup.choosable(trusted))
                .toList();
    }

    /// Starts a new chain from the newest snapshot if the cluster still has all later revisions,
    /// otherwise from a new snapshot.
    ///
    /// @param last the last archived revision, or 0
    private ChainStart restart(LineageId lineage, long last, String reason)
            throws IOException, InterruptedException {
        spool.addSetAside();
        if (last > 0 && last == based) {
            return ahead(lineage, last, reason);
        }
        var newest = newest(lineage).filter(manifest -> manifest.revision() > last);
        var astray = new HashSet<Endpoint>();
        var standing = newest.isPresent() ? standing(newest.get(), astray) : Standing.UNKNOWN;
        if (standing == Standing.SET_BACK) {
            return restart(openSuccessor(lineage, newest.orElseThrow().revision()), 0, "");
        }
        var base =
                standing == Standing.CONTINUED
                        ? Base.of(newest.orElseThrow())
                        : setup.bases().take("starting a new chain");
        based = standing == Standing.CONTINUED ? 0 : base.revision();
        if (!base.lineage().equals(lineage)) {
            throw new IOException(
                    "the snapshot belongs to lineage %s, but the archive to %s"
                            .formatted(base.lineage(), lineage));
        }
        // A snapshot in between does not cover all missing revisions.
        long archived = last > 0 ? last : leftovers.asideUpTo(lineage);
        var late = lateBase(lineage);
        long kept =
                late.isPresent()
                        ? late.get().kept()
                        : archived > 0 ? archived : newest.map(Manifest::revision).orElse(0L);
        nameGap(lineage, kept, base, reason.isEmpty() ? NOT_ARCHIVED : reason);
        lateBase.forget();
        progress.lacksBase(OptionalLong.empty());
        return new ChainStart(
                LogPosition.start(lineage, base.revision(), setup.chains().of(lineage).key()),
                Optional.empty(),
                base.revision(),
                base.takenAt(),
                true,
                standing == Standing.CONTINUED ? astray : Set.of());
    }

    /// Starts the chain immediately and takes its base snapshot in the background. This is needed
    /// when the cluster compacts past each snapshot before its upload finishes.
    private ChainStart ahead(LineageId lineage, long last, String reason)
            throws IOException, InterruptedException {
        var at = setup.clock().instant();
        long now = revision(lineage);
        lateBase.needed(new PendingBaseSnapshot.Due(lineage, last, now, reason));
        progress.lacksBase(OptionalLong.of(now));
        return new ChainStart(
                LogPosition.start(lineage, now, setup.chains().of(lineage).key()),
                Optional.empty(),
                last,
                at,
                true,
                Set.of());
    }

    private Optional<PendingBaseSnapshot.Due> lateBase(LineageId lineage) throws IOException {
        return lateBase.due().filter(due -> due.lineage().equals(lineage));
    }

    private long revision(LineageId lineage) throws IOException, InterruptedException {
        for (var endpoint : setup.sources().inOrder()) {
            try {
                var store = setup.changes().revision(endpoint, setup.settings().patience());
                setup.requireSameCluster(store.clusterId(), lineage);
                return store.revision();
            } catch (EtcdException unanswered) {
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        throw new IOException("cannot get the current revision from any member");
    }

    /// Takes the pending base snapshot, if any. Call it periodically, from a thread other than the
    /// watch thread.
    void takeLateBase() throws IOException, InterruptedException {
        var due = lateBase.due();
        if (due.isPresent()) {
            try {
                takeLateBase(due.get());
            } catch (IOException | OperatorException failed) {
                progress.baseFailed(
                        due.get().start(),
                        "the archive has no base snapshot yet: " + failed.getMessage());
                throw failed;
            }
        }
    }

    private void takeLateBase(PendingBaseSnapshot.Due chain)
            throws IOException, InterruptedException {
        if (lineage().equals(chain.lineage())) {
            // A scheduled snapshot may have been taken in the meantime.
            var taken = newest(chain.lineage()).filter(base -> base.revision() >= chain.start());
            var base =
                    taken.isPresent()
                            ? Base.of(taken.get())
                            : setup.bases().take("the chain started without a snapshot");
            nameGap(chain.lineage(), chain.kept(), base, chain.reason());
            progress.based(chain.lineage(), chain.start());
        }
        lateBase.taken(chain);
    }

    private void nameGap(LineageId lineage, long kept, Base base, String reason)
            throws IOException, InterruptedException {
        if (kept > 0 && base.compactRevision() - 1 > kept) {
            var gap =
                    new Gap(
                            lineage,
                            kept + 1,
                            base.compactRevision() - 1,
                            reason,
                            setup.clock().instant());
            record(gap);
            progress.gap(gap);
        }
    }

    private void record(Gap gap) throws IOException, InterruptedException {
        setup.gate().pass();
        setup.log().record(gap, setup.key());
    }

    /// The relation between the cluster's history and a snapshot.
    private enum Standing {
        /// The cluster continues the snapshot's history and still has all later revisions.
        CONTINUED,
        /// The cluster has a different history.
        SET_BACK,
        /// The later revisions may be unavailable or may belong to a different history.
        UNKNOWN
    }

    /// @param astray receives the members whose history differs from the snapshot
    private Standing standing(Manifest base, Set<Endpoint> astray)
            throws IOException, InterruptedException {
        var patience = setup.settings().patience();
        var members = setup.sources().inOrder();
        var contradicted = false;
        var vouchedByItsSource = false;
        for (var endpoint : members) {
            try {
                var store = setup.changes().revision(endpoint, patience);
                setup.requireSameCluster(store.clusterId(), base.lineage());
                long now = store.revision();
                if (now >= base.revision()) {
                    if (now - base.revision() > setup.settings().catchUpRevisionsMax()
                            || !setup.changes().readable(endpoint, base.revision(), patience)) {
                        return Standing.UNKNOWN;
                    }
                    var sample = setup.etcd().hash(endpoint, base.revision(), HASH_PATIENCE);
                    var standing = compare(base, sample);
                    if (contradicted
                            && standing == Standing.CONTINUED
                            && sample.member().equals(base.source().member())) {
                        // If another member disagrees, the source member cannot confirm its own
                        // snapshot.
                        vouchedByItsSource = true;
                        continue;
                    }
                    if (standing != Standing.SET_BACK) {
                        return standing;
                    }
                    contradicted = true;
                }
                astray.add(endpoint);
                if (astray.size() == Math.min(Archiver.WITNESSES, members.size())) {
                    return Standing.SET_BACK;
                }
            } catch (EtcdException unanswered) {
                // Try the next member.
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        if (!astray.isEmpty() && !vouchedByItsSource) {
            throw new IOException(
                    "the history of one member differs from snapshot %s, and no other member is reachable"
                            .formatted(base.id()));
        }
        return Standing.UNKNOWN;
    }

    /// Compares hashes, because a rolled-back cluster may have passed the snapshot's revision
    /// again. Hashes are comparable only with equal compact revisions, and at the compact revision
    /// itself some members report a different hash (etcd 3.5.5).
    private static Standing compare(Manifest base, MemberHash sample) {
        long compacted = Math.max(0, base.compactRevision());
        if (Math.max(0, sample.compactRevision()) != compacted || compacted == base.revision()) {
            return Standing.UNKNOWN;
        }
        return Integer.toUnsignedLong(sample.hash()) == base.hashKv()
                ? Standing.CONTINUED
                : Standing.SET_BACK;
    }
}
