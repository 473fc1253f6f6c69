package dev.quorate.backup.status;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import dev.quorate.Text;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// What a cluster's repository must contain, kept in the state to detect deletions by others. The
/// archive is recorded as revisions, so that merging segments changes nothing.
///
/// @param store the identity of the store address
/// @param at when the last scan began
/// @param intactAt when the last scan began that found nothing missing
/// @param expected everything that a scan found and that Quorate has not pruned
/// @param missing the part of `expected` that the last scan did not find with a valid signature
/// @param watermark the end of the archive before the last scan
/// @param newest the data of the newest backup, for a cheap check between scans
public record StoreInventory(
        int format,
        String store,
        Instant at,
        Instant intactAt,
        StoreProtection protection,
        Contents expected,
        Contents missing,
        Optional<ArchiveWatermark> watermark,
        Optional<Sample> newest) {
    private static final int FORMAT = 1;

    /// @param backups the IDs of the backups
    public record Contents(List<String> backups, List<Revisions> archive, boolean escrow) {
        static final Contents NONE = new Contents(List.of(), List.of(), false);
    }

    /// A range of archived revisions.
    public record Revisions(String lineage, long first, long last) {}

    /// An object and its size.
    public record Sample(String key, long bytes) {}

    /// The backups that pruning is about to delete, or has deleted.
    record Pruned(int format, List<String> backups) {}

    /// What a scan expects. It must be read before the listing begins, or it could name objects
    /// that were uploaded later.
    public record Baseline(
            StoredClusterState state,
            String store,
            Optional<StoreInventory> last,
            Optional<ArchiveWatermark> watermark) {
        public static Baseline read(StoredClusterState state, String store) throws IOException {
            return new Baseline(
                    state,
                    store,
                    StoreInventory.read(state).filter(last -> last.store().equals(store)),
                    ArchiveWatermark.read(state).filter(mark -> mark.isOf(store)));
        }

        /// Compares a listing with the baseline.
        ///
        /// @param at when the listing began
        public StoreInventory compare(
                BackupStore source,
                Catalog catalog,
                LogCatalog log,
                VerifyingKey trusted,
                Instant at)
                throws IOException {
            var layout = new RepositoryLayout(catalog.cluster());
            var own =
                    catalog.backups().stream()
                            .filter(backup ->
                                    backup.complete()
                                            && backup.signatureStatus().isSignedBy(trusted))
                            .toList();
            var found =
                    new Contents(
                            own.stream().map(backup -> backup.id().toString()).toList(),
                            log.runs().stream()
                                    .map(run ->
                                            new Revisions(
                                                    run.lineage().text(), run.first(), run.last()))
                                    .toList(),
                            source.find(layout.escrow()).isPresent());
            var before = last.map(StoreInventory::expected).orElse(Contents.NONE);
            var backups = new TreeSet<>(before.backups());
            found.backups().forEach(backups::remove);
            pruned(state).forEach(backups::remove);
            var archived = new ArrayList<>(before.archive());
            watermark
                    .filter(_ -> last.isPresent() && !last.get().watermark().equals(watermark))
                    .ifPresent(mark ->
                            archived.add(
                                    new Revisions(
                                            mark.lineage(), mark.revision(), mark.revision())));
            var explained =
                    Stream.concat(
                                    found.archive().stream(),
                                    log.gaps().stream()
                                            .filter(Gap::intended)
                                            .map(gap ->
                                                    new Revisions(
                                                            gap.lineage().text(),
                                                            gap.first(),
                                                            gap.last())))
                            .toList();
            var missing =
                    new Contents(
                            List.copyOf(backups),
                            subtract(archived, explained),
                            before.escrow() && !found.escrow());
            var expected =
                    new Contents(
                            concat(found.backups(), missing.backups()),
                            concat(found.archive(), missing.archive()),
                            found.escrow() || missing.escrow());
            return new StoreInventory(
                    FORMAT,
                    store,
                    at,
                    missing.equals(Contents.NONE) ? at : last.orElseThrow().intactAt(),
                    source.protection(),
                    expected,
                    missing,
                    watermark,
                    own.stream()
                            .reduce((_, later) -> later)
                            .map(backup ->
                                    new Sample(
                                            layout.data(backup.manifest()).text(),
                                            backup.manifest().stored().bytes())));
        }
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static List<Revisions> subtract(List<Revisions> from, List<Revisions> removed) {
        var lineages = new TreeMap<String, RangeSet<Long>>();
        from.forEach(each ->
                lineages.computeIfAbsent(each.lineage(), _ -> TreeRangeSet.create())
                        .add(Range.closedOpen(each.first(), each.last() + 1)));
        removed.forEach(each ->
                lineages.getOrDefault(each.lineage(), TreeRangeSet.create())
                        .remove(Range.closedOpen(each.first(), each.last() + 1)));
        return lineages.entrySet().stream()
                .flatMap(lineage ->
                        lineage.getValue().asRanges().stream()
                                .map(left ->
                                        new Revisions(
                                                lineage.getKey(),
                                                left.lowerEndpoint(),
                                                left.upperEndpoint() - 1)))
                .toList();
    }

    /// Describes what is missing, if anything.
    public Optional<String> loss() {
        var parts = new ArrayList<String>();
        if (!missing.backups().isEmpty()) {
            parts.add(
                    "%s (oldest: %s)"
                            .formatted(
                                    Text.count(missing.backups().size(), "backup"),
                                    missing.backups().getFirst()));
        }
        missing.archive().stream()
                .limit(3)
                .forEach(range ->
                        parts.add(
                                "archived revisions %d to %d"
                                        .formatted(range.first(), range.last())));
        if (missing.escrow()) {
            parts.add("the escrow");
        }
        return parts.stream().reduce((first, second) -> first + ", " + second);
    }

    /// Checks with one request whether the newest backup was deleted or replaced since the scan.
    public boolean newestChanged(BackupStore source) throws IOException {
        return newest.isPresent()
                && source.find(new ObjectKey(newest.get().key()))
                        .filter(found -> found.bytes() == newest.get().bytes())
                        .isEmpty();
    }

    /// Records backups before they are pruned. The caller holds the backup lock.
    public static void pruning(StoredClusterState state, Collection<Manifest> backups)
            throws IOException {
        var ids = new TreeSet<>(pruned(state));
        ids.retainAll(read(state).map(last -> last.expected().backups()).orElse(List.of()));
        backups.forEach(backup -> ids.add(backup.id().toString()));
        prunedFile(state).write(new Pruned(FORMAT, List.copyOf(ids)));
    }

    private static List<String> pruned(StoredClusterState state) throws IOException {
        return prunedFile(state).readIfValid().map(Pruned::backups).orElse(List.of());
    }

    /// Stops expecting what is missing.
    public void acceptLoss(StoredClusterState state) throws IOException {
        var left =
                new Contents(
                        expected.backups().stream()
                                .filter(id -> !missing.backups().contains(id))
                                .toList(),
                        subtract(expected.archive(), missing.archive()),
                        expected.escrow() && !missing.escrow());
        file(state)
                .write(
                        new StoreInventory(
                                FORMAT,
                                store,
                                at,
                                at,
                                protection,
                                left,
                                Contents.NONE,
                                watermark,
                                newest));
    }

    public void write(StoredClusterState state) throws IOException {
        file(state).write(this, StateStore.Durability.DEFERRED);
    }

    /// Returns empty if the repository was never scanned or the file is corrupt.
    public static Optional<StoreInventory> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    private static StateRecord<StoreInventory> file(StoredClusterState state) {
        return state.record("store-inventory.json", StoreInventory.class);
    }

    private static StateRecord<Pruned> prunedFile(StoredClusterState state) {
        return state.record("pruned.json", Pruned.class);
    }
}
