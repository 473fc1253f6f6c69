package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.KeyEvent.Kind;
import dev.quorate.backup.inspect.Timeline.LineageHistory;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;

/// Groups deletions into bursts, each of which one revert undoes without reviving other keys.
///
/// 1. A deletion waits until later changes have shown whether its key is transient.
/// 2. The deletions of one revision are one request. A large request is a burst of its own.
/// 3. Other requests form a burst if they delete keys of one group in quick succession. Transient
///    keys have separate bursts, so they do not prolong that of an accident.
///
/// It needs puts as well as deletions.
public final class MassDeletionDetector implements HistoryVisitor {
    /// Beyond this much memory, the burst that has been quiet for longest ends.
    private static final long OPEN_BYTES_MAX = 32 << 20;

    /// Beyond this much memory, deletions wait for a shorter time.
    private static final long WAITING_BYTES_MAX = 16 << 20;

    private static final Comparator<MassDeletion> BY_IMPORTANCE =
            Comparator.comparing((MassDeletion burst) -> !burst.routine())
                    .thenComparingLong(MassDeletion::deletions)
                    .thenComparingLong(MassDeletion::firstRevision);

    private final Duration quiet;
    private final long deletionsMin;
    private final int burstsMax;
    private final int searchedLength;
    private final boolean reportsAll;
    private final RoutineDeletions durableRates;
    private final RoutineDeletions transientRates;
    private final Queue<TransientKeys.Deletion> waiting = new ArrayDeque<>();
    private final SequencedMap<Slot, OpenBurst> open = new LinkedHashMap<>();
    private final PriorityQueue<MassDeletion> found = new PriorityQueue<>(BY_IMPORTANCE);
    private final List<TimelinePart.Missing> missing = new ArrayList<>();
    private TransientKeys transientKeys = new TransientKeys();
    private @Nullable OpenBurst request;
    private @Nullable BurstSeries series;
    private @Nullable BurstSeries largestSeries;
    private long waitingBytes;
    private long openBytes;
    private long omitted;

    /// Each slot has at most one open burst.
    private record Slot(String group, boolean routine) {}

    /// Creates a detector that searches all keys, and reports only the bursts that stand out.
    ///
    /// @param quiet the time without a deletion in the group that ends a burst
    /// @param deletionsMin the minimum size of a reported burst
    /// @param burstsMax the number of largest bursts to keep; at least 1
    /// @param baseline the last revisions of the minutes from which to learn the steady rates, with
    ///   0 for a minute without deletions; only later deletions are reported
    public MassDeletionDetector(
            Duration quiet, long deletionsMin, int burstsMax, List<Long> baseline) {
        this(quiet, deletionsMin, burstsMax, baseline, 0, false);
    }

    /// Returns a detector that reports routine bursts too.
    ///
    /// @param searched the keys whose changes it receives
    public static MassDeletionDetector listing(
            KeyScope.Prefix searched, Duration quiet, long deletionsMin, int burstsMax) {
        return new MassDeletionDetector(
                quiet, deletionsMin, burstsMax, List.of(), searched.bytes().length, true);
    }

    private MassDeletionDetector(
            Duration quiet,
            long deletionsMin,
            int burstsMax,
            List<Long> baseline,
            int searchedLength,
            boolean reportsAll) {
        this.quiet = quiet;
        this.deletionsMin = deletionsMin;
        this.burstsMax = burstsMax;
        this.searchedLength = searchedLength;
        this.reportsAll = reportsAll;
        this.durableRates = new RoutineDeletions(baseline);
        this.transientRates = new RoutineDeletions(baseline);
    }

    @Override
    public void startLineage(LineageHistory chapter) {
        closeAll();
    }

