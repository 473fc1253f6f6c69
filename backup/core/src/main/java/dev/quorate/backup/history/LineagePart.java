package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The objects of a lineage that belong to one side of a fork. Both sides write to the same lineage
/// until they notice each other.
///
/// @param shared the last revision that both sides are known to have in common
record LineagePart(Set<Entry> segments, Set<Manifest> snapshots, long shared) {
    static final LineagePart NOTHING = new LineagePart(Set.of(), Set.of(), 0);

    /// Returns the part of its parent that a forked lineage continues.
    static LineagePart continuedBy(LineageManifest forked, StoredHistory history) {
        var origin = forked.origin().orElseThrow();
        var fork = forked.fork().orElseThrow();
        var ends =
                history.log().segments(origin.lineage()).stream()
                        .filter(entry ->
                                fork.segments().stream().anyMatch(end -> endsAt(entry, end)))
                        .toList();
        return leadingTo(
                origin.lineage(),
                ends,
                origin.revision(),
                snapshot -> fork.backups().contains(snapshot.id()),
                history);
    }

    private static boolean endsAt(Entry entry, LineageManifest.SegmentEnd end) {
        return entry.last() == end.revision()
                && entry.segment().keyspace().after().compare(end.digest()) != Agreement.DIFFERENT;
    }

    /// Returns the chains up to some segments, the snapshots that match them, and the shared
    /// history.
    ///
    /// @param included further snapshots that belong to the part
    static LineagePart leadingTo(
            LineageId lineage,
            Collection<Entry> ends,
            long shared,
            Predicate<Manifest> included,
            StoredHistory history) {
        var chain = history.log().leadingTo(ends);
        long beforeChain =
                chain.isEmpty() ? shared : Math.min(shared, chain.getFirst().first() - 1);
        var segments = new HashSet<>(chain);
        history.log().segments(lineage).stream()
                .filter(entry -> entry.last() <= beforeChain)
                .forEach(segments::add);
        var evidence = history.evidence();
        var snapshots =
                history.backups().backups().stream()
                        .map(Backup::manifest)
                        .filter(snapshot -> snapshot.lineage().equals(lineage))
                        .filter(snapshot ->
                                snapshot.revision() <= shared
                                        || included.test(snapshot)
                                        || evidence.compare(snapshot, chain) == Agreement.EQUAL)
                        .collect(Collectors.toSet());
        return new LineagePart(segments, snapshots, shared);
    }

    /// Returns the side that has stayed in a lineage, or empty if all objects belong to other
    /// sides.
    ///
    /// @param others at least one part
    static Optional<LineagePart> remainder(
            LineageId lineage, List<LineagePart> others, StoredHistory history) {
        long shared = others.stream().mapToLong(LineagePart::shared).min().orElseThrow();
        var segments =
                history.log().segments(lineage).stream()
                        .filter(entry -> entry.last() > shared)
                        .filter(entry ->
                                others.stream().noneMatch(other -> other.segments.contains(entry)))
                        .toList();
        Predicate<Manifest> inNoOtherPart =
                snapshot -> others.stream().noneMatch(other -> other.snapshots.contains(snapshot));
        if (segments.isEmpty() && history.snapshots(lineage).stream().noneMatch(inNoOtherPart)) {
            return Optional.empty();
        }
        return Optional.of(leadingTo(lineage, segments, shared, inNoOtherPart, history));
    }
}
