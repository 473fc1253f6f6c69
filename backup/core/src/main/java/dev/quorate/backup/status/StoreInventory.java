package dev.quorate.backup.status;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Lists the expected contents of a repository in the state, to detect deletions by others. The
/// archive is recorded as revisions, so that merging segments changes nothing.
///
/// @param store the store's ID
/// @param at when the last scan began
/// @param intactAt when the last scan began that found nothing missing
/// @param found what the last scan found with a valid signature
/// @param missing what earlier scans found, Quorate has not pruned, and the last scan did not find
/// @param watermark the end of the archive before the last scan
/// @param newest the data of the newest backup, for a cheap check between scans
/// @param unread present if the store did not return some objects. They are still expected.
public record StoreInventory(
        int format,
        String store,
        Instant at,
        Instant intactAt,
        StoreProtection protection,
        Contents found,
        Contents missing,
        Optional<ArchiveWatermark> watermark,
        Optional<Sample> newest,
        Optional<Unread> unread) {
    private static final int FORMAT = 1;
    private static final int EXAMPLES = 4;

    /// @param objects the IDs of the backups, and the name of the escrow
    public record Contents(List<String> objects, List<RevisionRange> archive) {
        static final Contents NONE = new Contents(List.of(), List.of());
    }

    /// Describes the objects that a scan could not read.
    public record Unread(String problem, Remedy remedy) {}

    /// An object and its size.
    public record Sample(String key, long bytes) {}

    /// The backups that pruning is about to delete, or has deleted.
    record Pruned(int format, List<String> backups) {}

    /// The objects that a scan expects. They must be read before the listing begins, or they could
    /// include objects that were uploaded later.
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
                BackupStore source, Catalog catalog, LogCatalog log, Instant at)
                throws IOException {
            var layout = new RepositoryLayout(catalog.cluster());
            var objects = new ArrayList<String>();
            var newest = Optional.<Sample>empty();
            for (var backup : catalog.backups()) {
                if (backup.complete() && backup.trusted()) {
                    objects.add(backup.id().toString());
                    var data = layout.data(backup.manifest()).text();
                    newest = Optional.of(new Sample(data, backup.manifest().stored().bytes()));
                }
            }
            source.find(layout.escrow()).ifPresent(escrow -> objects.add(escrow.key().text()));
            var runs = new ArrayList<RevisionRange>();
            for (var run : log.runs()) {
                runs.add(new RevisionRange(run.lineage(), run.first(), run.last()));
            }
            var unread =
                    catalog.unread()
                            .and(log.unread())
                            .and(
                                    newest.isPresent()
                                            ? probe(source, newest.get())
                                            : UnreadObjects.NONE);
            if (last.isPresent()) {
                unread.backups().stream()
                        .map(BackupId::toString)
                        .filter(last.get().found().objects()::contains)
                        .forEach(objects::add);
                runs.addAll(expectedButUnread(last.get(), unread));
            }
            var found = new Contents(objects, runs);
            var missing = last.isEmpty() ? Contents.NONE : missing(last.get(), found, log.gaps());
            var intactAt = missing.equals(Contents.NONE) ? at : last.orElseThrow().intactAt();
            var protection = source.protection();
            return new StoreInventory(
                    FORMAT,
                    store,
                    at,
                    intactAt,
                    protection,
                    found,
                    missing,
                    watermark,
                    newest,
                    unread.any()
                            ? Optional.of(new Unread(unread.text(), unread.remedy()))
                            : Optional.empty());
        }

        /// Reads one byte of the newest object, and reports it if that fails. The index hides that
        /// objects are in cold storage, and no restore of the latest point works without this one.
        private static UnreadObjects probe(BackupStore source, Sample newest) throws IOException {
            var unread = new UnreadObjects.Collector();
            try {
                var _ = StoredInput.read(source, new ObjectKey(newest.key()), 0, 1);
            } catch (UnreadableException failure) {
                unread.add(failure);
            } catch (NoSuchFileException _) {
                // The next scan reports it, unless it was pruned.
            }
            return unread.result();
        }

        private List<RevisionRange> expectedArchive(StoreInventory before) {
            var expected = new ArrayList<>(before.found().archive());
            if (watermark.isPresent() && !watermark.equals(before.watermark())) {
                var end = watermark.get();
                expected.add(new RevisionRange(end.lineage(), end.revision(), end.revision()));
            }
            return expected;
        }

        private List<RevisionRange> expectedButUnread(StoreInventory before, UnreadObjects unread) {
            var both = new ArrayList<RevisionRange>();
            for (var expected : expectedArchive(before)) {
                for (var named : unread.revisions(expected.lineage())) {
                    long first = Math.max(expected.first(), named.first());
                    long end = Math.min(expected.last(), named.last());
                    if (first <= end) {
                        both.add(new RevisionRange(expected.lineage(), first, end));
                    }
                }
            }
            return both;
        }

        private Contents missing(StoreInventory before, Contents now, List<Gap> gaps)
                throws IOException {
            var objects = before.expected();
            now.objects().forEach(objects::remove);
            pruned(state).forEach(objects::remove);
            var expected = expectedArchive(before);
            expected.addAll(before.missing().archive());
            var explained = new ArrayList<>(now.archive());
            for (var gap : gaps.stream().filter(Gap::intended).toList()) {
                explained.add(new RevisionRange(gap.lineage(), gap.first(), gap.last()));
            }
            var lost = new ArrayList<RevisionRange>();
            for (var lineage : expected.stream().map(RevisionRange::lineage).distinct().toList()) {
                var left = ranges(expected, lineage);
                left.removeAll(ranges(explained, lineage));
                for (var each : left.asRanges()) {
                    lost.add(
                            new RevisionRange(
                                    lineage, each.lowerEndpoint(), each.upperEndpoint() - 1));
                }
            }
            return new Contents(List.copyOf(objects), lost);
        }
    }

    private static RangeSet<Long> ranges(List<RevisionRange> all, LineageId lineage) {
        var own = all.stream().filter(each -> each.lineage().equals(lineage));
        return TreeRangeSet.create(
                own.map(each -> Range.closedOpen(each.first(), each.last() + 1)).toList());
    }

    private Set<String> expected() {
        var objects = new TreeSet<>(found.objects());
        objects.addAll(missing.objects());
        return objects;
    }

    /// Describes what is missing, if anything.
    public Optional<String> loss() {
        var parts = new ArrayList<String>();
        for (var range : missing.archive()) {
            parts.add(
                    range.first() == range.last()
                            ? "the segment with revision " + range.last()
                            : "archived revisions %d to %d".formatted(range.first(), range.last()));
        }
        for (var name : missing.objects()) {
            parts.add(name.contains("/") ? name : "backup " + name);
        }
        var more = parts.size() > EXAMPLES ? " and %d more".formatted(parts.size() - EXAMPLES) : "";
        return parts.stream().limit(EXAMPLES).reduce((a, b) -> a + ", " + b).map(all -> all + more);
    }

    /// Checks with one request whether the newest backup was deleted or replaced since the scan.
    public boolean newestChanged(BackupStore source) throws IOException {
        return newest.isPresent()
                && source.find(new ObjectKey(newest.get().key()))
                        .filter(object -> object.bytes() == newest.get().bytes())
                        .isEmpty();
    }

    /// Records backups before they are pruned. The caller holds the backup lock.
    public static void pruning(StoredClusterState state, Collection<Manifest> backups)
            throws IOException {
        var ids = new TreeSet<>(pruned(state));
        ids.retainAll(read(state).map(StoreInventory::expected).orElse(Set.of()));
        backups.forEach(backup -> ids.add(backup.id().toString()));
        prunedFile(state).write(new Pruned(FORMAT, List.copyOf(ids)));
    }

    private static List<String> pruned(StoredClusterState state) throws IOException {
        return prunedFile(state).readIfValid().map(Pruned::backups).orElse(List.of());
    }

    /// Makes the next scan the baseline. Losses that are already known remain.
    public void resetBaseline(StoredClusterState state) throws IOException {
        file(state)
                .write(
                        new StoreInventory(
                                FORMAT,
                                store,
                                at,
                                intactAt,
                                protection,
                                Contents.NONE,
                                missing,
                                watermark,
                                newest,
                                unread));
    }

    /// Stops expecting what is missing.
    public void acceptLoss(StoredClusterState state) throws IOException {
        var none = Contents.NONE;
        var next =
                new StoreInventory(
                        FORMAT, store, at, at, protection, found, none, watermark, newest, unread);
        file(state).write(next);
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
