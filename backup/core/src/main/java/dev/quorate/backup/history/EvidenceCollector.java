package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.history.HistoryEvidence.Comparison;
import dev.quorate.backup.history.HistoryEvidence.Place;
import dev.quorate.backup.history.HistoryEvidence.Writer;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Collects the [HistoryEvidence] for one snapshot. It decides nothing and writes nothing.
///
/// Create it before the snapshot is requested, because a recorded revision that the snapshot lacks
/// counts as a difference.
public final class EvidenceCollector {
    private final HistoryLedger ledger;
    private final BackupRepository repository;
    private final ChangeLog log;
    private final SigningKey key;
    private final ChainKeys chains;
    private final Situation situation;
    private final Lineages lineages;
    private final Catalog backups;
    private final long archived;

    /// Empty if the archiver compares the snapshot itself.
    private final Optional<StoredHistory> stored;

    /// What this manager has seen of its cluster. The store may lack it.
    private final Set<RecordedState> ownStates = new LinkedHashSet<>();

    /// The facts that are known about a snapshot before it is requested.
    ///
    /// @param lineage see [HistoryLedger#lineage]
    /// @param minority see [HistoryEvidence]
    /// @param restoredRevision see [LostHistory]
    /// @param rollbackOpensLineage see [HistoryEvidence]
    /// @param watched whether an archiver follows the lineage, and will compare the snapshot
    public record Situation(
            LineageId lineage,
            Lineages lineages,
            boolean minority,
            OptionalLong restoredRevision,
            boolean rollbackOpensLineage,
            boolean watched,
            ArchiverFindings findings) {

        /// Returns the situation of a scheduled or requested backup.
        public static Situation of(
                Cluster cluster,
                Membership serving,
                HistoryLedger ledger,
                BackupRepository repository,
                Instant now)
                throws IOException {
            VerifyingKey trusted = cluster.pki().signer().verifyingKey();
            Incarnation incarnation = cluster.record().incarnation();
            Lineages lineages = repository.lineages(trusted);
            LineageId lineage =
                    ledger.lineage(
                            lineages, LineageId.of(serving.clusterId(), incarnation), incarnation);
            // The owner of an adopted cluster may restore it, or empty a member, at any time.
            boolean mayBeRestoredExternally = !cluster.can(Capability.GUARD_HISTORY);
            boolean minority =
                    mayBeRestoredExternally
                            && new MinorityCheck(repository.clusterManifest(trusted), lineages)
                                    .isMinority(serving, lineage, incarnation);
            boolean streaming =
                    ArchiverHeartbeat.read(cluster.state())
                            .filter(beat -> beat.isOf(lineage) && beat.running(now))
                            .filter(beat ->
                                    beat.state().equals(ArchiverStatus.State.STREAMING.text()))
                            .isPresent();
            // Only a comparison with the store can decide where a closed lineage continues.
            boolean watched =
                    streaming
                            && !minority
                            && !lineages.minority(lineage)
                            && !lineages.closed(lineage);
            return new Situation(
                    lineage,
                    lineages,
                    minority,
                    restoredRevision(cluster, lineage),
                    mayBeRestoredExternally,
                    watched,
                    ArchiverFindings.NONE);
        }

        private static OptionalLong restoredRevision(Cluster cluster, LineageId lineage)
                throws IOException {
            ClusterRecord record = cluster.record();
            if (!lineage.isOf(record.incarnation())) {
                return OptionalLong.empty();
            }
            if (record.inPlace().isEmpty()) {
                // A restore may have created a managed cluster, with or without a bump.
                return cluster.can(Capability.GUARD_HISTORY)
                        ? OptionalLong.of(1)
                        : OptionalLong.empty();
            }
            ClusterRecord.InPlace last = record.inPlace().get();
            if (last.request().kind() != ClusterRecord.Request.Kind.RESTORE || last.served() == 0) {
                return OptionalLong.empty();
            }
            return OptionalLong.of(last.served());
        }

        /// Returns the situation of a snapshot that the archiver has requested.
        public Situation forArchiver(ArchiverFindings found) {
            return new Situation(lineage, lineages, minority, restoredRevision, true, false, found);
        }
    }

