package dev.quorate.backup.history;

import dev.quorate.Remedy;
import dev.quorate.Warning;
import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.ContinuityRules.Verdict;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Records what [ContinuityRules] has decided, and answers status. No other class opens a lineage,
/// records a mismatch or a choice, or writes these records in the state:
///
/// | File | Writer | Contents |
/// |---|---|---|
/// | `history.json` | The holder of the backup lock | This manager's snapshots, and its current lineage |
/// | `history-watch.json` | The archiver | What it follows, and the last snapshot that it has compared |
/// | `history-findings.json` | Any process that lists the store | The forks, mismatches and lost history there |
///
/// Only the state can tell this manager's objects from those of a clone, which signs with the same
/// key.
///
/// @param store the store's ID
public record HistoryLedger(StoredClusterState state, String store) {
    private static final int FORMAT = 1;

    /// Enough for the snapshots that an archiver can still catch up with.
    private static final int SNAPSHOTS_MAX = 48;

    /// Enough for a daemon that keeps crashing after its uploads.
    private static final int ARCHIVERS_MAX = 16;

    /// Two threads of the archiver change its record.
    private static final Object WATCH_LOCK = new Object();

    /// @param snapshots oldest first
    /// @param lastEnd that of the last snapshot of an adopted cluster that is not suspect
    record Backups(
            int format,
            List<Snapshot> snapshots,
            Optional<SnapshotEnd> lastEnd,
            Optional<CurrentLineage> current) {}

    /// @param incarnation that of the cluster record; lets the lineage continue if the store is
    ///   emptied
    record Snapshot(
            String store,
            LineageId lineage,
            String id,
            String digest,
            boolean disputed,
            Incarnation incarnation) {}

    /// @param archivers the IDs of the last processes that have archived, oldest first
    /// @param compared the ID of a snapshot
    record Watch(
            int format,
            String store,
            LineageId lineage,
            String member,
            List<String> archivers,
            Optional<String> compared) {}

    /// Returns the ledger for a cluster's configured store.
    public static HistoryLedger of(Cluster cluster) throws IOException {
        return new HistoryLedger(cluster.state(), cluster.backupStore().id());
    }

    /// Returns the lineage of the last backup; empty if none was taken or the record is corrupt.
    public static Optional<CurrentLineage> current(StoredClusterState state) throws IOException {
        return backups(state).current();
    }

    /// Returns the findings of the last listing; empty if there is none or the record is corrupt.
    public static Optional<HistoryFindings> findings(StoredClusterState state) throws IOException {
        return findingsFile(state).readIfValid();
    }

    /// Returns the commands that restore the history that a cluster has lost.
    public static Remedy restoreAfterLoss(Cluster cluster) throws IOException {
        Optional<HistoryFindings.Loss> loss =
                findings(cluster.state()).flatMap(HistoryFindings::lost);
        if (loss.isPresent()) {
            return loss.get().restore(cluster.spec());
        }
        return RestoreSuggestion.afterLoss(cluster.spec(), "--latest");
    }

    /// Returns the history for status: the main one, or this manager's side of an undecided fork.
    public StoredHistory ownHistory(StoredHistory all) throws IOException {
        var branches = Branches.of(all);
        return lastLineage().map(branches::seenFrom).orElseGet(branches::main);
    }

    /// Returns the recent snapshots of a lineage that are not disputed, oldest first.
    public List<RecordedState> snapshots(LineageId lineage) throws IOException {
        return states(snapshotsInStore(), lineage);
    }

    /// Returns this manager's snapshots of a lineage, including those that went to other stores,
    /// from which they may have been copied.
    List<RecordedState> snapshotsInAnyStore(LineageId lineage) throws IOException {
        return states(backups(state).snapshots(), lineage);
    }

    private static List<RecordedState> states(List<Snapshot> snapshots, LineageId lineage) {
        return snapshots.stream()
                .filter(item -> item.lineage().equals(lineage) && !item.disputed())
                .map(item ->
                        RecordedState.ofSnapshot(
                                lineage,
                                BackupId.parse(item.id()).orElseThrow(),
                                PublishedDigest.parse(item.digest())))
                .toList();
    }

    /// Returns the end of this manager's last snapshot that was not suspect, in any store.
    Optional<SnapshotEnd> lastEnd() throws IOException {
        return backups(state).lastEnd();
    }

