package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.status.ArchiveEnd;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.certs.SigningKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Decides by content which lineage a new snapshot belongs to. Only this class opens a lineage for
/// a cluster that has kept its ID.
///
/// It compares the snapshot's history with the recorded states, and takes the first case that
/// applies:
///
/// 1. The snapshot continues a lineage that another manager has opened. It joins that lineage.
/// 2. A minority of the members serves data that is not known to continue the backups. The snapshot
///    starts a minority lineage.
/// 3. Nothing differs. The snapshot stays in this manager's lineage.
/// 4. Archived changes differ, but end with the same events as the snapshot's history. The archive
///    is wrong, and a mismatch is recorded.
/// 5. Only the objects of another writer differ. The snapshot starts a fork.
/// 6. The cluster was rolled back. The snapshot starts a lineage that replaces the old one.
public final class LineageResolver {
    private final BackupRepository repository;
    private final SigningKey key;
    private final ChainKeys chains;
    private final OwnHistory own;
    private final LineageId ownLineage;
    private final ArchiverFindings findings;
    private final StoredHistory stored;
    private final Lineages lineages;

    /// What this manager has seen of each related lineage. The store may lack it.
    private final Map<LineageId, List<RecordedState>> ownStates = new TreeMap<>();

    /// Reads the store and the state. Call it before the snapshot is requested, because a recorded
    /// revision that the snapshot lacks counts as a difference.
    ///
    /// @param ownLineage see [OwnHistory#lineage]
    public LineageResolver(
            BackupRepository repository,
            SigningKey key,
            ChainKeys chains,
            OwnHistory own,
            LineageId ownLineage,
            ArchiverFindings findings)
            throws IOException {
        this.repository = repository;
        this.key = key;
        this.chains = chains;
        this.own = own;
        this.ownLineage = ownLineage;
        this.findings = findings;
        // A running archiver advances the watermark, which must not be ahead of the listing.
        var watermark = ArchiveWatermark.read(own.state());
        this.stored =
                StoredHistory.read(
                        repository, repository.log(key.verifyingKey()), key.verifyingKey());
        this.lineages = stored.lineages();
        var related = new TreeSet<>(lineages.ancestry(ownLineage));
        lineages.manifests().stream()
                .map(LineageManifest::lineage)
                .filter(other -> lineages.related(ownLineage, other))
                .forEach(related::add);
        for (var lineage : related) {
            if (lineage.clusterId().equals(ownLineage.clusterId())) {
                ownStates.put(lineage, readOwnStates(lineage, watermark));
            }
        }
    }

    private List<RecordedState> readOwnStates(
            LineageId lineage, Optional<ArchiveWatermark> watermark) throws IOException {
        var states = new ArrayList<>(own.snapshots(lineage));
        watermark
                .filter(mark -> mark.lineageId().equals(lineage))
                .ifPresent(mark ->
                        states.add(
                                RecordedState.ofArchive(
                                        lineage, mark.revision(), PublishedDigest.NONE)));
        findings.position()
                .filter(position -> position.lineage().equals(lineage))
                .ifPresent(states::add);
        return states;
    }

    /// Returns the backups that existed before the snapshot.
    public Catalog catalog() {
        return stored.backups();
    }

    /// Returns the last revision of this manager's lineage that a segment had before the snapshot,
    /// or 0.
    public long archivedRevision() {
        return stored.log().segments(ownLineage).stream().mapToLong(Entry::last).max().orElse(0);
    }

    /// A verified snapshot that is not stored yet.
    ///
    /// @param minority whether at most half of the known members are part of the cluster that sent
    ///   it
    /// @param sinceLast what other evidence says about this manager's last snapshot, if that is
    ///   compacted
    public record NewSnapshot(
            SnapshotFile file,
            SnapshotReport report,
            Instant takenAt,
            boolean minority,
            Agreement sinceLast) {}

