package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.KeyEvent.Kind;
import dev.quorate.backup.inspect.RoutineDeletions.Group;
import dev.quorate.backup.inspect.Timeline.LineageHistory;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SequencedMap;

/// Groups deletions into bursts: keys of one group that are deleted in quick succession.
public final class MassDeletionDetector implements HistoryVisitor {
    /// If times are unknown, deletions more than this many revisions apart belong to separate
    /// bursts.
    private static final long REVISIONS_APART_MAX = 100;

    /// Beyond this much memory, the burst that has been quiet for longest ends.
    private static final long OPEN_BYTES_MAX = 32 << 20;

    private static final Comparator<MassDeletion> BY_SIZE =
            Comparator.comparingLong(MassDeletion::deletions)
                    .thenComparingLong(MassDeletion::firstRevision);

    private final Duration quiet;
    private final long deletionsMin;
    private final int burstsMax;
    private final RoutineDeletions routine;
    private final SequencedMap<Group, OpenBurst> open = new LinkedHashMap<>();
    private final PriorityQueue<MassDeletion> found = new PriorityQueue<>(BY_SIZE);
    private final List<TimelinePart.Missing> missing = new ArrayList<>();
    private long openBytes;
    private long omitted;
    private long order;

    /// @param quiet the time without a deletion in the group that ends a burst
    /// @param deletionsMin the minimum size of a reported burst
    /// @param burstsMax the number of largest bursts to keep; at least 1
    /// @param baseline the last revisions of the minutes from which to learn the steady rates, with
    ///   0 for a minute without deletions; only later deletions that stand out are reported
    public MassDeletionDetector(
            Duration quiet, long deletionsMin, int burstsMax, List<Long> baseline) {
        this.routine = new RoutineDeletions(baseline);
        this.quiet = quiet;
        this.deletionsMin = deletionsMin;
        this.burstsMax = burstsMax;
    }

    private static final class OpenBurst {
        private final KeyEvent first;
        private final long order;
        private int common;
        private KeyEvent last;
        private long deletions = 1;

        OpenBurst(KeyEvent first, long order) {
            this.first = first;
            this.order = order;
            this.last = first;
            this.common = first.key().length;
        }

        void add(KeyEvent next) {
            int mismatch =
                    Arrays.mismatch(first.key(), 0, common, next.key(), 0, next.key().length);
            common = mismatch < 0 ? common : Math.min(common, mismatch);
            last = next;
            deletions++;
        }

        long bytes() {
            return 600L + first.key().length + last.key().length;
        }

        /// Returns the common prefix of the keys, cut back to a slash.
        private byte[] prefix(int group) {
            int end = common;
            if (deletions > 1) {
                while (end > group && first.key()[end - 1] != '/') {
                    end--;
                }
            }
            return Arrays.copyOf(first.key(), end);
        }

        MassDeletion burst() {
            return new MassDeletion(
                    first.lineage(),
                    prefix(PathDepth.NATURAL.group(first.key()).length),
                    List.of(),
                    false,
                    PathDepth.isKubernetes(first.key()),
                    deletions,
                    first.revision(),
                    last.revision(),
                    first.timed() ? first.notAfter() : first.notBefore(),
                    last.notAfter(),
                    first.timed() && last.timed());
        }
    }

    @Override
    public void startLineage(LineageHistory chapter) {
        closeAll();
    }

    @Override
    public void change(KeyEvent change) {
        if (change.kind() != Kind.DELETED || routine.learn(change)) {
            return;
        }
        var group = routine.group(change.key());
        var burst = open.remove(group);
        openBytes -= burst == null ? 0 : burst.bytes();
        if (burst != null && follows(burst, change, group.perMinute())) {
            burst.add(change);
        } else {
            if (burst != null) {
                close(burst);
            }
            burst = new OpenBurst(change, order++);
        }
        open.put(group, burst);
        for (openBytes += burst.bytes(); openBytes > OPEN_BYTES_MAX; ) {
            var quietest = open.pollFirstEntry().getValue();
            openBytes -= quietest.bytes();
            close(quietest);
        }
    }

    private boolean follows(OpenBurst burst, KeyEvent next, int steady) {
        var before = burst.last;
        if (before.timed() && next.timed()) {
            // A burst is twice as fast as the steady rate. While it is too small to be reported,
            // its average counts, so that a short stall does not cut off its beginning.
            long pause = before.notAfter().until(next.notAfter()).toMillis();
            long average =
                    burst.first.notAfter().until(next.notAfter()).toMillis() / burst.deletions;
            return pause <= quiet.toMillis()
                    && (burst.deletions < 2L * steady ? average : pause) * steady <= 30_000;
        }
        // In a very large revision, some changes arrive before their time is known.
        return before.timed() == next.timed()
                ? next.revision() - before.revision() <= REVISIONS_APART_MAX
                : next.revision() == before.revision();
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        closeAll();
        missing.add(gap);
    }

    private void closeAll() {
        open.values().stream()
                .sorted(Comparator.comparingLong(one -> one.order))
                .forEach(this::close);
        open.clear();
        openBytes = 0;
    }

    private void close(OpenBurst ended) {
        // Keys that share a lease expire together, so a minute's deletions can look like a burst.
        if (ended.deletions < deletionsMin
                || ended.deletions < 2L * routine.group(ended.first.key()).perMinute()) {
            return;
        }
        found.add(ended.burst());
        if (found.size() > burstsMax) {
            found.remove();
            omitted++;
        }
    }

    /// Returns the largest bursts in chronological order.
    public List<MassDeletion> found() {
        closeAll();
        return found.stream()
                .sorted(
                        Comparator.comparing(
                                        MassDeletion::until, Comparator.<Instant>naturalOrder())
                                .thenComparingLong(MassDeletion::firstRevision))
                .toList();
    }

    /// Returns the number of smaller bursts that were omitted. Call [#found] first.
    public long omitted() {
        return omitted;
    }

    /// Returns the gaps, which may hide further deletions.
    public List<TimelinePart.Missing> missing() {
        return List.copyOf(missing);
    }
}
