package dev.quorate.restore.revert;

import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Reads the changes in and after a window into a [ChangeCollector], and refuses a window whose
/// selected changes are not known exactly.
public final class WindowReader {
    private final KeyHistory history;
    private final RunningHistory running;
    private final WindowBounds bounds;
    private final RevertAdvice advice;

    private final ChangeCollector keys;
    private final long keysMax;
    private final List<TimelinePart.Missing> gaps = new ArrayList<>();
    private final Extent certain = new Extent();
    private final Extent possible = new Extent();
    private Extent afterGap = new Extent();
    private @Nullable ChangeSpan span;

    /// The first and the last of some revisions, which arrive in order.
    private final class Extent {
        private long first;
        private long last;

        void add(long revision) {
            if (first == 0) {
                first = revision;
            }
            last = revision;
        }

        Optional<RevisionRange> range() {
            return first == 0
                    ? Optional.empty()
                    : Optional.of(new RevisionRange(bounds.possible().lineage(), first, last));
        }
    }

    /// @param keysMax the size of the collector that fits in memory
    public WindowReader(
            KeyHistory history,
            RunningHistory running,
            WindowBounds bounds,
            RevertAdvice advice,
            ChangeCollector keys,
            long keysMax) {
        this.keysMax = keysMax;
        this.history = history;
        this.running = running;
        this.bounds = bounds;
        this.advice = advice;

        this.keys = keys;
    }

    /// Reads the part of the window that is in the backups.
    public void readWindow() throws IOException, InterruptedException {
        RevisionRange window = bounds.possible();
        var stored =
                new RevisionRange(
                        window.lineage(),
                        window.first(),
                        Math.min(window.last(), running.current().last()));
        read(
                stored,
                change -> {
                    add(change);
                    requireRoom();
                },
                gap -> {
                    gaps.add(gap);
                    afterGap = new Extent();
                });
    }

    private void requireRoom() {
        if (keys.size() > keysMax) {
            throw advice.tooManyKeys(keysMax);
        }
    }

    private void add(KeyEvent change) throws IOException {
        boolean selected = count(change);
        if (!bounds.certain().contains(change.revision())) {
            return;
        }
        if (selected) {
            keys.addSelected(change);
            span = span == null ? ChangeSpan.of(change) : span.upTo(change);
        } else {
            keys.addOther(change);
        }
    }

    /// Notes a change that may be within the window, and returns whether it is selected.
    private boolean count(KeyEvent change) {
        long revision = change.revision();
        if (!bounds.possible().contains(revision)
                || !bounds.included().test(revision)
                || !keys.selects(change)) {
            return false;
        }
        possible.add(revision);
        if (bounds.certain().contains(revision)) {
            certain.add(revision);
            afterGap.add(revision);
        }
        return true;
    }

    /// Adds a change that only the running cluster has.
    public void addLive(KeyEvent change) throws IOException {
        count(change);
        addLater(change);
    }

    private void addLater(KeyEvent change) throws IOException {
        keys.addLater(change);
        requireRoom();
    }

    /// Returns the selected changes; empty if there are none.
    ///
    /// @throws dev.quorate.OperatorException if the window may have others, or the backups lack
    ///   some
    public Optional<ChangeSpan> requireExact() {
        if (!gaps.isEmpty()) {
            throw advice.gap(
                    gaps.getFirst(), bounds.possible(), afterGap.range().stream().toList());
        }
        if (possible.range().isEmpty()) {
            return Optional.empty();
        }
        RevisionRange widest = possible.range().orElseThrow();
        long stored = running.current().last();
        if (!certain.range().equals(possible.range())) {
            throw advice.ambiguous(
                    certain.range().stream().toList(), widest, widest.last() > stored);
        }
        if (widest.last() > stored) {
            throw advice.notBackedUp(
                    "cannot revert %s: the backups end at revision %d"
                            .formatted(widest.text(), stored),
                    advice.revert(widest));
        }
        return Optional.ofNullable(span);
    }

    /// Reads the changes from the window to the end of the backups, and returns the gaps in them.
    public List<RevisionRange> readLater() throws IOException, InterruptedException {
        var unknown = new ArrayList<RevisionRange>();
        for (RevisionRange part : running.after(bounds.certain().last())) {
            read(part, this::addLater, gap -> unknown.add(gap.revisions()));
        }
        if (!unknown.isEmpty()) {
            keys.addLaterGap();
        }
        return unknown;
    }

    private void read(
            RevisionRange range,
            LiveChanges.Visitor changes,
            Consumer<TimelinePart.Missing> missing)
            throws IOException, InterruptedException {
        if (range.count() <= 0) {
            return;
        }
        history.read(
                HistoryQuery.of(keys.keys()).withValues().revisions(range),
                new HistoryVisitor() {
                    @Override
                    public void startLineage(Timeline.LineageHistory lineage) {}

                    @Override
                    public void change(KeyEvent change) throws IOException {
                        changes.change(change);
                    }

                    @Override
                    public void missing(TimelinePart.Missing gap) {
                        missing.accept(gap);
                    }
                });
        // The timeline reports no gap after its last readable revision.
        long known =
                history.timeline()
                        .history(range.lineage())
                        .map(Timeline.LineageHistory::last)
                        .orElse(0L);
        if (known < range.last()) {
            var rest =
                    new RevisionRange(
                            range.lineage(), Math.max(known + 1, range.first()), range.last());
            missing.accept(
                    new TimelinePart.Missing(
                            rest,
                            Instant.MIN,
                            Instant.MAX,
                            List.of("no usable backup has their changes")));
        }
    }
}