    @Override
    public void change(KeyEvent change) {
        if (change.kind() != Kind.DELETED) {
            transientKeys.put(change);
            return;
        }
        while (!waiting.isEmpty()
                && (waitingBytes > WAITING_BYTES_MAX || waiting.element().isSettledAt(change))) {
            addToRequest(waiting.remove());
        }
        waiting.add(transientKeys.deleted(change));
        waitingBytes += bytes(change);
    }

    private static long bytes(KeyEvent deletion) {
        return 300L + deletion.key().length;
    }

    private void addToRequest(TransientKeys.Deletion deletion) {
        KeyEvent event = deletion.event();
        waitingBytes -= bytes(event);
        RoutineDeletions rates = deletion.isTransient() ? transientRates : durableRates;
        if (rates.learn(event)) {
            return;
        }
        if (request != null && request.lastRevision() != event.revision()) {
            place(request);
            request = null;
        }
        RoutineDeletions.Group group = rates.group(event.key());
        if (request == null) {
            request = new OpenBurst(event, group);
        }
        request.add(event, group, deletion.isTransient());
    }

    /// Adds a complete request to a burst, or begins a burst with it.
    private void place(OpenBurst next) {
        if (next.isLargeRequest()) {
            closeOverlapping(next.groupPrefix());
            report(next);
            return;
        }
        var slot = new Slot(next.groupPrefix(), next.isRoutine());
        OpenBurst burst = open.get(slot);
        if (burst != null && burst.isContinuedBy(next, quiet)) {
            openBytes -= burst.bytes();
            burst.append(next);
        } else {
            close(slot);
            burst = next;
        }
        open.remove(slot);
        next.keys().below("").forEach(this::recordInOtherBursts);
        open.put(slot, burst);
        openBytes += burst.bytes();
        while (openBytes > OPEN_BYTES_MAX) {
            close(open.firstEntry().getKey());
        }
    }

    private void recordInOtherBursts(String path, long deletions) {
        for (String group = path; ; group = DeletionCounts.parent(group)) {
            for (Slot slot : List.of(new Slot(group, false), new Slot(group, true))) {
                OpenBurst other = open.get(slot);
                if (other != null) {
                    openBytes -= other.bytes();
                    other.addOther(path, deletions);
                    openBytes += other.bytes();
                }
            }
            if (group.isEmpty()) {
                return;
            }
        }
    }

    private void closeOverlapping(String group) {
        open.keySet().stream()
                .filter(slot -> slot.group().startsWith(group) || group.startsWith(slot.group()))
                .toList()
                .forEach(this::close);
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        closeAll();
        missing.add(gap);
    }

    private void closeAll() {
        while (!waiting.isEmpty()) {
            addToRequest(waiting.remove());
        }
        if (request != null) {
            place(request);
            request = null;
        }
        closeOverlapping("");
        transientKeys = new TransientKeys();
        series = null;
    }

    private void close(Slot slot) {
        OpenBurst burst = open.remove(slot);
        if (burst != null) {
            openBytes -= burst.bytes();
            report(burst);
        }
    }

    private void report(OpenBurst ended) {
        MassDeletion burst = ended.finish(searchedLength);
        if (burst.deletions() < deletionsMin || !(reportsAll || ended.standsOut())) {
            return;
        }
        addToSeries(burst);
        found.add(burst);
        if (found.size() > burstsMax) {
            found.remove();
            omitted++;
        }
    }

    private void addToSeries(MassDeletion burst) {
        if (burst.routine() || burst.kubernetes()) {
            return;
        }
        series =
                series != null && series.isContinuedBy(burst, quiet)
                        ? series.with(burst)
                        : new BurstSeries(burst, 1);
        if (largestSeries == null || series.all().deletions() >= largestSeries.all().deletions()) {
            largestSeries = series;
        }
    }

    /// Returns the series with the most deletions, including omitted bursts. Call [#found] first.
    public Optional<BurstSeries> largestSeries() {
        return Optional.ofNullable(largestSeries);
    }

    /// Returns the largest bursts in chronological order. Routine bursts are omitted first.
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
