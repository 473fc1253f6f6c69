package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Remembers in the state what this manager has seen of its own cluster. The store cannot tell,
/// because a clone signs its objects with the same key.
///
/// @param store the identity of the store address
public record OwnHistory(StoredClusterState state, String store) {
    private static final int FORMAT = 1;

    /// Enough for the snapshots that an archiver can still catch up with.
    private static final int SNAPSHOTS_MAX = 48;

    record Snapshots(int format, List<Snapshot> items) {}

    /// @param incarnation that of the cluster record when the snapshot was taken
    record Snapshot(
            String store,
            String lineage,
            String id,
            String digest,
            boolean disputed,
            Optional<String> incarnation) {}

    record Compared(int format, String backup) {}

    record Watch(int format, String store, String lineage, String member) {}

    /// Records a snapshot before it or its lineage appears in the store. The caller holds the
    /// backup lock.
    ///
    /// @param disputed see [dev.quorate.backup.catalog.Manifest.Keyspace]
    public void add(RecordedState snapshot, boolean disputed) throws IOException {
        add(snapshot, disputed, Optional.empty());
    }

    /// @param incarnation from the cluster record; lets the lineage continue if the store is
    ///   emptied
    public void add(RecordedState snapshot, boolean disputed, Optional<String> incarnation)
            throws IOException {
        var id = snapshot.backup().orElseThrow().toString();
        var items = new ArrayList<>(allSnapshots());
        items.removeIf(item -> item.id().equals(id));
        items.add(
                new Snapshot(
                        store,
                        snapshot.lineage().text(),
                        id,
                        snapshot.digest().toString(),
                        disputed,
                        incarnation));
        if (items.size() > SNAPSHOTS_MAX) {
            items.removeFirst();
        }
        snapshotsRecord().write(new Snapshots(FORMAT, items), StateStore.Durability.DEFERRED);
    }

    /// Returns the recent snapshots of a lineage that are not disputed, oldest first.
    public List<RecordedState> snapshots(LineageId lineage) throws IOException {
        return allSnapshots().stream()
                .filter(item ->
                        item.store().equals(store)
                                && item.lineage().equals(lineage.text())
                                && !item.disputed())
                .map(item ->
                        RecordedState.ofSnapshot(
                                lineage,
                                BackupId.parse(item.id()).orElseThrow(),
                                PublishedDigest.parse(item.digest())))
                .toList();
    }

    /// Returns the last revision of a lineage that this manager has uploaded to any store, or 0.
    public long archivedRevision(LineageId lineage) throws IOException {
        return ArchiveWatermark.read(state)
                .filter(mark -> mark.lineageId().equals(lineage))
                .map(ArchiveWatermark::revision)
                .orElse(0L);
    }

    /// Records the lineage and the member that the archiver follows.
    public void watching(LineageId lineage, Endpoint member) throws IOException {
        watchRecord()
                .write(
                        new Watch(FORMAT, store, lineage.text(), member.toString()),
                        StateStore.Durability.NONE);
    }

    /// Records that the archiver has found no mismatch with a snapshot, or cannot compare it.
    public void markCompared(BackupId snapshot) throws IOException {
        comparedRecord()
                .write(new Compared(FORMAT, snapshot.toString()), StateStore.Durability.NONE);
    }

    public boolean isCompared(BackupId snapshot) throws IOException {
        return comparedRecord()
                .readIfValid()
                .filter(last -> last.backup().equals(snapshot.toString()))
                .isPresent();
    }

    /// Returns the address of the member that the archiver followed last.
    public Optional<String> watchedMember() throws IOException {
        return watchRecord().readIfValid().map(Watch::member);
    }

    /// Returns the lineage that this manager wrote to last.
    public Optional<LineageId> lastLineage() throws IOException {
        return recentLineages().stream().findFirst();
    }

    /// Returns the lineage that this manager writes to until a snapshot shows another history.
    ///
    /// @param first the first lineage of `incarnation` with the cluster's ID
    /// @param incarnation from the cluster record
    public LineageId lineage(Lineages lineages, LineageId first, String incarnation)
            throws IOException {
        var usual = lineages.serving(first, incarnation);
        if (lineages.manifest(usual).isEmpty()) {
            // An emptied store no longer shows that a rollback has closed the first lineage.
            return lastLineageOf(incarnation, usual.clusterId()).orElse(usual);
        }
        return recentLineages().stream()
                .filter(own ->
                        own.clusterId().equals(usual.clusterId()) && lineages.related(own, usual))
                .findFirst()
                .orElse(usual);
    }

    private Optional<LineageId> lastLineageOf(String incarnation, String clusterId)
            throws IOException {
        return allSnapshots().reversed().stream()
                .filter(item -> item.store().equals(store))
                .filter(item -> item.incarnation().equals(Optional.of(incarnation)))
                .map(item -> new LineageId(item.lineage()))
                .filter(lineage -> lineage.clusterId().equals(clusterId))
                .findFirst();
    }

    /// Only a snapshot changes the lineage, so the watch matters only before the first one.
    private List<LineageId> recentLineages() throws IOException {
        var ofSnapshots =
                allSnapshots().reversed().stream()
                        .filter(item -> item.store().equals(store))
                        .map(Snapshot::lineage);
        var ofWatch =
                watchRecord()
                        .readIfValid()
                        .filter(watch -> watch.store().equals(store))
                        .map(Watch::lineage);
        return Stream.concat(ofSnapshots, ofWatch.stream()).distinct().map(LineageId::new).toList();
    }

    private List<Snapshot> allSnapshots() throws IOException {
        return snapshotsRecord().readIfValid().map(Snapshots::items).orElse(List.of());
    }

    private StateRecord<Snapshots> snapshotsRecord() {
        return state.record("own-snapshots.json", Snapshots.class);
    }

    private StateRecord<Watch> watchRecord() {
        return state.record("own-watch.json", Watch.class);
    }

    private StateRecord<Compared> comparedRecord() {
        return state.record("own-compared.json", Compared.class);
    }
}