    /// The lineage of a snapshot, and what must be recorded first.
    ///
    /// @param confirmed false if a compaction hides whether the snapshot continues the lineage
    /// @param opened the record of the lineage, if it is new
    public record Assignment(
            LineageId lineage,
            boolean confirmed,
            Optional<LineageManifest> opened,
            Optional<Gap> mismatch) {
        public static Assignment to(LineageId lineage, boolean confirmed) {
            return new Assignment(lineage, confirmed, Optional.empty(), Optional.empty());
        }

        public boolean rollback() {
            return opened.isPresent() && opened.get().fork().isEmpty();
        }
    }

    /// Decides without changing the store.
    public Assignment assign(NewSnapshot snapshot) throws IOException {
        var comparisons = compare(snapshot);
        var home = home(comparisons, snapshot);
        var joined = joinable(comparisons, home, snapshot);
        if (joined.isPresent()) {
            return staying(joined.get());
        }
        if (lineages.minority(home.lineage()) && !home.contradicted()) {
            return staying(home);
        }
        boolean continued = home.results().isEmpty() || home.confirmed() || home.ownConfirmed();
        if (snapshot.minority() && !continued) {
            return opening(
                    home.lineage(),
                    home.lastRevision(),
                    Optional.of(LineageManifest.Fork.MINORITY),
                    snapshot);
        }
        if (lineages.closed(home.lineage())) {
            return forking(home, snapshot);
        }
        if (!home.contradicted()) {
            return staying(home);
        }
        var mismatch = mismatch(home, snapshot);
        if (mismatch.isPresent()) {
            return new Assignment(home.lineage(), true, Optional.empty(), mismatch);
        }
        if (home.continuesOwn()) {
            return forking(home, snapshot);
        }
        return opening(home.lineage(), home.lastRevision(), Optional.empty(), snapshot);
    }

    /// Records an assignment in the state and the store, and returns the lineage for the snapshot.
    /// Two managers that record the same rollback get the same lineage.
    public LineageId apply(Assignment assignment, BackupId id, PublishedDigest digest)
            throws IOException, InterruptedException {
        // After a crash, the manager must not take its own lineage for that of another writer.
        own.add(RecordedState.ofSnapshot(assignment.lineage(), id, digest), false);
        if (assignment.mismatch().isPresent()) {
            repository.log(key.verifyingKey()).record(assignment.mismatch().get(), key);
        }
        if (assignment.opened().isEmpty()) {
            return assignment.lineage();
        }
        var opened = assignment.opened().get();
        repository.openLineage(opened, key);
        var listed = repository.lineages(key.verifyingKey());
        if (listed.manifest(opened.lineage()).isEmpty()) {
            throw new IOException(
                    "the backup store does not yet list the new lineage " + opened.lineage());
        }
        if (!assignment.rollback()) {
            return opened.lineage();
        }
        var successor = listed.afterRollbacks(opened.predecessor().orElseThrow());
        own.add(RecordedState.ofSnapshot(successor, id, digest), false);
        return successor;
    }

    private Map<LineageId, LineageComparison> compare(NewSnapshot snapshot) throws IOException {
        var states = new ArrayList<>(findings.contradicted());
        for (var lineage : ownStates.keySet()) {
            if (lineage.equals(ownLineage) || !lineages.closed(lineage)) {
                states.addAll(stored.states(lineage));
                states.addAll(ownStates(lineage));
            }
        }
        states.removeIf(
                state -> stored.refuted(state) && state.revision() <= snapshot.report().revision());
        var results =
                SnapshotDigests.compare(
                        snapshot.file(),
                        OptionalLong.of(snapshot.report().keyspaceDigest()),
                        states,
                        new DigestKey(key));
        addOtherEvidence(results, snapshot);
        var comparisons = new TreeMap<LineageId, LineageComparison>();
        for (var lineage : ownStates.keySet()) {
            var ofLineage = new HashMap<>(results);
            ofLineage.keySet().removeIf(state -> !state.lineage().equals(lineage));
            long ownRevision =
                    ownStates(lineage).stream().mapToLong(RecordedState::revision).max().orElse(0);
            comparisons.put(lineage, new LineageComparison(lineage, ofLineage, ownRevision));
        }
        return comparisons;
    }