    /// Reads the state and the store.
    public EvidenceCollector(
            HistoryLedger ledger,
            BackupRepository repository,
            SigningKey key,
            ChainKeys chains,
            Situation situation)
            throws IOException {
        this.ledger = ledger;
        this.repository = repository;
        this.log = repository.log(key.verifyingKey());
        this.key = key;
        this.chains = chains;
        this.situation = situation;

        // A running archiver advances the watermark, which must not be ahead of the listing.
        Optional<ArchiveWatermark> watermark = ArchiveWatermark.read(ledger.state());
        LineageId lineage = situation.lineage();
        long uploaded =
                watermark
                        .filter(mark -> mark.lineage().equals(lineage))
                        .map(ArchiveWatermark::revision)
                        .orElse(0L);
        long inStore;
        if (situation.watched()) {
            stored = Optional.empty();
            lineages = situation.lineages();
            inStore = log.newestAfter(lineage, uploaded).map(Entry::last).orElse(0L);
            backups = catalog();
        } else {
            var history =
                    new StoredHistory(
                            catalog(),
                            log.catalogWithoutAuthChanges(),
                            repository.lineages(key.verifyingKey()));
            stored = Optional.of(history);
            lineages = history.lineages();
            inStore =
                    history.log().segments(lineage).stream().mapToLong(Entry::last).max().orElse(0);
            backups = history.backups();
        }

        if (watermark.isPresent()) {
            ArchiveWatermark mark = watermark.get();
            ownStates.add(
                    RecordedState.ofArchive(mark.lineage(), mark.revision(), PublishedDigest.NONE));
        }
        archived = Math.max(uploaded, inStore);
        for (LineageId candidate : candidates()) {
            ownStates.addAll(ledger.snapshots(candidate));
            if (stored.isPresent()) {
                Set<RecordedState> listed = Set.copyOf(stored.get().states(candidate));
                ledger.snapshotsInAnyStore(candidate).stream()
                        .filter(listed::contains)
                        .forEach(ownStates::add);
            }
        }
        situation.findings().position().ifPresent(ownStates::add);
    }

    public Situation situation() {
        return situation;
    }

    /// Returns the backups that existed before the snapshot.
    public List<Backup> earlier() {
        return backups.backups();
    }

    /// Returns the last archived revision of this manager's lineage, or 0.
    public long archivedRevision() {
        return archived;
    }

    /// Returns the listing from before the snapshot; empty if the archiver compares the snapshot.
    Optional<StoredHistory> stored() {
        return stored;
    }

    /// Returns this manager's lineage, and the open ones that rollbacks and forks link to it.
    private Set<LineageId> candidates() {
        LineageId own = situation.lineage();
        var related = new TreeSet<>(lineages.ancestry(own));
        lineages.manifests().stream()
                .map(LineageManifest::lineage)
                .filter(other -> lineages.related(own, other))
                .forEach(related::add);
        related.removeIf(
                other -> !other.clusterId().equals(own.clusterId()) || lineages.closed(other));
        related.add(own);
        return related;
    }

    /// Lists the backups. A rotation may have replaced the repository's key while the caller waited
    /// for the backup lock.
    private Catalog catalog() throws IOException {
        return repository.catalog().markedFor(key.verifyingKey());
    }

    /// Compares a verified snapshot with the recorded states.
    ///
    /// @param fromMembers see [HistoryEvidence]
    public HistoryEvidence collect(
            SnapshotFile file, SnapshotReport report, Instant takenAt, List<Suspicion> fromMembers)
            throws IOException, InterruptedException {
        List<Branch> undecided = List.of();
        List<Branch> abandoned = List.of();
        List<Comparison> comparisons = List.of();
        List<StoredHistory> sides = List.of();
        if (stored.isPresent()) {
            Branches branches =
                    Branches.of(stored.get())
                            .withUnrecorded(new UnrecordedForks(log, this::scratch));
            undecided = branches.undecidedWith(situation.lineage());
            sides = undecided.stream().map(branches::historyOf).toList();
            // Only a new state can mistake the chosen branch for its own.
            if (ledger.snapshots(situation.lineage()).isEmpty()) {
                abandoned = branches.abandonedWith(situation.lineage());
            }
            comparisons =
                    compare(
                            stored.get(),
                            Stream.concat(undecided.stream(), abandoned.stream()).toList(),
                            file,
                            report);
        }
        var stats =
                new DataLossHeuristics.SnapshotStats(
                        takenAt, report.revision(), report.keysWithoutLease());
        var sizes =
                new HistoryEvidence.Sizes(
                        stats, earlier(), archived, replacedHistories(file, comparisons, sides));
        return new HistoryEvidence(
                situation.lineage(),
                lineages,
                undecided,
                abandoned,
                comparisons,
                situation.minority(),
                situation.rollbackOpensLineage(),
                fromMembers,
                Optional.of(sizes));
    }

