package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Continuity;
import dev.quorate.backup.history.ContinuityRules;
import dev.quorate.backup.history.HistoryEvidence;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.manager.etcd.EtcdException;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Compares a running chain with new snapshots and with the objects of other writers, and ends the
/// chain if they differ. It needs neither an identity nor a download, and runs beside the watch.
final class ChainAudit {
    private final ArchiverSetup setup;
    private final ArchiverProgress progress;
    private final ChainDigests digests;
    private final LineageId lineage;
    private final DigestKey key;
    private final Set<RecordedState> reported;
    private final Set<RecordedState> comparedSnapshots = new HashSet<>();

    /// The stored states that the chain has not reached yet.
    private final List<RecordedState> ahead = new ArrayList<>();

    private final AuditListing listing;
    private final AuditSchedule schedule;

    /// Whether to read the catalogs even if the listing has nothing new.
    private boolean catalogsDue = true;

    private Optional<LineageId> lastOwnLineage = Optional.empty();
    private Optional<BackupId> announced = Optional.empty();
    private boolean followsMinority;
    private long lastMatch;
    private volatile Optional<WatchOutcome> outcome = Optional.empty();

    /// @param reported the states that have ended an earlier chain, and must not end every later
    ///   one
    ChainAudit(
            ArchiverSetup setup,
            ArchiverProgress progress,
            ChainDigests digests,
            LineageId lineage,
            Set<RecordedState> reported) {
        this.setup = setup;
        this.progress = progress;
        this.digests = digests;
        this.lineage = lineage;
        this.reported = reported;
        this.key = new DigestKey(setup.key());
        this.listing = new AuditListing(setup, progress, lineage);
        this.schedule = new AuditSchedule(setup.clock());
    }

    /// Returns why the chain must end, if it must.
    Optional<WatchOutcome> outcome() {
        return outcome;
    }

    /// Runs the comparisons that are due. Call it about once a second while the watch is open.
    void poll() throws EtcdException, IOException, InterruptedException {
        compareOwnSnapshots();
        var ownLineage = setup.ledger().lastLineage();
        if (!ownLineage.equals(lastOwnLineage)) {
            lastOwnLineage = ownLineage;
            catalogsDue = true;
            schedule.makeDue();
        }
        if (schedule.isDue(progress.receivedRevision())) {
            schedule.started(progress.receivedRevision());
            schedule.succeeded(readStore() || followsMinority);
        }
        compareOtherWriters();
    }

    /// Records which of this manager's snapshots match the changes that were received so far.
    void compareOwnSnapshots() throws IOException, InterruptedException {
        var snapshots = setup.ledger().snapshots(lineage);
        for (var match : newMatches(snapshots)) {
            setup.gate().pass();
            HistoryLedger.recordMatch(match, setup.writer(), setup.log(), setup.key());
            recorded(match);
        }
        if (!snapshots.isEmpty()) {
            announce(snapshots.getLast());
        }
    }

    /// Tells a waiting `backup now` that no mismatch will follow.
    private synchronized void announce(RecordedState newest) throws IOException {
        long loaded = digests.loadedRevision();
        boolean done =
                loaded == 0 || newest.revision() <= loaded || comparedSnapshots.contains(newest);
        if (done && !announced.equals(newest.backup())) {
            setup.ledger().markCompared(newest.backup().orElseThrow());
            announced = newest.backup();
        }
    }

    private synchronized List<RecordedState> newMatches(List<RecordedState> snapshots) {
        var matches = new ArrayList<RecordedState>();
        long loaded = digests.loadedRevision();
        comparedSnapshots.retainAll(snapshots);
        for (var snapshot : snapshots) {
            if (loaded == 0
                    || snapshot.revision() <= loaded
                    || comparedSnapshots.contains(snapshot)
                    || outcome.isPresent()) {
                continue;
            }
            var evidence = HistoryEvidence.ofOwnSnapshot(snapshot, digests.compare(snapshot, key));
            Continuity continuity = ContinuityRules.decide(evidence).continuity();
            if (continuity instanceof Continuity.Continues) {
                matches.add(snapshot);
                lastMatch = snapshot.revision();
            } else if (continuity instanceof Continuity.ArchiveWrong wrong) {
                end(new WatchOutcome.Mismatched(wrong, lastMatch, loaded));
            }
        }
        return matches;
    }

    private synchronized void recorded(RecordedState match) {
        comparedSnapshots.add(match);
    }

    /// Reads the catalogs if the store has anything new, apart from this manager's objects.
    ///
    /// @return whether it has
    boolean readStore() throws EtcdException, IOException, InterruptedException {
        var member = progress.endpoint().orElseThrow();
        if (followsMinority && !setup.sources().inOrder().contains(member)) {
            end(new WatchOutcome.Contested("the other members are serving again", List.of()));
        }
        AuditListing.Result listed = listing.list();
        if (!listed.hasNews() && !catalogsDue) {
            listing.compared(listed);
            return false;
        }
        var listedAt = setup.clock().instant();
        var stored =
                StoredHistory.read(setup.repository(), setup.log(), setup.key().verifyingKey());
        setup.ledger().updateFindings(stored, listedAt, setup.clock());
        followsMinority = stored.lineages().minority(lineage);
        var states = new ArrayList<>(stored.states(lineage));
        states.removeAll(setup.ledger().snapshots(lineage));
        states.removeAll(reported);

        // Any writer of this cluster has received its revisions before this read.
        long received = progress.receivedRevision();
        long current = setup.watchClient().revision(member, setup.settings().timeout()).revision();
        if (current < received) {
            return true;
        }
        listing.compared(listed);
        catalogsDue = false;
        if (!setup.ledger()
                .lineage(stored.lineages(), setup.lineage(), setup.incarnation())
                .equals(lineage)) {
            end(new WatchOutcome.Superseded());
        }
        var results = compare(states);
        results.replaceAll(
                (state, result) -> state.revision() > current ? Agreement.DIFFERENT : result);
        endIfForked(HistoryEvidence.ofOtherWriters(lineage, stored.lineages(), received, results));
        ahead.clear();
        states.stream().filter(state -> state.revision() > received).forEach(ahead::add);
        return true;
    }

    private void compareOtherWriters() {
        long received = progress.receivedRevision();
        endIfForked(
                HistoryEvidence.ofOtherWriters(lineage, Lineages.NONE, received, compare(ahead)));
        ahead.removeIf(state -> state.revision() <= received);
    }

    private Map<RecordedState, Agreement> compare(List<RecordedState> states) {
        var results = new LinkedHashMap<RecordedState, Agreement>();
        for (RecordedState state : states) {
            results.put(
                    state,
                    digests.loadedRevision() > 0
                            ? digests.compare(state, key)
                            : Agreement.NOT_COMPARABLE);
        }
        return results;
    }

    /// Ends the chain, so that a snapshot opens the new lineage.
    private void endIfForked(HistoryEvidence evidence) {
        List<RecordedState> differing = evidence.differing();
        // The differences of a minority may lead back to its parent instead of to a new lineage.
        if (differing.isEmpty() && !ContinuityRules.decide(evidence).continuity().opensLineage()) {
            return;
        }
        String how = "another manager has recorded a rollback";
        if (!differing.isEmpty()) {
            how = "the backup store has other data for revision " + differing.getFirst().revision();
        }
        end(new WatchOutcome.Contested(how, differing));
    }

    private synchronized void end(WatchOutcome reason) {
        if (outcome.isEmpty()) {
            outcome = Optional.of(reason);
        }
    }
}
