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
record DeleteSearch(RestorableCatalog catalog, LogSearch log, SnapshotHistorySearch bases) {
    sealed interface Answer {}

    /// @param time the time of the deletion; empty if it was found only in a snapshot
    record Deletion(LineageId lineage, long revision, Optional<RevisionTime> time)
            implements Answer {}

    /// The last deletion cannot be determined.
    ///
    /// @param why the reason, as a clause that calls the key "it"
    /// @param before the nearest restorable point before the uncertain range
    /// @param after the nearest restorable point after the uncertain range
    record Undetermined(String why, Optional<NearestPoint> before, Optional<NearestPoint> after)
            implements Answer {}

    /// @param until ignores deletions after this time
    /// @return empty if the key was certainly not deleted
    Optional<Answer> find(byte[] key, Instant until) throws IOException, InterruptedException {
        var timeline =
                Timeline.of(
                        catalog.backups(),
                        catalog.log(),
                        bases.origins(),
                        catalog.trusted().orElseThrow(),
                        Instant.now());

        for (var lineage : catalog.withoutLost(begunBy(until))) {
            var chapter =
                    timeline.lineageHistories().stream()
                            .filter(of -> of.lineage().equals(lineage))
                            .findFirst();
            // A lineage without any writes also has no timeline entry.
            if (chapter.isEmpty()) {
                if (catalog.usable(lineage).isEmpty()) {
                    return Optional.of(unusableLineage(lineage));
                }
                continue;
            }
            var answer = new Walk(chapter.get(), key, until).back();
            if (answer.isPresent()) {
                return answer;
            }
        }
        return Optional.empty();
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
    private List<LineageId> begunBy(Instant time) {
        var lineages = catalog.lineageEnds();
        int newest = 0;
        while (newest + 1 < lineages.size() && lineages.get(newest + 1).until().isAfter(time)) {
            newest++;
        }
        return lineages.stream().skip(newest).map(LineageEnd::lineage).toList();
    }

    /// Searches one lineage backward.
    private final class Walk {
        private final Timeline.LineageHistory chapter;
        private final LineageId lineage;
        private final byte[] key;
        private final Instant until;
        private final List<Manifest> snapshots;

        /// Cached, because one large snapshot may cover several ranges.
        private final Map<BackupId, List<Generation>> read = new HashMap<>();

        Walk(Timeline.LineageHistory chapter, byte[] key, Instant until) {
            this.chapter = chapter;
            this.lineage = chapter.lineage();
            this.key = key;
            this.until = until;
            this.snapshots = catalog.usable(lineage).stream().map(Backup::manifest).toList();
        }

        Optional<Answer> back() throws IOException, InterruptedException {
            for (var stretch : chapter.ranges().reversed()) {
                if (stretch.notBefore().isAfter(until)) {
                    continue;
                }
                var answer =
                        switch (stretch) {
                            case TimelinePart.Logged logged -> inLog(logged);
                            case TimelinePart.Stored stored ->
                                    inHistory(stored, lives(stored.snapshot()));
                            case TimelinePart.Missing missing -> inGap(missing);
                        };
                if (answer.isPresent()) {
                    return answer;
                }
            }
            return Optional.empty();
        }

        private Optional<Answer> inLog(TimelinePart.Logged stretch) throws IOException {
            var newestFirst =
                    catalog.segments(lineage).stream()
                            .filter(entry ->
                                    entry.last() >= stretch.first()
                                            && entry.first() <= stretch.last())
                            .filter(entry -> !entry.segment().notBefore().isAfter(until))
                            .sorted(Comparator.comparingLong(Entry::last).reversed())
                            .toList();
            for (var segment : newestFirst) {
                var found = log.lastDeletion(segment, new EncodedKey(key), until);
                if (found.isPresent()) {
                    var deleted = found.get();
                    return Optional.of(
                            deleted.notAfter().isAfter(until)
                                    ? untimed(deleted)
                                    : new Deletion(lineage, deleted.revision(), found));
                }
            }
            return Optional.empty();
        }

        private List<Generation> lives(Manifest snapshot) throws IOException, InterruptedException {
            var known = read.get(snapshot.id());
            if (known != null) {
                return known;
            }
            var lives = bases.generations(snapshot, key);
            read.put(snapshot.id(), lives);
            return lives;
        }

        private Optional<Answer> inHistory(TimelinePart stretch, List<Generation> lives) {
            for (var life : lives.reversed()) {
                long revision = life.deleted().orElse(0);
                if (revision < stretch.first() || revision > stretch.last()) {
                    continue;
                }
                var made = made(revision, stretch);
                if (!made.notBefore().isAfter(until)) {
                    return Optional.of(
                            made.notAfter().isAfter(until)
                                    ? untimed(made)
                                    : new Deletion(lineage, revision, Optional.empty()));
                }
            }
            return Optional.empty();
        }

        /// Narrows the time using later changes that were archived before the next snapshot.
        private RevisionTime made(long revision, TimelinePart stretch) {
            var made = chapter.timeBounds(revision, stretch);
            var notAfter =
                    catalog.segments(lineage).stream()
                            .filter(entry -> entry.last() >= revision)
                            .map(entry -> entry.segment().notAfter())
                            .reduce(made.notAfter(), BinaryOperator.minBy(Instant::compareTo));
            return new RevisionTime(revision, made.notBefore(), notAfter);
        }

        private Undetermined untimed(RevisionTime deleted) {
            return new Undetermined(
                    "it was deleted at revision %d, %s"
                            .formatted(deleted.revision(), TimeExplanation.between(deleted)),
                    below(deleted.revision()),
                    from(deleted.revision()));
        }

        /// Searches a gap. The next snapshot still shows whether the key existed throughout, or was
        /// deleted at the compaction revision.
        private Optional<Answer> inGap(TimelinePart.Missing gap)
                throws IOException, InterruptedException {
            var next =
                    snapshots.stream()
                            .filter(snapshot -> snapshot.revision() >= gap.last())
                            .findFirst();
            if (next.isPresent()) {
                var lives = lives(next.get());
                var found = inHistory(gap, lives);
                if (found.isPresent()
                        || lives.stream()
                                .anyMatch(life -> life.outlasts(gap.first(), gap.last()))) {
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
                            below(gap.first()),
                            from(gap.last())));
        }

        private Optional<NearestPoint> below(long revision) {
            return ranges().filter(range -> range.first() < revision)
                    .map(range -> point(range, Math.min(range.last(), revision - 1)))
                    .max(Comparator.comparingLong(NearestPoint::revision));
        }

        private Optional<NearestPoint> from(long revision) {
            return ranges().filter(range -> range.last() >= revision)
                    .map(range -> point(range, Math.max(range.first(), revision)))
                    .min(Comparator.comparingLong(NearestPoint::revision));
        }

        private Stream<Range> ranges() {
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
