package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.restore.plan.RestorableCatalog.LineageEnd;
import dev.quorate.restore.plan.SnapshotHistorySearch.Generation;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/// Finds the last deletion of a key, searching from newest to oldest: in the archive and, where it
/// has a gap, in the history that snapshots contain. The search stops at a range that could hide a
/// later deletion, because continuing would restore an older value than the one deleted.
///
/// The [Timeline] divides each lineage into parts, and each kind of part has its own search:
///
/// - The archive has the changes, including the deletions.
/// - A snapshot has the key's *generations*. As in etcd, a generation lasts from a creation of the
///   key to its deletion.
/// - A gap has neither. The search continues past it only if a generation spans the gap.
record DeleteSearch(
        RestorableCatalog catalog,
        LogSearch log,
        SnapshotHistorySearch snapshotSearch,
        InstantSource clock) {
    sealed interface Answer {}

    /// @param time the time of the deletion; empty if it was found only in a snapshot
    /// @param recreated whether the key existed again afterward
    record Deletion(
            LineageId lineage, long revision, Optional<RevisionTime> time, boolean recreated)
            implements Answer {}

    /// The last deletion cannot be determined.
    ///
    /// @param why the reason, as a clause that calls the key "it"
    /// @param before the nearest restorable point before the uncertain range
    /// @param after the nearest restorable point after the uncertain range
    record Undetermined(String why, Optional<NearestPoint> before, Optional<NearestPoint> after)
            implements Answer {}

    /// No backup has the key, so its name is probably mistyped.
    record UnknownKey() implements Answer {}

    /// Returns the last deletion, or why it cannot be determined.
    ///
    /// @param until ignores deletions after this time
    /// @return empty if the key was certainly not deleted
    Optional<Answer> find(byte[] key, Instant until) throws IOException, InterruptedException {
        var timeline =
                Timeline.of(
                        catalog.backups(),
                        catalog.log(),
                        catalog.history().lineages().manifests(),
                        clock.instant());

        boolean known = until.isBefore(Instant.MAX);
        // The lineages of a cluster that has lost its history count only if there are no others.
        for (var lineage : catalog.withoutLost(lineagesStartedBy(until))) {
            var history =
                    timeline.lineageHistories().stream()
                            .filter(each -> each.lineage().equals(lineage))
                            .findFirst();
            // A lineage without any writes also has no timeline entry.
            if (history.isEmpty()) {
                if (catalog.usable(lineage).isEmpty()) {
                    return Optional.of(unusableLineage(lineage));
                }
                continue;
            }
            var search = new LineageSearch(history.get(), key, until);
            var answer = search.findLast();
            if (answer.isPresent()) {
                return answer;
            }
            known = known || search.hasKey();
        }
        return known ? Optional.empty() : Optional.of(new UnknownKey());
    }

    private Undetermined unusableLineage(LineageId lineage) {
        return new Undetermined(
                "it may have been deleted in lineage %s, whose backups are all corrupt or suspect"
                        .formatted(lineage),
                catalog.newestRange()
                        .map(range ->
                                new NearestPoint(
                                        range.lineage(), range.last(), Optional.of(range.until()))),
                Optional.empty());
    }

    /// Returns the lineages that had started by the given time. Each started after the last write
    /// to its predecessor, so a gap at its start cannot hide an earlier deletion.
    private List<LineageId> lineagesStartedBy(Instant time) {
        List<LineageEnd> lineages = catalog.lineageEnds();
        int newest = 0;
        while (newest + 1 < lineages.size() && lineages.get(newest + 1).until().isAfter(time)) {
            newest++;
        }
        return lineages.stream().skip(newest).map(LineageEnd::lineage).toList();
    }

    /// Searches one lineage, from its newest part to its oldest.
    private final class LineageSearch {
        private final Timeline.LineageHistory history;
        private final LineageId lineage;
        private final byte[] key;
        private final Instant until;
        private final List<Manifest> snapshots;

        /// A cache, because one large snapshot may cover several parts.
        private final Map<BackupId, List<Generation>> generationsBySnapshot = new HashMap<>();

        /// The highest revision at which the search has seen the key exist.
        private long lastSeen;

        LineageSearch(Timeline.LineageHistory history, byte[] key, Instant until) {
            this.history = history;
            this.lineage = history.lineage();
            this.key = key;
            this.until = until;
            this.snapshots = catalog.usable(lineage).stream().map(Backup::manifest).toList();
        }

        Optional<Answer> findLast() throws IOException, InterruptedException {
            for (var part : history.ranges().reversed()) {
                if (part.notBefore().isAfter(until)) {
                    continue;
                }
                var answer =
                        switch (part) {
                            case TimelinePart.Logged logged -> searchArchive(logged);
                            case TimelinePart.Stored stored ->
                                    searchGenerations(stored, generationsIn(stored.snapshot()));
                            case TimelinePart.Missing missing -> searchGap(missing);
                        };
                if (answer.isPresent()) {
                    return answer;
                }
            }
            return Optional.empty();
        }

        /// Returns whether the lineage has the key, after [#findLast] has found no deletion. A key
        /// that the search has not seen can only be older than the first snapshot.
        boolean hasKey() throws IOException, InterruptedException {
            return lastSeen > 0
                    || snapshots.isEmpty()
                    || !generationsIn(snapshots.getFirst()).isEmpty();
        }

        private Optional<Answer> searchArchive(TimelinePart.Logged part)
                throws IOException, InterruptedException {
            var newestFirst =
                    catalog.segments(lineage).stream()
                            .filter(entry ->
                                    entry.last() >= part.first() && entry.first() <= part.last())
                            .filter(entry -> !entry.segment().notBefore().isAfter(until))
                            .sorted(Comparator.comparingLong(Entry::last).reversed())
                            .toList();
            LogSearch.KeyChanges changes = log.lastChangesOf(key, newestFirst, until);
            lastSeen = Math.max(lastSeen, changes.lastPut());
            Optional<RevisionTime> found = changes.lastDeletion();
            if (found.isEmpty()) {
                return Optional.empty();
            }
            RevisionTime time = found.get();
            if (time.notAfter().isAfter(until)) {
                return Optional.of(uncertainTime(time));
            }
            return Optional.of(
                    new Deletion(lineage, time.revision(), found, lastSeen > time.revision()));
        }

        private List<Generation> generationsIn(Manifest snapshot)
                throws IOException, InterruptedException {
            List<Generation> cached = generationsBySnapshot.get(snapshot.id());
            if (cached != null) {
                return cached;
            }
            List<Generation> generations = snapshotSearch.generations(snapshot, key);
            generationsBySnapshot.put(snapshot.id(), generations);
            return generations;
        }

        /// Returns the last deletion within a part, among the generations from a snapshot.
        private Optional<Answer> searchGenerations(
                TimelinePart part, List<Generation> generations) {
            for (var generation : generations.reversed()) {
                lastSeen = Math.max(lastSeen, generation.created());
                long revision = generation.deleted().orElse(0);
                if (revision < part.first() || revision > part.last()) {
                    continue;
                }
                RevisionTime time = deletionTime(revision, part);
                if (time.notBefore().isAfter(until)) {
                    continue;
                }
                if (time.notAfter().isAfter(until)) {
                    return Optional.of(uncertainTime(time));
                }
                return Optional.of(
                        new Deletion(lineage, revision, Optional.empty(), lastSeen > revision));
            }
            return Optional.empty();
        }

        /// Returns the time bounds of a deletion that only a snapshot has. Later changes that were
        /// archived before the next snapshot narrow them.
        private RevisionTime deletionTime(long revision, TimelinePart part) {
            var bounds = history.timeBounds(revision, part);
            var notAfter =
                    catalog.segments(lineage).stream()
                            .filter(entry -> entry.last() >= revision)
                            .map(entry -> entry.segment().notAfter())
                            .reduce(bounds.notAfter(), BinaryOperator.minBy(Instant::compareTo));
            return new RevisionTime(revision, bounds.notBefore(), notAfter);
        }

        /// Reports a deletion that may have happened before or after `until`.
        private Undetermined uncertainTime(RevisionTime deleted) {
            return new Undetermined(
                    "it was deleted at revision %d, %s"
                            .formatted(deleted.revision(), TimeExplanation.between(deleted)),
                    lastPointBefore(deleted.revision()),
                    firstPointFrom(deleted.revision()));
        }

        /// Searches a gap. The next snapshot still shows whether the key existed throughout, or was
        /// deleted at the compaction revision.
        private Optional<Answer> searchGap(TimelinePart.Missing gap)
                throws IOException, InterruptedException {
            var next =
                    snapshots.stream()
                            .filter(snapshot -> snapshot.revision() >= gap.last())
                            .findFirst();
            if (next.isPresent()) {
                List<Generation> generations = generationsIn(next.get());
                var found = searchGenerations(gap, generations);
                if (found.isPresent()
                        || generations.stream()
                                .anyMatch(
                                        generation -> generation.spans(gap.first(), gap.last()))) {
                    return found;
                }
            }
            return Optional.of(
                    new Undetermined(
                            "it may have been deleted in the missing revisions %d to %d: %s"
                                    .formatted(
                                            gap.first(),
                                            gap.last(),
                                            String.join("; ", gap.reasons())),
                            lastPointBefore(gap.first()),
                            firstPointFrom(gap.last())));
        }

        private Optional<NearestPoint> lastPointBefore(long revision) {
            return restorableRanges()
                    .filter(range -> range.first() < revision)
                    .map(range -> point(range, Math.min(range.last(), revision - 1)))
                    .max(Comparator.comparingLong(NearestPoint::revision));
        }

        private Optional<NearestPoint> firstPointFrom(long revision) {
            return restorableRanges()
                    .filter(range -> range.last() >= revision)
                    .map(range -> point(range, Math.max(range.first(), revision)))
                    .min(Comparator.comparingLong(NearestPoint::revision));
        }

        private Stream<Range> restorableRanges() {
            return catalog.window().ranges().stream()
                    .filter(range -> range.lineage().equals(lineage));
        }

        private static NearestPoint point(Range range, long revision) {
            return new NearestPoint(
                    range.lineage(),
                    revision,
                    revision == range.last() ? Optional.of(range.until()) : Optional.empty());
        }
    }
}
