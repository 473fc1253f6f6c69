package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.RevisionRange;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.restore.plan.RestorableCatalog.Written;
import dev.quorate.restore.plan.SnapshotHistorySearch.Life;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/// Finds the last deletion of a key that is kept, from the newest stretch of the history to the
/// oldest: in the log, and where that has a hole, in what snapshots still have. It never goes past
/// a stretch in which there may be a later one: whoever asks would get back an older state than the
/// one that was deleted.
record DeleteSearch(RestorableCatalog holdings, LogSearch log, SnapshotHistorySearch bases) {
    sealed interface Answer {}

    /// @param moment when it was made; empty where only a snapshot tells of it
    record Deletion(LineageId lineage, long revision, Optional<RevisionTime> moment)
            implements Answer {}

    /// Nobody can say which deletion was the last.
    ///
    /// @param why in half a sentence that speaks of the key as "it"
    /// @param before the nearest point before those that may have been it
    /// @param after the nearest one after them
    record Untold(String why, Optional<NearestPoint> before, Optional<NearestPoint> after)
            implements Answer {}

    /// @param before only deletions up to then count
    /// @return empty when there certainly was none
    Optional<Answer> find(byte[] key, Optional<Instant> before)
            throws IOException, InterruptedException {
        var timeline =
                Timeline.of(
                        holdings.backups(),
                        holdings.log(),
                        bases.origins(),
                        holdings.trusted().orElseThrow(),
                        Instant.now());
        var until = before.orElse(Instant.MAX);
        for (var lineage : begunBy(until)) {
            var chapter =
                    timeline.chapters().stream()
                            .filter(of -> of.lineage().equals(lineage))
                            .findFirst();
            // One in which nothing was written since it began has no chapter either.
            if (chapter.isEmpty()) {
                if (holdings.usable(lineage).isEmpty()) {
                    return Optional.of(closed(lineage));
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

    private Untold closed(LineageId lineage) {
        return new Untold(
                "it may have been in lineage %s, of which all backups are damaged or suspect"
                        .formatted(lineage),
                holdings.newestRange()
                        .map(range ->
                                new NearestPoint(
                                        range.lineage(), range.last(), Optional.of(range.until()))),
                Optional.empty());
    }

    /// Each lineage began when the one before was written no more. What it lacks from its beginning
    /// hides nothing that was made earlier.
    private List<LineageId> begunBy(Instant time) {
        var lineages = holdings.written();
        int newest = 0;
        while (newest + 1 < lineages.size() && lineages.get(newest + 1).until().isAfter(time)) {
            newest++;
        }
        return lineages.stream().skip(newest).map(Written::lineage).toList();
    }

    /// Back through one lineage.
    private final class Walk {
        private final Timeline.Chapter chapter;
        private final LineageId lineage;
        private final byte[] key;
        private final Instant until;
        private final List<Manifest> snapshots;

        /// Several stretches may be told by one snapshot, which can be large.
        private final Map<BackupId, List<Life>> read = new HashMap<>();

        Walk(Timeline.Chapter chapter, byte[] key, Instant until) {
            this.chapter = chapter;
            this.lineage = chapter.lineage();
            this.key = key;
            this.until = until;
            this.snapshots = holdings.usable(lineage).stream().map(Backup::manifest).toList();
        }

        Optional<Answer> back() throws IOException, InterruptedException {
            for (var stretch : chapter.stretches().reversed()) {
                if (stretch.notBefore().isAfter(until)) {
                    continue;
                }
                var answer =
                        switch (stretch) {
                            case RevisionRange.Logged logged -> inLog(logged);
                            case RevisionRange.Stored stored ->
                                    inHistory(stored, lives(stored.snapshot()));
                            case RevisionRange.Missing missing -> behind(missing);
                        };
                if (answer.isPresent()) {
                    return answer;
                }
            }
            return Optional.empty();
        }

        private Optional<Answer> inLog(RevisionRange.Logged stretch) throws IOException {
            var newestFirst =
                    holdings.segments(lineage).stream()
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

        private List<Life> lives(Manifest snapshot) throws IOException, InterruptedException {
            var known = read.get(snapshot.id());
            if (known != null) {
                return known;
            }
            var lives = bases.lives(snapshot, key);
            read.put(snapshot.id(), lives);
            return lives;
        }

        private Optional<Answer> inHistory(RevisionRange stretch, List<Life> lives) {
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

        /// A later change may have been archived before the next snapshot was taken.
        private RevisionTime made(long revision, RevisionRange stretch) {
            var made = chapter.made(revision, stretch);
            var notAfter =
                    holdings.segments(lineage).stream()
                            .filter(entry -> entry.last() >= revision)
                            .map(entry -> entry.segment().notAfter())
                            .reduce(made.notAfter(), BinaryOperator.minBy(Instant::compareTo));
            return new RevisionTime(revision, made.notBefore(), notAfter);
        }

        private Untold untimed(RevisionTime deleted) {
            return new Untold(
                    "it was deleted at revision %,d, made %s"
                            .formatted(deleted.revision(), TimeExplanation.between(deleted)),
                    below(deleted.revision()),
                    from(deleted.revision()));
        }

        /// Nothing has the changes themselves. The next snapshot still tells of a key that was
        /// there all along, and of one that was deleted where etcd compacted.
        private Optional<Answer> behind(RevisionRange.Missing gap)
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
                    new Untold(
                            "it may have been in revisions %,d to %,d, which are missing: %s"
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
            return holdings.window().ranges().stream()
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