    /// Returns the history that `--latest` restores and those of the undecided branches, if the
    /// snapshot may end up in another lineage.
    ///
    /// @param sides the history of each undecided branch
    private List<LostHistory> replacedHistories(
            SnapshotFile file, List<Comparison> comparisons, List<StoredHistory> sides)
            throws IOException, InterruptedException {

        List<Backup> eligible =
                earlier().stream()
                        .filter(backup ->
                                !lineages.minority(backup.lineage())
                                        && !lineages.abandoned(backup.lineage()))
                        .toList();
        Optional<Manifest> latest = DataLossHeuristics.newest(eligible);
        if (latest.isEmpty()) {
            return historyElsewhere(file, comparisons).stream().toList();
        }
        LineageId lineage = latest.get().lineage();
        if (lineage.equals(situation.lineage())
                && !lineages.closed(lineage)
                && comparisons.stream().noneMatch(Comparison::differs)) {
            return List.of();
        }
        // The snapshot's lineage may have been opened since the listing.
        Lineages listed = repository.lineages(key.verifyingKey());
        var replaced = new ArrayList<LostHistory>();
        for (StoredHistory side : sides) {
            Optional<Backup> newest = side.backups().latest();
            if (newest.isPresent()) {
                replaced.add(historyOf(newest.get().manifest(), side, file, listed));
            }
        }
        if (replaced.stream().noneMatch(side -> side.replaced().equals(lineage))) {
            var all =
                    stored.isPresent()
                            ? stored.get()
                            : new StoredHistory(backups, log.catalog(), listed);
            replaced.addFirst(historyOf(latest.get(), Branches.of(all).main(), file, listed));
        }
        return replaced;
    }

    /// @param latest the newest backup of `history` that may be selected
    private LostHistory historyOf(
            Manifest latest, StoredHistory history, SnapshotFile file, Lineages listed)
            throws IOException, InterruptedException {
        LineageId lineage = latest.lineage();
        Manifest newest = history.newestSnapshot(lineage).orElse(latest);
        var samples = new SampledPuts(newest, file, new DigestKey(key));
        // Every cluster starts with the same revision 1.
        List<RecordedState> past =
                history.lineages().past(lineage).stream()
                        .flatMap(each -> history.states(each).stream())
                        .filter(state -> state.revision() > 1)
                        .toList();
        Map<RecordedState, Agreement> byDigest =
                SnapshotDigests.compare(file, OptionalLong.empty(), past, new DigestKey(key));
        List<Agreement> sinceNewest =
                past.stream()
                        .filter(state ->
                                state.lineage().equals(lineage)
                                        && state.revision() >= newest.revision())
                        .map(byDigest::get)
                        .toList();

        Agreement end;
        if (sinceNewest.contains(Agreement.DIFFERENT) || samples.differ()) {
            end = Agreement.DIFFERENT;
        } else if (sinceNewest.contains(Agreement.EQUAL)) {
            end = Agreement.EQUAL;
        } else {
            end = compareHashKv(file, newest);
        }
        Agreement beginning = Agreement.EQUAL;
        if (!byDigest.containsValue(Agreement.EQUAL)) {
            beginning = samples.beginning();
        }
        if (beginning == Agreement.NOT_COMPARABLE
                && differsFromOldest(file, history, lineage, byDigest)) {
            beginning = Agreement.DIFFERENT;
        }
        return new LostHistory(
                lineage,
                Math.max(newest.revision(), history.log().lastRevision(lineage)),
                end,
                beginning,
                situation.restoredRevision(),
                backups,
                listed);
    }

    /// Compares by HashKV, which needs no key and so works after a takeover. A difference counts
    /// only if neither side was compacted.
    private static Agreement compareHashKv(SnapshotFile file, Manifest backup)
            throws IOException, InterruptedException {
        if (backup.revision() == 1
                || !(file.hashKv(backup.revision(), backup.compactRevision())
                        instanceof HashKv.Hash hash)) {
            return Agreement.NOT_COMPARABLE;
        }
        if (hash.matches((int) backup.hashKv())) {
            return Agreement.EQUAL;
        }
        boolean compacted = backup.compactRevision() > 0 || file.state().compactRevision() > 0;
        if (!compacted && hash.contradicts((int) backup.hashKv())) {
            return Agreement.DIFFERENT;
        }
        return Agreement.NOT_COMPARABLE;
    }