    Optional<SnapshotEnd> lastEnd(LineageId lineage) throws IOException {
        return lastEnd().filter(end -> end.lineage().equals(lineage));
    }

    /// Returns the lineage that this manager wrote to last.
    public Optional<LineageId> lastLineage() throws IOException {
        return recentLineages().stream().findFirst();
    }

    /// Returns the lineage that this manager writes to until a snapshot shows another history.
    ///
    /// @param first the first lineage of `incarnation` with the cluster's ID
    /// @param incarnation from the cluster record
    public LineageId lineage(Lineages lineages, LineageId first, Incarnation incarnation)
            throws IOException {
        LineageId usual = lineages.serving(first, incarnation);
        if (lineages.manifest(usual).isEmpty()) {
            // An emptied store no longer shows that a rollback has closed the first lineage.
            return snapshotsInStore().reversed().stream()
                    .filter(item -> item.incarnation().equals(incarnation))
                    .map(item -> item.lineage())
                    .filter(own -> own.clusterId().equals(usual.clusterId()))
                    .findFirst()
                    .orElse(usual);
        }
        return recentLineages().stream()
                .filter(own ->
                        own.clusterId().equals(usual.clusterId()) && lineages.related(own, usual))
                .findFirst()
                .orElse(usual);
    }

    /// Returns the lineages of this manager's snapshots, newest first, and then that of its watch.
    /// Only a snapshot changes the lineage, so the watch matters only before the first one.
    private List<LineageId> recentLineages() throws IOException {
        Stream<LineageId> ofSnapshots =
                snapshotsInStore().reversed().stream().map(Snapshot::lineage);
        Optional<LineageId> ofWatch =
                watchFile()
                        .readIfValid()
                        .filter(watch -> watch.store().equals(store))
                        .map(Watch::lineage);
        return Stream.concat(ofSnapshots, ofWatch.stream()).distinct().toList();
    }

    List<String> archivers() throws IOException {
        return watchFile().readIfValid().map(Watch::archivers).orElse(List.of());
    }

    /// Returns the address of the member that the archiver followed last.
    public Optional<String> watchedMember() throws IOException {
        return watchFile().readIfValid().map(Watch::member);
    }

    /// Returns whether the archiver has found no mismatch with a snapshot, or cannot compare it.
    public boolean isCompared(BackupId snapshot) throws IOException {
        return watchFile()
                .readIfValid()
                .flatMap(Watch::compared)
                .equals(Optional.of(snapshot.toString()));
    }

