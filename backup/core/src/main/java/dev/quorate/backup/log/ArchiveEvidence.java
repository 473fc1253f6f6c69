package dev.quorate.backup.log;

import com.google.common.collect.Iterables;

import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Run;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Tells from the catalogs alone how far snapshots confirm the archive. It needs no identity.
///
/// The archive's keyspace digest is known here at both ends of each segment, and wherever an
/// archiver has recorded an [ArchiveMatch].
public final class ArchiveEvidence {
    private final List<Manifest> snapshots;
    private final LogCatalog log;
    private final NavigableMap<Long, List<Manifest>> snapshotsByRevision;
    private final NavigableMap<Long, List<ArchiveMatch>> matchesByRevision;

    private ArchiveEvidence(List<Manifest> snapshots, LogCatalog log) {
        this.snapshots = snapshots;
        this.log = log;
        this.snapshotsByRevision = byRevision(snapshots, Manifest::revision);
        this.matchesByRevision = byRevision(log.matches(), ArchiveMatch::revision);
    }

    private static <T> NavigableMap<Long, List<T>> byRevision(
            List<T> all, Function<T, Long> revision) {
        return all.stream()
                .collect(Collectors.groupingBy(revision, TreeMap::new, Collectors.toList()));
    }

    public static ArchiveEvidence of(Catalog backups, LogCatalog log) {
        return new ArchiveEvidence(
                backups.backups().stream()
                        .filter(Backup::trusted)
                        .filter(backup -> backup.hashMismatch().isEmpty())
                        .map(Backup::manifest)
                        .filter(manifest ->
                                !manifest.keyspace().disputed() && !manifest.lineage().imported())
                        .toList(),
                log);
    }

    /// Returns the snapshots that count as evidence.
    public List<Manifest> snapshots() {
        return snapshots;
    }

    /// Compares a snapshot with the segments of one chain.
    public Agreement compare(Manifest snapshot, List<Entry> chain) {
        return chain.stream()
                .filter(entry -> spans(entry, snapshot.lineage(), snapshot.revision()))
                .flatMap(entry -> digests(entry, snapshot.revision()).stream())
                .map(snapshot.keyspace().digest()::compare)
                .filter(agreement -> agreement != Agreement.NOT_COMPARABLE)
                .findFirst()
                .orElse(Agreement.NOT_COMPARABLE);
    }

    private List<PublishedDigest> digests(Entry entry, long revision) {
        var digests = new ArrayList<PublishedDigest>();
        if (revision == entry.first() - 1) {
            digests.add(entry.segment().keyspace().before());
        }
        if (revision == entry.last()) {
            digests.add(entry.segment().keyspace().after());
        }
        for (var match : matchesByRevision.getOrDefault(revision, List.of())) {
            if (concerns(match, entry)) {
                digests.add(match.digest());
            }
        }
        return digests;
    }

    private static boolean spans(Entry entry, LineageId lineage, long revision) {
        return entry.first() - 1 <= revision
                && revision <= entry.last()
                && entry.lineage().equals(lineage);
    }

    private static boolean concerns(ArchiveMatch match, Entry entry) {
        return spans(entry, match.lineage(), match.revision())
                && match.writer().equals(entry.segment().keyspace().writer().id());
    }

    /// Returns the last revision up to which a later snapshot confirms the replay of a run onto a
    /// base snapshot. That is the base's own revision if no snapshot does.
    public long confirmedRevision(Manifest base, Run run) {
        long confirmed = base.revision();
        if (!run.lineage().equals(base.lineage()) || !run.continues(confirmed)) {
            return confirmed;
        }
        var chain = withUnbrokenDigests(run, base.revision());
        long limit =
                log.mismatch(base.lineage(), base.revision() + 1, run.last())
                        .map(Gap::first)
                        .orElse(Long.MAX_VALUE);
        for (var comparison :
                comparisons(chain)
                        .subMap(base.revision(), Math.max(base.revision(), limit))
                        .entrySet()) {
            if (comparison.getValue() == Agreement.DIFFERENT) {
                break;
            }
            confirmed = comparison.getKey();
        }
        return confirmed;
    }

    /// Returns the revision up to which each revision of a range is in a snapshot or in confirmed
    /// changes.
    public long confirmedRevision(RecoveryWindow.Range range) {
        var runs = log.runs();
        long confirmed = range.first() - 1;
        Set<Long> inRange = Set.copyOf(range.bases());
        var bases =
                snapshots.stream()
                        .filter(snapshot ->
                                snapshot.lineage().equals(range.lineage())
                                        && inRange.contains(snapshot.revision()))
                        .sorted(Comparator.comparingLong(Manifest::revision))
                        .toList();
        for (var base : bases) {
            if (base.revision() >= confirmed && base.compactRevision() <= confirmed + 1) {
                confirmed = base.revision();
                for (var run : runs) {
                    confirmed = Math.max(confirmed, confirmedRevision(base, run));
                }
            }
        }
        return Math.min(confirmed, range.last());
    }

    /// Returns the segments after a revision while each digest derives from the one before. A
    /// digest that the archiver has taken from a member says nothing about the earlier changes.
    private static List<Entry> withUnbrokenDigests(Run run, long after) {
        var chain = new ArrayList<Entry>();
        for (var entry : run.between(after, run.last())) {
            var start = entry.segment().keyspace().before();
            var previous = chain.isEmpty() ? start : chain.getLast().segment().keyspace().after();
            if (start.compare(previous) != Agreement.EQUAL) {
                break;
            }
            chain.add(entry);
        }
        return chain;
    }

    /// Returns the known results by revision. A difference outweighs a match.
    private NavigableMap<Long, Agreement> comparisons(List<Entry> chain) {
        var results = new TreeMap<Long, Agreement>();
        var spanning = new IdentityHashMap<Manifest, List<Entry>>();
        for (Entry entry : chain) {
            for (ArchiveMatch match : within(entry, matchesByRevision)) {
                if (concerns(match, entry)) {
                    results.put(match.revision(), Agreement.EQUAL);
                }
            }
            for (Manifest snapshot : within(entry, snapshotsByRevision)) {
                spanning.computeIfAbsent(snapshot, _ -> new ArrayList<>()).add(entry);
            }
        }
        for (var spanned : spanning.entrySet()) {
            Manifest snapshot = spanned.getKey();
            switch (compare(snapshot, spanned.getValue())) {
                case EQUAL -> results.putIfAbsent(snapshot.revision(), Agreement.EQUAL);
                case DIFFERENT -> results.put(snapshot.revision(), Agreement.DIFFERENT);
                case NOT_COMPARABLE -> {}
            }
        }
        return results;
    }

    private static <T> Iterable<T> within(Entry entry, NavigableMap<Long, List<T>> byRevision) {
        return Iterables.concat(
                byRevision.subMap(entry.first() - 1, true, entry.last(), true).values());
    }

    /// Returns the last revision before another at which a snapshot matched a chain, or else the
    /// revision from which the chain starts.
    ///
    /// @param chain at least one segment, sorted by revision
    public long lastMatchBefore(long revision, List<Entry> chain) {
        for (var comparison : comparisons(chain).headMap(revision, false).reversed().entrySet()) {
            if (comparison.getValue() == Agreement.EQUAL) {
                return comparison.getKey();
            }
        }
        return chain.getFirst().first() - 1;
    }
}