    /// Returns the history that only the state knows, because this store was emptied or is another
    /// one. A copy would bring the snapshot together with the backups that are left.
    private Optional<LostHistory> historyElsewhere(SnapshotFile file, List<Comparison> comparisons)
            throws IOException {
        Optional<SnapshotEnd> last = ledger.lastEnd();
        if (last.isEmpty()) {
            return Optional.empty();
        }
        SnapshotEnd end = last.get();
        boolean continues =
                end.lineage().equals(situation.lineage())
                        && file.revision() >= end.revision()
                        && comparisons.stream().noneMatch(Comparison::differs);
        if (continues) {
            return Optional.empty();
        }
        return Optional.of(
                new LostHistory(
                        end.lineage(),
                        end.revision(),
                        Agreement.NOT_COMPARABLE,
                        Agreement.NOT_COMPARABLE,
                        situation.restoredRevision(),
                        backups,
                        lineages));
    }

    /// Returns whether the snapshot differs from the oldest state of a lineage, or ends before it.
    private boolean differsFromOldest(
            SnapshotFile file,
            StoredHistory history,
            LineageId lineage,
            Map<RecordedState, Agreement> byDigest)
            throws IOException, InterruptedException {
        Optional<RecordedState> oldest =
                byDigest.keySet().stream()
                        .filter(state -> state.lineage().equals(lineage))
                        .min(RecordedState.BY_REVISION);
        return oldest.map(byDigest::get).equals(Optional.of(Agreement.DIFFERENT))
                || differingByHashKv(file, history, lineage).isPresent();
    }

    /// Returns the oldest backup with data if its digest has an earlier key, and its HashKV
    /// differs.
    private Optional<RecordedState> differingByHashKv(
            SnapshotFile file, StoredHistory history, LineageId lineage)
            throws IOException, InterruptedException {
        Optional<Manifest> oldest =
                history.snapshots(lineage).stream()
                        .filter(snapshot -> snapshot.revision() > 1)
                        .min(Comparator.comparingLong(Manifest::revision));
        if (oldest.isEmpty()
                || new DigestKey(key).canCompare(oldest.get().keyspace().digest())
                || compareHashKv(file, oldest.get()) != Agreement.DIFFERENT) {
            return Optional.empty();
        }
        return oldest.map(RecordedState::of);
    }

    private List<Comparison> compare(
            StoredHistory history, List<Branch> branches, SnapshotFile file, SnapshotReport report)
            throws IOException, InterruptedException {
        Map<RecordedState, Place> places = places(history, branches);
        places.keySet()
                .removeIf(state -> history.refuted(state) && state.revision() <= report.revision());
        Map<RecordedState, Agreement> byDigest =
                SnapshotDigests.compare(
                        file,
                        OptionalLong.of(report.keyspaceDigest()),
                        places.keySet(),
                        new DigestKey(key));

        var byLastWrites = new HashMap<RecordedState, Agreement>();
        List<RecordedState> ownSnapshots = ledger.snapshots(situation.lineage());
        Optional<SnapshotEnd> lastEnd = ledger.lastEnd(situation.lineage());
        if (lastEnd.isPresent()) {
            for (RecordedState snapshot : ownSnapshots) {
                if (snapshot.revision() == lastEnd.get().revision()) {
                    byLastWrites.put(snapshot, lastEnd.get().compare(file));
                }
            }
        }
        for (Entry end : endsToDownload(history, branches, byDigest, report.revision())) {
            byLastWrites.put(RecordedState.of(end.segment()), compareLastEvents(end, file, report));
        }

        for (LineageId lineage : candidates()) {
            Optional<Manifest> newest = history.newestSnapshot(lineage);
            if (newest.isPresent()
                    && byDigest.get(RecordedState.of(newest.get())) == Agreement.NOT_COMPARABLE
                    && new SampledPuts(newest.get(), file, new DigestKey(key)).differ()) {
                byLastWrites.put(RecordedState.of(newest.get()), Agreement.DIFFERENT);
            }
        }
        // A playbook can end two installations with the same write.
        if (ownSnapshots.stream().anyMatch(own -> byLastWrites.get(own) == Agreement.DIFFERENT)) {
            byLastWrites
                    .entrySet()
                    .removeIf(result ->
                            result.getKey().lineage().equals(situation.lineage())
                                    && result.getValue() == Agreement.EQUAL);
        }

        if (ownSnapshots.isEmpty()) {
            // After a takeover, a new installation may have the ID of the lost cluster.
            differingByHashKv(file, history, situation.lineage())
                    .ifPresent(state -> byLastWrites.put(state, Agreement.DIFFERENT));
        }
        Map<RecordedState, Writer> writers = writers(history);
        var comparisons = new ArrayList<Comparison>();
        places.forEach((state, place) ->
                comparisons.add(
                        new Comparison(
                                state,
                                writers.getOrDefault(state, Writer.OTHER),
                                place,
                                byDigest.getOrDefault(state, Agreement.NOT_COMPARABLE),
                                byWatch(state),
                                byLastWrites.getOrDefault(state, Agreement.NOT_COMPARABLE))));
        return comparisons;
    }