    private List<RecordedState> ownStates(LineageId lineage) {
        return ownStates.getOrDefault(lineage, List.of());
    }

    /// Uses weaker evidence for the states whose digests cannot be compared.
    private void addOtherEvidence(Map<RecordedState, Agreement> results, NewSnapshot snapshot)
            throws IOException {
        for (var state : findings.contradicted()) {
            results.replace(state, Agreement.NOT_COMPARABLE, Agreement.DIFFERENT);
        }
        // The archiver's watch was intact until just before the snapshot.
        if (!snapshot.minority()) {
            findings.position()
                    .ifPresent(position ->
                            results.replace(position, Agreement.NOT_COMPARABLE, Agreement.EQUAL));
        }
        var ownSnapshots = own.snapshots(ownLineage);
        if (!ownSnapshots.isEmpty()) {
            results.replace(ownSnapshots.getLast(), Agreement.NOT_COMPARABLE, snapshot.sinceLast());
        }
        var end = stored.log().ends(ownLineage).stream().max(Comparator.comparingLong(Entry::last));
        if (end.isPresent()
                && results.get(RecordedState.of(end.get().segment())) == Agreement.NOT_COMPARABLE) {
            results.put(
                    RecordedState.of(end.get().segment()), compareLastEvents(end.get(), snapshot));
        }
    }

    private Agreement compareLastEvents(Entry segment, NewSnapshot snapshot) throws IOException {
        var end =
                ArchiveEnd.of(
                        repository.log(key.verifyingKey()),
                        segment,
                        chains.likely(segment.lineage()),
                        ScratchDirectory.at(own.state().scratch()).newFile());
        if (end.isEmpty()) {
            return Agreement.NOT_COMPARABLE;
        }
        if (end.get().confirmedBy(snapshot.file())) {
            return Agreement.EQUAL;
        }
        return end.get().contradictedBy(snapshot.file(), snapshot.report())
                ? Agreement.DIFFERENT
                : Agreement.NOT_COMPARABLE;
    }

    /// Returns this manager's lineage, or the one that it had left for a minority that is gone.
    private LineageComparison home(
            Map<LineageId, LineageComparison> comparisons, NewSnapshot snapshot) {
        var current = Objects.requireNonNull(comparisons.get(ownLineage));
        if (!lineages.minority(ownLineage)) {
            return current;
        }
        var left = comparisons.get(lineages.afterRollbacks(lineages.ancestry(ownLineage).get(1)));
        if (left == null) {
            return current;
        }
        if (left.confirmed() || left.ownConfirmed() || current.contradicted()) {
            return left;
        }
        // A compaction has removed the evidence, so the size of the cluster decides.
        boolean returned = !snapshot.minority() && !left.contradicted() && !current.confirmed();
        return returned ? left : current;
    }

    private Optional<LineageComparison> joinable(
            Map<LineageId, LineageComparison> comparisons,
            LineageComparison home,
            NewSnapshot snapshot) {
        boolean closed = lineages.closed(home.lineage());
        if (!closed && home.confirmed() && !lineages.abandoned(home.lineage())) {
            return Optional.empty();
        }
        // The lineage of an idle clone is confirmed too, but ends in this cluster's past.
        var confirmed =
                comparisons.values().stream()
                        .filter(other ->
                                other.confirmed()
                                        && !lineages.closed(other.lineage())
                                        && other.lastRevision() >= home.lastMatch())
                        .filter(other -> snapshot.minority() || !lineages.minority(other.lineage()))
                        .filter(other ->
                                home.ownRevision() == 0 || !lineages.abandoned(other.lineage()))
                        .max(Comparator.comparingLong(LineageComparison::lastRevision));
        if (confirmed.isPresent() || !closed || home.ownConfirmed() || snapshot.minority()) {
            return confirmed;
        }
        return Optional.ofNullable(comparisons.get(lineages.afterRollbacks(home.lineage())))
                .filter(successor -> !successor.contradicted());
    }