    /// Opens the lineage in which a cluster was created, adopted or restored, unless it is open.
    ///
    /// @param now when an adopted cluster's lineage begins; a managed one's began with its record
    public static void openFirstLineage(
            Cluster cluster, BackupRepository repository, LineageId lineage, Instant now)
            throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        SigningKey signer = cluster.pki().signer();
        Optional<LineageOrigin> origin = LineageOrigin.parse(record.origin());
        Instant began = record.inPlace().map(ClusterRecord.InPlace::at).orElse(record.createdAt());
        if (!cluster.can(Capability.GUARD_HISTORY)) {
            began = now;
            // If the owner has replaced the cluster since the restore, the fork point is unknown.
            if (origin.isPresent()
                    && repository.lineages(signer.verifyingKey()).manifests().stream()
                            .anyMatch(other ->
                                    other.incarnation().equals(record.incarnation())
                                            && !other.lineage().equals(lineage))) {
                origin = Optional.empty();
            }
        }
        repository.openLineage(
                new LineageManifest(
                        lineage, record.incarnation(), lineage.clusterId(), origin, began),
                signer);
    }

    /// Opens the lineage of a minority that has a new cluster ID. With the old ID, the content of
    /// its snapshot decides.
    public static void openMinorityLineage(
            Cluster cluster, BackupRepository repository, LineageId lineage, Instant now)
            throws IOException, InterruptedException {
        SigningKey signer = cluster.pki().signer();
        VerifyingKey trusted = signer.verifyingKey();
        LineageId real = repository.clusterManifest(trusted).orElseThrow().lineage();
        if (real.clusterId().equals(lineage.clusterId())) {
            return;
        }
        long last =
                StoredHistory.read(repository, repository.log(trusted), trusted)
                        .states(real)
                        .stream()
                        .mapToLong(RecordedState::revision)
                        .max()
                        .orElse(1);
        repository.openLineage(
                new LineageManifest(
                        lineage,
                        cluster.record().incarnation(),
                        lineage.clusterId(),
                        Optional.of(new LineageOrigin(cluster.name(), real, last)),
                        now,
                        Optional.of(LineageManifest.Fork.MINORITY)),
                signer);
    }

    /// A verified snapshot that is not stored yet.
    ///
    /// @param incarnation from the cluster record
    public record NewSnapshot(BackupId id, PublishedDigest digest, Incarnation incarnation) {}

    /// The lineage that a snapshot belongs to.
    ///
    /// @param mismatch the archived revisions that it has contradicted
    public record Placed(LineageId lineage, Optional<Gap> mismatch) {}

    /// Records a verdict in the state and the store, before the snapshot's manifest. Two managers
    /// that record the same rollback get the same lineage. The caller holds the backup lock.
    public Placed record(
            Verdict verdict,
            NewSnapshot snapshot,
            EvidenceCollector before,
            BackupRepository repository,
            SigningKey key)
            throws IOException, InterruptedException {
        Continuity continuity = verdict.continuity();
        boolean disputed = verdict.suspicions().stream().anyMatch(Suspicion::disputes);
        if (!continuity.opensLineage()) {
            remember(continuity.lineage(), snapshot, disputed);
            Optional<Gap> mismatch = Optional.empty();
            if (continuity instanceof Continuity.ArchiveWrong wrong) {
                mismatch =
                        Optional.of(mismatch(wrong, snapshot.id(), before.stored().orElseThrow()));
                repository.log(key.verifyingKey()).record(mismatch.get(), key);
            }
            return new Placed(continuity.lineage(), mismatch);
        }

        LineageManifest opened =
                successor(continuity, before.stored().orElseThrow(), snapshot.id().takenAt());
        LineageId lineage = opened.lineage();
        // After a crash, the manager must not take its own lineage for that of another writer.
        remember(lineage, snapshot, disputed);
        repository.openLineage(opened, key);
        Lineages listed = repository.lineages(key.verifyingKey());
        if (listed.manifest(lineage).isEmpty()) {
            throw new IOException("the backup store does not yet list the new lineage " + lineage);
        }
        if (continuity instanceof Continuity.RolledBack) {
            lineage = listed.afterRollbacks(continuity.lineage());
            remember(lineage, snapshot, disputed);
        }
        return new Placed(lineage, Optional.empty());
    }

    private static LineageManifest successor(
            Continuity continuity, StoredHistory stored, Instant now) {
        long revision = 1;
        Optional<LineageManifest.Fork> fork = Optional.empty();
        switch (continuity) {
            case Continuity.RolledBack rollback -> revision = rollback.lastRevision();
            case Continuity.Unconfirmed _ -> fork = Optional.of(LineageManifest.Fork.UNCONFIRMED);
            case Continuity.Minority minority -> {
                revision = minority.lastRevision();
                fork = Optional.of(LineageManifest.Fork.MINORITY);
            }
            case Continuity.Forked forked -> {
                revision = forked.sharedRevision();
                fork = Optional.of(forked.side());
            }
            case Continuity.Continues _, Continuity.ArchiveWrong _ ->
                    throw new IllegalArgumentException("opens no lineage: " + continuity);
        }
        LineageId parent = continuity.lineage();
        var origin = new LineageOrigin(stored.backups().cluster(), parent, Math.max(1, revision));
        return new LineageManifest(
                Lineages.successor(parent),
                stored.lineages()
                        .manifest(parent)
                        .map(LineageManifest::incarnation)
                        .orElse(new Incarnation(parent.text())),
                parent.clusterId(),
                Optional.of(origin),
                now,
                fork);
    }

    /// Returns the archived revisions since the last snapshot that matched the wrong chain.
    private static Gap mismatch(
            Continuity.ArchiveWrong found, BackupId snapshot, StoredHistory stored) {
        List<Entry> wrong =
                stored.log().segments(found.lineage()).stream()
                        .filter(entry ->
                                found.differing().contains(RecordedState.of(entry.segment())))
                        .toList();
        long firstDifference = found.differing().getFirst().revision();
        long lastMatch =
                stored.evidence().lastMatchBefore(firstDifference, stored.log().leadingTo(wrong));
        long last = Math.min(stored.log().lastRevision(found.lineage()), snapshot.revision());
        return Gap.ofMismatch(
                found.lineage(),
                Math.min(firstDifference, lastMatch + 1),
                last,
                firstDifference,
                snapshot.takenAt());
    }

    /// Records that this manager has seen a snapshot in its own cluster. The caller holds the
    /// backup lock.
    ///
    /// @param disputed see [Manifest.Keyspace]
    public void remember(LineageId lineage, NewSnapshot snapshot, boolean disputed)
            throws IOException {
        Backups before = backups(state);
        String id = snapshot.id().toString();
        var items = new ArrayList<>(before.snapshots());
        items.removeIf(item -> item.id().equals(id));
        items.add(
                new Snapshot(
                        store,
                        lineage,
                        id,
                        snapshot.digest().toString(),
                        disputed,
                        snapshot.incarnation()));
        if (items.size() > SNAPSHOTS_MAX) {
            items.removeFirst();
        }
        write(new Backups(FORMAT, items, before.lastEnd(), before.current()));
    }

    /// Records a stored backup as the end of the current lineage. The caller holds the backup lock.
    ///
    /// @param file the snapshot
    /// @return the message for the operator if the lineage has changed
    public Optional<Warning> recordBackup(
            Cluster cluster, BackupRepository repository, Manifest backup, Path file)
            throws IOException {
        Backups before = backups(state);
        Optional<SnapshotEnd> lastEnd = before.lastEnd();
        if (!cluster.can(Capability.GUARD_HISTORY) && !backup.suspect()) {
            try (var snapshot = SnapshotFile.open(file)) {
                lastEnd = Optional.of(SnapshotEnd.of(backup.lineage(), snapshot));
            }
        }

        CurrentLineage current =
                before.current().orElse(CurrentLineage.begun(backup.lineage(), backup.takenAt()));
        Optional<Warning> message = Optional.empty();
        if (!current.lineage().equals(backup.lineage())) {
            var change = LineageChange.read(cluster, repository, current, backup);
            current = change.next();
            message = change.message();
        }
        if (message.isPresent()) {
            appendEvent(backup.takenAt(), message.get().text(), ClusterReconciler.USER);
        }
        write(new Backups(FORMAT, before.snapshots(), lastEnd, Optional.of(current)));
        // The suspicion says more.
        return backup.lostHistory() ? Optional.empty() : message;
    }

    /// Records that the last backup of an adopted cluster has stayed in its lineage unconfirmed. A
    /// series of such backups adds one event to the cluster's history.
    public void recordUnconfirmed(Manifest backup, HistoryEvidence evidence) throws IOException {
        Optional<Long> compactedArchive =
                ArchiveWatermark.read(state)
                        .map(ArchiveWatermark::revision)
                        .filter(archived -> archived <= backup.compactRevision());
        long lastRevision = evidence.sizes().orElseThrow().lastRevision(evidence.lineage());
        if (lastRevision == 0) {
            // The lineage has only suspect backups, which nothing must continue.
            return;
        }
        var doubt = new CurrentLineage.Unverified(lastRevision, backup.takenAt(), compactedArchive);
        CurrentLineage last = current(state).orElseThrow();
        if (last.unverifiedAt(backup.takenAt()).isEmpty()) {
            appendEvent(backup.takenAt(), doubt.message(), ClusterReconciler.USER);
        }
        replaceCurrent(last.with(doubt));
    }

    /// Makes the lineage of an earlier manager the current one, unless this state has one. The
    /// first backup then reports it if etcd no longer has this history.
    public void takeOver(LineageManifest earlier) throws IOException {
        if (current(state).isEmpty()) {
            replaceCurrent(CurrentLineage.begun(earlier.lineage(), earlier.openedAt()));
        }
    }

    /// Stops reporting that the current lineage has replaced another, or may have been rolled back.
    /// The caller holds the backup lock.
    ///
    /// @param shown what the operator has seen; a later lineage is still reported
    public void accept(CurrentLineage shown) throws IOException {
        if (current(state).filter(now -> now.lineage().equals(shown.lineage())).isPresent()) {
            replaceCurrent(CurrentLineage.begun(shown.lineage(), shown.since()));
        }
    }

    private void replaceCurrent(CurrentLineage current) throws IOException {
        Backups before = backups(state);
        write(new Backups(FORMAT, before.snapshots(), before.lastEnd(), Optional.of(current)));
    }

    /// Records an operator's choice of a branch in the store, where every manager finds it.
    ///
    /// @return false if another choice was recorded in the meantime
    public boolean choose(BranchChoice choice, BackupRepository repository, SigningKey key)
            throws IOException, InterruptedException {
        if (!repository.recordChoice(choice, key)) {
            return false;
        }
        appendEvent(
                choice.at(),
                "branch %s of the backups was chosen".formatted(choice.chosen()),
                choice.user());
        return true;
    }

    /// Records the lineage and the member that the archiver follows.
    public void watching(LineageId lineage, Endpoint member, WriterId archiver) throws IOException {
        synchronized (WATCH_LOCK) {
            var archivers = new ArrayList<>(archivers());
            archivers.remove(archiver.id());
            archivers.add(archiver.id());
            if (archivers.size() > ARCHIVERS_MAX) {
                archivers.removeFirst();
            }
            Optional<String> compared = watchFile().readIfValid().flatMap(Watch::compared);
            write(new Watch(FORMAT, store, lineage, member.toString(), archivers, compared));
        }
    }

    /// Records that the archiver has found no mismatch with a snapshot, or cannot compare it.
    public void markCompared(BackupId snapshot) throws IOException {
        synchronized (WATCH_LOCK) {
            Optional<Watch> watch = watchFile().readIfValid();
            if (watch.isPresent()) {
                Watch last = watch.get();
                write(
                        new Watch(
                                FORMAT,
                                last.store(),
                                last.lineage(),
                                last.member(),
                                last.archivers(),
                                Optional.of(snapshot.toString())));
            }
        }
    }

    /// Records in the store that a snapshot has confirmed the changes of one archiver.
    public static void recordMatch(
            RecordedState snapshot, WriterId archiver, ChangeLog log, SigningKey key)
            throws IOException, InterruptedException {
        log.record(
                new ArchiveMatch(
                        snapshot.lineage(), snapshot.revision(), archiver.id(), snapshot.digest()),
                key);
    }

    /// Records in the store that a snapshot has contradicted the running archiver's changes.
    ///
    /// @param lastMatch the last revision at which a snapshot matched them
    /// @param received the last revision that the archiver has received
    public static Gap recordMismatch(
            Continuity.ArchiveWrong found,
            long lastMatch,
            long received,
            Instant now,
            ChangeLog log,
            SigningKey key)
            throws IOException, InterruptedException {
        long differing = found.differing().getFirst().revision();
        Gap gap =
                Gap.ofMismatch(
                        found.lineage(),
                        Math.min(lastMatch + 1, differing),
                        received,
                        differing,
                        now);
        log.record(gap, key);
        return gap;
    }

    /// Replaces the findings for status, unless those in the state come from a later listing.
    ///
    /// @param listedAt when the listing began
    public void updateFindings(StoredHistory stored, Instant listedAt, InstantSource clock)
            throws IOException {
        Optional<Instant> earlier = findings(state).map(HistoryFindings::at);
        if (earlier.isPresent()
                && earlier.get().isAfter(listedAt)
                && !earlier.get().isAfter(clock.instant())) {
            return;
        }
        findingsFile(state)
                .write(HistoryFindings.of(stored, this, listedAt), StateStore.Durability.DEFERRED);
    }

    private void appendEvent(Instant at, String message, String user) throws IOException {
        state.append(ClusterEvent.of(at, "lineage", message, user));
    }

    private List<Snapshot> snapshotsInStore() throws IOException {
        return backups(state).snapshots().stream()
                .filter(item -> item.store().equals(store))
                .toList();
    }

    private static Backups backups(StoredClusterState state) throws IOException {
        return backupsFile(state)
                .readIfValid()
                .orElse(new Backups(FORMAT, List.of(), Optional.empty(), Optional.empty()));
    }

    private void write(Backups backups) throws IOException {
        backupsFile(state).write(backups, StateStore.Durability.DEFERRED);
    }

    private void write(Watch watch) throws IOException {
        watchFile().write(watch, StateStore.Durability.NONE);
    }

    private static StateRecord<Backups> backupsFile(StoredClusterState state) {
        return state.record("history.json", Backups.class);
    }

    private StateRecord<Watch> watchFile() {
        return state.record("history-watch.json", Watch.class);
    }

    private static StateRecord<HistoryFindings> findingsFile(StoredClusterState state) {
        return state.record("history-findings.json", HistoryFindings.class);
    }
}
