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

/// Finds out where the archive goes on: from what the store and the spool have, or, where that
/// cannot be continued, from a snapshot.
final class ResumePointResolver {
    private static final String ANOTHER_CHAIN =
            "the archive is encrypted for others than before, or this manager lacks the key of its"
                    + " chain, and the cluster was compacted meanwhile";

    private static final String NOT_ARCHIVED = "the cluster was compacted before the archive began";

    /// The newest segment may only be out of reach. Without it, changes that are there would be
    /// called missing.
    private static final Duration UNREAD_MAX = Duration.ofMinutes(5);

    /// On a large database it takes seconds.
    private static final Duration HASH_PATIENCE = Duration.ofSeconds(60);

    private final ArchiverSetup setup;
    private final Spool spool;
    private final ArchiverProgress progress;
    private final SpoolRecovery leftovers;
    private final PendingBaseSnapshot lateBase;
    private final long begunNanos = System.nanoTime();

    /// The revision of the last snapshot that was taken for a chain to start from, 0 for none.
    private long based;

    ResumePointResolver(ArchiverSetup setup, Spool spool, ArchiverProgress progress) {
        this.setup = setup;
        this.spool = spool;
        this.progress = progress;
        this.leftovers = new SpoolRecovery(spool, setup.key().verifyingKey());
        this.lateBase = new PendingBaseSnapshot(setup.spool());
    }

    /// Where an archiver that has just started goes on.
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
            setup.bases().take("there is no snapshot that the archive can start from");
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
            // Its footer is signed and says where the chain is; a look at it names the damage.
            return Optional.empty();
        }
    }

    /// Where it goes on after the chain could not be continued.
    ChainStart after(WatchOutcome ended) throws IOException, InterruptedException {
        long last = progress.receivedRevision();
        return switch (ended) {
            case Compacted(var compactRevision) ->
                    restart(
                            lineage(),
                            last,
                            "the cluster was compacted at revision %d while %d was the last one archived"
                                    .formatted(compactRevision, last));
            case TooFarBehind(var clusterRevision) ->
                    restart(
                            lineage(),
                            last,
                            "the archive was at revision %d when the cluster was at %d, too far to catch up"
                                    .formatted(last, clusterRevision));
            case Hole(var expected, var found) ->
                    restart(
                            lineage(),
                            last,
                            "the members' watches leave out the revisions %d to %d"
                                    .formatted(expected, found - 1));
            case RolledBack _ -> restart(successor(last), 0, "");
            case Stopped _, Lost _, SpoolFull _ ->
                    throw new IllegalStateException("it can be continued: " + ended);
        };
    }

    /// Doing it again, after what follows has failed, opens no other.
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
            throw new IOException("the store does not show yet what follows lineage " + closed);
        }
        return next;
    }

    /// Users and roles as the newest snapshot has them; unknown when there is none.
    AuthState users() throws IOException {
        return newest(lineage())
                .map(Manifest::auth)
                .map(auth -> new AuthState(auth.enabled(), auth.revision()))
                .orElse(AuthState.UNKNOWN);
    }

    /// A change of users does not raise the revision.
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

    /// A chain begins anew, from the newest snapshot when the cluster still has what follows it,
    /// else from one that is taken now.
    ///
    /// @param last the last revision that is archived, 0 when none is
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
                        : setup.bases().take("the archive starts from it");
        based = standing == Standing.CONTINUED ? 0 : base.revision();
        if (!base.lineage().equals(lineage)) {
            throw new IOException(
                    "the snapshot is of lineage %s, and the archive of %s"
                            .formatted(base.lineage(), lineage));
        }
        // A snapshot between the two does not close all that is missing.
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

    /// The cluster was compacted beyond the last snapshot before that was stored, and might be each
    /// time. So the chain starts at once, and a snapshot that leads to it is taken meanwhile.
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
        throw new IOException("no member tells how far the cluster is");
    }

    /// Takes the snapshot that a chain lacks which has begun without one. To be called now and
    /// then, beside the one who follows.
    void takeLateBase() throws IOException, InterruptedException {
        var due = lateBase.due();
        if (due.isPresent()) {
            try {
                takeLateBase(due.get());
            } catch (IOException | OperatorException failed) {
                progress.baseFailed(
                        due.get().start(),
                        "no snapshot leads to what is archived: " + failed.getMessage());
                throw failed;
            }
        }
    }

    private void takeLateBase(PendingBaseSnapshot.Due chain)
            throws IOException, InterruptedException {
        if (lineage().equals(chain.lineage())) {
            // One by the clock may have come in between.
            var taken = newest(chain.lineage()).filter(base -> base.revision() >= chain.start());
            var base =
                    taken.isPresent()
                            ? Base.of(taken.get())
                            : setup.bases().take("the archive has begun ahead of it");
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

    /// How the cluster stands to a snapshot of it.
    private enum Standing {
        /// It has all that came after.
        CONTINUED,
        /// Its history is another one.
        SET_BACK,
        /// Nothing proves that it still has what came after, or that this came after.
        UNKNOWN
    }

    /// @param astray is given the members that have another history than the snapshot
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
                        // Against another, no member vouches alone for what it gave itself.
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
                // Another member may tell.
                progress.problem(String.valueOf(unanswered.getMessage()));
            }
        }
        if (!astray.isEmpty() && !vouchedByItsSource) {
            throw new IOException(
                    "one member has another history than snapshot %s, and no other answers"
                            .formatted(base.id()));
        }
        return Standing.UNKNOWN;
    }

    /// Revisions may have gone on beyond the snapshot since the cluster was set back. Hashes
    /// compare only where as much is compacted, and at the revision of a compaction some members
    /// tell another one (3.5.5).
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