    /// A replaced history differs in its last events too. A wrong change leaves the later ones
    /// intact.
    private Optional<Gap> mismatch(LineageComparison home, NewSnapshot snapshot)
            throws IOException {
        var differing = home.states(Agreement.DIFFERENT);
        var wrong =
                stored.log().segments(home.lineage()).stream()
                        .filter(entry -> differing.contains(RecordedState.of(entry.segment())))
                        .toList();
        long last = wrong.stream().mapToLong(Entry::last).max().orElse(0);
        if (differing.stream()
                .anyMatch(state -> state.backup().isPresent() || state.revision() > last)) {
            return Optional.empty();
        }
        for (var end : stored.log().ends(home.lineage())) {
            if (wrong.contains(end) && compareLastEvents(end, snapshot) != Agreement.EQUAL) {
                return Optional.empty();
            }
        }
        long firstDifference = differing.getFirst().revision();
        long first =
                Math.min(
                        firstDifference,
                        stored.evidence()
                                        .lastMatchBefore(
                                                firstDifference, stored.log().leadingTo(wrong))
                                + 1);
        long archived =
                Math.min(stored.log().lastRevision(home.lineage()), snapshot.report().revision());
        return Optional.of(
                Gap.ofMismatch(
                        home.lineage(), first, archived, firstDifference, snapshot.takenAt()));
    }

    private static Assignment staying(LineageComparison comparison) {
        return Assignment.to(
                comparison.lineage(), comparison.results().isEmpty() || comparison.confirmed());
    }

    private Assignment forking(LineageComparison home, NewSnapshot snapshot) {
        long shared = sharedRevision(home);
        var continued = new ArrayList<>(home.states(Agreement.EQUAL));
        if (home.continuesOwn()) {
            home.states(Agreement.NOT_COMPARABLE).stream()
                    .filter(ownStates(home.lineage())::contains)
                    .forEach(continued::add);
        }
        // The archiver's last changes may never leave its spool, so the end in the store counts
        // too.
        var inStore = Set.copyOf(stored.states(home.lineage()));
        var archived =
                continued.stream()
                        .filter(state -> state.backup().isEmpty())
                        .sorted(RecordedState.BY_REVISION.reversed())
                        .toList();
        var ends =
                Stream.concat(
                                archived.stream().limit(1),
                                archived.stream().filter(inStore::contains).limit(1))
                        .map(state ->
                                new LineageManifest.SegmentEnd(state.revision(), state.digest()))
                        .distinct()
                        .toList();
        var backups =
                continued.stream()
                        .filter(state -> state.revision() > shared)
                        .flatMap(state -> state.backup().stream())
                        .sorted()
                        .toList();
        var fork = new LineageManifest.Fork(false, ends, backups);
        return opening(home.lineage(), shared, Optional.of(fork), snapshot);
    }

    /// A compacted snapshot that this manager does not remember may be the other writer's.
    private long sharedRevision(LineageComparison home) {
        var seen = ownStates(home.lineage());
        var oldest = seen.stream().flatMap(state -> state.backup().stream()).findFirst();
        long shared = home.sharedRevision();
        for (var state : home.states(Agreement.NOT_COMPARABLE)) {
            boolean recent =
                    oldest.isPresent()
                            && state.backup()
                                    .filter(id -> id.compareTo(oldest.get()) > 0)
                                    .isPresent();
            if (recent && !seen.contains(state)) {
                shared = Math.min(shared, state.revision() - 1);
            }
        }
        return shared;
    }

    private Assignment opening(
            LineageId parent,
            long revision,
            Optional<LineageManifest.Fork> fork,
            NewSnapshot snapshot) {
        var manifest =
                new LineageManifest(
                        Lineages.successor(parent),
                        lineages.manifest(parent).map(LineageManifest::token).orElse(parent.text()),
                        parent.clusterId(),
                        Optional.of(
                                new LineageOrigin(
                                        repository.cluster(), parent, Math.max(1, revision))),
                        snapshot.takenAt(),
                        fork);
        return new Assignment(manifest.lineage(), true, Optional.of(manifest), Optional.empty());
    }
}
