package dev.quorate.app.activity;

import dev.quorate.app.activity.BusyPrefixes.Busy;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The keys and the revisions that stand out in a spike of puts. A revert of whole minutes would
/// also take back the good writes in them.
record WriteBurst(ChangeSelection selection, RevisionRange revisions) {
    /// The archive has the time of a change to about a second, so shorter pauses mean nothing.
    private static final Duration PAUSE_MIN = Duration.ofSeconds(2);

    /// A longer pause ends a burst, as it does for deletions. Later writes may be good ones.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    /// Reads the changes of a range of revisions, in order.
    interface Changes {
        void read(long first, long last, Consumer<KeyEvent> reader)
                throws IOException, InterruptedException;
    }

    /// Returns the bursts of a spike, largest first.
    ///
    /// @param baseline the minutes before the spike, which give the steady rates
    /// @param spike consecutive minutes with changes, of the same lineage as the baseline
    /// @param peak the minute of the spike that each burst must reach into
    static List<WriteBurst> find(
            List<Minute> baseline, List<Minute> spike, Minute peak, Changes changes)
            throws IOException, InterruptedException {
        List<Minute> minutes = Stream.concat(baseline.stream(), spike.stream()).toList();
        Minute start =
                minutes.stream()
                        .filter(each -> each.lineage().isPresent())
                        .findFirst()
                        .orElseThrow();
        long last = spike.getLast().lastRevision();
        var prefixes = new BusyPrefixes(baseline.size(), minutes.size());
        changes.read(
                start.firstRevision(),
                last,
                change -> prefixes.add(change.key(), indexOf(change, minutes)));

        List<Search> searches =
                prefixes.found().stream().map(busy -> new Search(busy, peak)).toList();
        if (!searches.isEmpty()) {
            changes.read(
                    spike.getFirst().firstRevision(),
                    last,
                    change -> searches.forEach(search -> search.add(change)));
        }
        List<Search> largestFirst =
                searches.stream()
                        .sorted(Comparator.comparingDouble(Search::score).reversed())
                        .toList();
        // A burst with less than a tenth of the largest is probably unrelated.
        return largestFirst.stream()
                .filter(search -> search.score() * 10 >= largestFirst.getFirst().score())
                .flatMap(search -> search.burst().stream())
                .toList();
    }

    private static int indexOf(KeyEvent change, List<Minute> minutes) {
        int index = 0;
        while (minutes.get(index).lastRevision() < change.revision()) {
            index++;
        }
        return index;
    }

    /// Consecutive changes under one prefix.
    ///
    /// @param common the length of the common prefix of the keys
    /// @param score the number of changes, less the cost of the pauses between them
    private record Run(KeyEvent first, KeyEvent last, int common, boolean oneKey, double score) {
        static Run of(KeyEvent change) {
            return new Run(change, change, change.key().length, true, 1);
        }

        Run plus(KeyEvent next, double cost) {
            int mismatch = Arrays.mismatch(first.key(), next.key());
            if (mismatch < 0) {
                return new Run(first, next, common, oneKey, score - cost + 1);
            }
            return new Run(first, next, Math.min(common, mismatch), false, score - cost + 1);
        }
    }

    /// Finds the run with the highest score under a busy prefix (Kadane's algorithm).
    private static final class Search {
        private final Busy busy;
        private final Minute peak;
        private @Nullable Run current;
        private @Nullable Run best;

        Search(Busy busy, Minute peak) {
            this.busy = busy;
            this.peak = peak;
        }

        void add(KeyEvent change) {
            if (!busy.contains(change.key())) {
                return;
            }
            double cost = current == null ? 0 : cost(current.last, change);
            if (current == null || cost >= current.score) {
                current = Run.of(change);
            } else {
                current = current.plus(change, cost);
            }
            boolean reachesPeak =
                    current.first.revision() <= peak.lastRevision()
                            && change.revision() >= peak.firstRevision();
            if (reachesPeak && current.score > score()) {
                best = current;
            }
        }

        double score() {
            return best == null ? 0 : best.score;
        }

        /// Returns the number of changes that make up for a pause. The steady rate does not, and
        /// neither does a single write some seconds before or after the burst.
        private double cost(KeyEvent before, KeyEvent next) {
            if (!before.timed() || !next.timed()) {
                return 0;
            }
            long pause = Math.max(0, before.notAfter().until(next.notAfter()).toMillis());
            if (pause > PAUSE_MAX.toMillis()) {
                return Double.POSITIVE_INFINITY;
            }
            long idle = Math.max(0, pause - PAUSE_MIN.toMillis());
            return (pause * 1.5 * busy.steady() + idle * 0.5 * (busy.peak() - busy.steady()))
                    / 60_000;
        }

        Optional<WriteBurst> burst() {
            if (best == null) {
                return Optional.empty();
            }
            var revisions =
                    new RevisionRange(
                            best.first.lineage(), best.first.revision(), best.last.revision());
            return Optional.of(new WriteBurst(selection(best), revisions));
        }

        private ChangeSelection selection(Run run) {
            if (run.oneKey) {
                return ChangeSelection.of(new KeyScope.Key(run.first.key()));
            }
            if (busy.prefix().bytes().length == 0) {
                return ChangeSelection.of(
                        new KeyScope.Prefix(Arrays.copyOf(run.first.key(), run.common)));
            }
            return ChangeSelection.of(busy.prefix()).excluding(busy.routine());
        }
    }
}