    /// Returns the states to compare, and where the store has each.
    private Map<RecordedState, Place> places(StoredHistory history, List<Branch> branches) {
        Set<LineageId> candidates = candidates();
        var places = new LinkedHashMap<RecordedState, Place>();
        situation.findings().contradicted().forEach(state -> places.put(state, Place.NOT_STORED));
        ownStates.stream()
                .filter(state -> candidates.contains(state.lineage()))
                .forEach(state -> places.put(state, Place.NOT_STORED));
        branches.forEach(branch -> places.put(branch.end(), Place.STORED));
        for (LineageId lineage : candidates) {
            history.states(lineage).forEach(state -> places.put(state, Place.STORED));
            for (Entry end : history.log().ends(lineage)) {
                places.replace(RecordedState.of(end.segment()), Place.CHAIN_END);
            }
        }
        return places;
    }

    /// Returns who wrote the states that this manager may have written. A crash may have kept this
    /// manager from recording its last uploads.
    private Map<RecordedState, Writer> writers(StoredHistory history) throws IOException {
        var writers = new HashMap<RecordedState, Writer>();
        List<String> archivers = ledger.archivers();
        for (Entry entry : history.log().segments()) {
            if (archivers.contains(entry.segment().keyspace().writer().id())) {
                writers.put(RecordedState.of(entry.segment()), Writer.UNKNOWN);
            }
        }
        ownStates.forEach(state -> writers.put(state, Writer.THIS_MANAGER));
        return writers;
    }

    private Agreement byWatch(RecordedState state) {
        if (situation.findings().contradicted().contains(state)) {
            return Agreement.DIFFERENT;
        }
        boolean followed = situation.findings().position().equals(Optional.of(state));
        return followed ? Agreement.EQUAL : Agreement.NOT_COMPARABLE;
    }

    /// Returns the segments whose last events can change the verdict: the ends that differ, and the
    /// newest ends whose digests are not comparable.
    private Set<Entry> endsToDownload(
            StoredHistory history,
            List<Branch> branches,
            Map<RecordedState, Agreement> byDigest,
            long revision) {
        LineageId own = situation.lineage();
        var newest = new HashSet<>(branches.stream().map(Branch::end).toList());
        history.log().ends(own).stream()
                .max(Comparator.comparingLong(Entry::last))
                .ifPresent(end -> newest.add(RecordedState.of(end.segment())));

        var ends = new LinkedHashSet<Entry>();
        for (LineageId lineage : candidates()) {
            // After a minority, the manager may return to another lineage.
            boolean mayBeHome = lineage.equals(own) || lineages.minority(own);
            for (Entry end : history.log().ends(lineage)) {
                var state = RecordedState.of(end.segment());
                Agreement result = byDigest.get(state);
                boolean differs = result == Agreement.DIFFERENT && end.last() <= revision;
                boolean hidden =
                        result == Agreement.NOT_COMPARABLE
                                && byWatch(state) == Agreement.NOT_COMPARABLE;
                if ((differs && mayBeHome) || (hidden && newest.contains(state))) {
                    ends.add(end);
                }
            }
        }
        return ends;
    }

    private Agreement compareLastEvents(Entry segment, SnapshotFile file, SnapshotReport report)
            throws IOException {
        Optional<ArchiveEnd> end =
                ArchiveEnd.of(log, segment, chains.likely(segment.lineage()), scratch().newFile());
        if (end.isEmpty()) {
            return Agreement.NOT_COMPARABLE;
        }
        if (end.get().confirmedBy(file)) {
            return Agreement.EQUAL;
        }
        return end.get().contradictedBy(file, report)
                ? Agreement.DIFFERENT
                : Agreement.NOT_COMPARABLE;
    }

    private ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(ledger.state().scratch());
    }
}
