package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.KeyEvent.Kind;
import dev.quorate.backup.inspect.Timeline.Chapter;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/// Puts deletions together that belong together: keys of one group, none later than a while after
/// the one before.
public final class MassDeletionDetector implements HistoryVisitor {
    /// Where times are not known, so many changes between two deletions part them.
    private static final long REVISIONS_APART_MAX = 100;

    private static final Comparator<MassDeletion> BY_SIZE =
            Comparator.comparingLong(MassDeletion::deletions)
                    .thenComparingLong(MassDeletion::firstRevision);

    private final Duration quiet;
    private final long deletionsMin;
    private final int burstsMax;
    private final Map<ByteBuffer, Growing> growing = new HashMap<>();
    private final PriorityQueue<MassDeletion> found = new PriorityQueue<>(BY_SIZE);
    private final List<RevisionRange.Missing> missing = new ArrayList<>();
    private long leftOut;
    private long order;

    /// @param quiet how long nothing of a group is deleted before a burst is over
    /// @param deletionsMin bursts with fewer are left out
    /// @param burstsMax the largest so many are kept, 1 at least
    public MassDeletionDetector(Duration quiet, long deletionsMin, int burstsMax) {
        this.quiet = quiet;
        this.deletionsMin = deletionsMin;
        this.burstsMax = burstsMax;
    }

    private static final class Growing {
        private final KeyEvent first;
        private final long order;
        private int common;
        private KeyEvent last;
        private long deletions = 1;

        Growing(KeyEvent first, long order) {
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

        /// What all keys have in common, up to a slash.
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
                    deletions,
                    first.revision(),
                    last.revision(),
                    first.timed() ? first.notAfter() : first.notBefore(),
                    last.notAfter(),
                    first.timed() && last.timed());
        }
    }

    @Override
    public void chapter(Chapter chapter) {
        closeAll();
    }

    @Override
    public void change(KeyEvent change) {
        if (change.kind() != Kind.DELETED) {
            return;
        }
        var group = ByteBuffer.wrap(PathDepth.NATURAL.group(change.key()));
        var known = growing.get(group);
        if (known != null && follows(known.last, change)) {
            known.add(change);
            return;
        }
        if (known != null) {
            close(known);
        }
        growing.put(group, new Growing(change, order++));
    }

    private boolean follows(KeyEvent before, KeyEvent next) {
        if (before.timed() && next.timed()) {
            return !next.notAfter().isAfter(before.notAfter().plus(quiet));
        }
        // Of a revision with very many changes some are given out before its time is known.
        return before.timed() == next.timed()
                ? next.revision() - before.revision() <= REVISIONS_APART_MAX
                : next.revision() == before.revision();
    }

    @Override
    public void missing(RevisionRange.Missing gap) {
        closeAll();
        missing.add(gap);
    }

    private void closeAll() {
        growing.values().stream()
                .sorted(Comparator.comparingLong(one -> one.order))
                .forEach(this::close);
        growing.clear();
    }

    private void close(Growing ended) {
        if (ended.deletions < deletionsMin) {
            return;
        }
        found.add(ended.burst());
        if (found.size() > burstsMax) {
            found.remove();
            leftOut++;
        }
    }

    /// The largest that were found, in the order in which they began.
    public List<MassDeletion> found() {
        closeAll();
        return found.stream()
                .sorted(
                        Comparator.comparing(
                                        MassDeletion::until, Comparator.<Instant>naturalOrder())
                                .thenComparingLong(MassDeletion::firstRevision))
                .toList();
    }

    /// How many smaller ones there were besides; after [#found].
    public long leftOut() {
        return leftOut;
    }

    /// Where deletions may have been that nobody knows of.
    public List<RevisionRange.Missing> missing() {
        return List.copyOf(missing);
    }
}
