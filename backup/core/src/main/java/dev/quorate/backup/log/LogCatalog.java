package dev.quorate.backup.log;

import com.google.common.base.Suppliers;
import com.google.common.collect.ForwardingList;

import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.UnusableObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.ObjectKey;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Lists the segments and gaps of a cluster's archive. It is built from the store alone.
///
/// @param segments the usable segments, sorted by lineage and revision
/// @param gaps the recorded gaps
/// @param unusable corrupt, untrusted or misplaced objects; see [UnusableObjects]
/// @param matches the snapshots that archivers have found equal to their changes
/// @param authChanges the changes of users or roles that archivers have seen before any snapshot
/// @param unusableRecords what the unusable and unread records may have said
/// @param mismatchAllowed whether the operator accepts changes that a snapshot has contradicted
/// @param unread the objects that the store did not return
public record LogCatalog(
        String cluster,
        List<Entry> segments,
        List<Gap> gaps,
        List<Unusable> unusable,
        List<ArchiveMatch> matches,
        List<AuthChange> authChanges,
        UnusableRecords unusableRecords,
        boolean mismatchAllowed,
        UnreadObjects unread) {
    private static final Comparator<Entry> ORDER =
            Comparator.comparing(Entry::lineage)
                    .thenComparingLong(Entry::first)
                    .thenComparingLong(Entry::last)
                    .thenComparing(Entry::key);

    public LogCatalog {
        segments = SortedSegments.of(segments);
        gaps =
                gaps.stream()
                        .sorted(Comparator.comparing(Gap::lineage).thenComparingLong(Gap::first))
                        .toList();
        unusable = List.copyOf(unusable);
        matches = List.copyOf(matches);
        authChanges = List.copyOf(authChanges);
    }

    /// The segments with the views that derive from them. Callers ask for a view once for each
    /// backup, so each view is computed only once.
    private static final class SortedSegments extends ForwardingList<Entry> {
        private final List<Entry> entries;
        private final Map<LineageId, List<Entry>> byLineage;
        private final Supplier<List<Run>> runs;

        private SortedSegments(List<Entry> unsorted) {
            List<Entry> sorted = unsorted.stream().sorted(ORDER).toList();
            entries = sorted;
            byLineage =
                    sorted.stream()
                            .collect(
                                    Collectors.groupingBy(
                                            Entry::lineage, Collectors.toUnmodifiableList()));
            runs = Suppliers.memoize(() -> findRuns(sorted));
        }

        static SortedSegments of(List<Entry> segments) {
            return segments instanceof SortedSegments sorted
                    ? sorted
                    : new SortedSegments(segments);
        }

        @Override
        protected List<Entry> delegate() {
            return entries;
        }
    }

    /// Creates a catalog without changes of users or roles.
    public LogCatalog(
            String cluster,
            List<Entry> segments,
            List<Gap> gaps,
            List<Unusable> unusable,
            List<ArchiveMatch> matches,
            boolean mismatchAllowed,
            UnreadObjects unread) {
        this(
                cluster,
                segments,
                gaps,
                unusable,
                matches,
                List.of(),
                UnusableRecords.NONE,
                mismatchAllowed,
                unread);
    }

    public LogCatalog withSegments(Collection<Entry> others) {
        return new LogCatalog(
                cluster,
                List.copyOf(others),
                gaps,
                unusable,
                matches,
                authChanges,
                unusableRecords,
                mismatchAllowed,
                unread);
    }

    public LogCatalog withAuthChanges(List<AuthChange> others) {
        return new LogCatalog(
                cluster,
                segments,
                gaps,
                unusable,
                matches,
                others,
                unusableRecords,
                mismatchAllowed,
                unread);
    }

    public LogCatalog withMismatchAllowed(boolean allowed) {
        return new LogCatalog(
                cluster,
                segments,
                gaps,
                unusable,
                matches,
                authChanges,
                unusableRecords,
                allowed,
                unread);
    }

    /// Returns the segments of a lineage, sorted by revision.
    public List<Entry> segments(LineageId lineage) {
        return SortedSegments.of(segments).byLineage.getOrDefault(lineage, List.of());
    }

    /// A stored segment, as described by its footer.
    public record Entry(ObjectKey key, SegmentName name, Segment segment) {
        public LineageId lineage() {
            return segment.lineage();
        }

        public long first() {
            return name.first();
        }

        public long last() {
            return name.last();
        }
    }

    /// @param reason a predicate that follows the object key, such as `is truncated`
    /// @param corrupt whether the object is a segment whose defect can be accidental
    public record Unusable(ObjectKey key, String reason, boolean corrupt) {
        public Unusable {
            reason = UnusableObjects.shortened(reason);
        }

        /// Describes an object that is not a segment or no longer exists.
        Unusable(ObjectKey key, String reason) {
            this(key, reason, false);
        }

        Unusable(ObjectKey segment, SegmentException problem) {
            this(segment, String.valueOf(problem.getMessage()), problem.kind().accidental());
        }

        /// Returns the revision range in the object name, or empty if it is not a segment name.
        public Optional<MissingRange> revisions() {
            var parts = key.text().split("/", -1);
            if (parts.length < 2 || !LineageId.valid(parts[parts.length - 2])) {
                return Optional.empty();
            }
            return SegmentName.parse(parts[parts.length - 1])
                    .map(name ->
                            new MissingRange(
                                    new LineageId(parts[parts.length - 2]),
                                    name.first(),
                                    name.last(),
                                    List.of(reason)));
        }
    }

    public LogCatalog without(Entry entry) {
        return without(List.of(entry));
    }

    public LogCatalog without(Collection<Entry> some) {
        var gone = Set.copyOf(some);
        return withSegments(segments.stream().filter(other -> !gone.contains(other)).toList());
    }

    /// Returns the last segment of the most recently written lineage. Within a lineage, segments
    /// are compared by revision, because clocks can be wrong.
    public Optional<Entry> newest() {
        return segments.stream()
                .collect(
                        Collectors.toMap(
                                Entry::lineage,
                                entry -> entry,
                                BinaryOperator.maxBy(Comparator.comparingLong(Entry::last))))
                .values()
                .stream()
                .max(Comparator.comparing(entry -> entry.segment().notAfter()));
    }

    /// A sequence of contiguous segments linked by their chain hashes.
    public record Run(List<Entry> segments) {
        public Run {
            segments = List.copyOf(segments);
        }

        public LineageId lineage() {
            return segments.getFirst().lineage();
        }

        public long first() {
            return segments.getFirst().first();
        }

        public long last() {
            return segments.getLast().last();
        }

        /// Returns the segment that has one of the run's revisions.
        public Entry segmentOf(long revision) {
            return segments.get(
                    SortedSearch.countWhile(segments, entry -> entry.first() <= revision) - 1);
        }

        /// Returns the segments that end after one revision, and start no later than another.
        public List<Entry> between(long after, long last) {
            int from = SortedSearch.countWhile(segments, entry -> entry.last() <= after);
            int to = SortedSearch.countWhile(segments, entry -> entry.first() <= last);
            return segments.subList(from, Math.max(from, to));
        }

        /// Returns whether this run starts no later than the next revision and ends at or after the
        /// given one.
        public boolean continues(long revision) {
            return first() - 1 <= revision && revision <= last();
        }
    }

    /// A segment boundary: a revision and the chain hash at that revision.
    private record Node(LineageId lineage, long revision, ChainHash hash) {
        static Node before(Entry entry) {
            return new Node(entry.lineage(), entry.first() - 1, entry.segment().before());
        }

        static Node after(Entry entry) {
            return new Node(entry.lineage(), entry.last(), entry.segment().after());
        }
    }

    /// Returns the segments of a lineage that no other segment continues.
    public List<Entry> ends(LineageId lineage) {
        var own = segments(lineage);
        var continued = own.stream().map(Node::before).collect(Collectors.toSet());
        return own.stream().filter(entry -> !continued.contains(Node.after(entry))).toList();
    }

    /// Returns some segments and all that their chains lead through, sorted by revision.
    public List<Entry> leadingTo(Collection<Entry> ends) {
        var wanted = ends.stream().map(Node::after).collect(Collectors.toCollection(HashSet::new));
        var found = new ArrayList<Entry>();
        for (var entry : segments.reversed()) {
            if (wanted.contains(Node.after(entry))) {
                wanted.add(Node.before(entry));
                found.add(entry);
            }
        }
        return found.reversed();
    }

    /// Returns the first recorded mismatch that has any of the revisions `from` to `to`, inclusive.
    /// An unusable gap record counts as one. It has no effect if its revisions were never archived.
    public Optional<Gap> mismatch(LineageId lineage, long from, long to) {
        return Stream.concat(gaps.stream(), unusableRecords.mismatches().stream())
                .filter(gap -> gap.mismatch() && gap.overlaps(lineage, from, to))
                .findFirst();
    }

    /// Returns the catalog without the segments that a mismatch touches, unless those are allowed.
    public LogCatalog withoutMismatches() {
        return withSegments(
                segments.stream()
                        .filter(entry ->
                                mismatchAllowed
                                        || mismatch(entry.lineage(), entry.first(), entry.last())
                                                .isEmpty())
                        .toList());
    }

    /// Returns the last revision to which a run may be replayed onto a snapshot. That is the
    /// snapshot's own revision if the run does not continue it.
    public long reach(Manifest base, Run run) {
        if (!run.lineage().equals(base.lineage()) || !run.continues(base.revision())) {
            return base.revision();
        }
        var mismatch = mismatch(base.lineage(), base.revision() + 1, run.last());
        if (mismatch.isEmpty() || mismatchAllowed) {
            return run.last();
        }
        return Math.max(base.revision(), mismatch.get().first() - 1);
    }

    /// Returns the maximal runs. At a branch, the segment that leads furthest is chosen, and the
    /// longest one breaks a tie. Runs contained in another run of the same chain are omitted.
    public List<Run> runs() {
        return SortedSegments.of(segments).runs.get();
    }

    private static List<Run> findRuns(List<Entry> segments) {
        var next = new HashMap<Node, Entry>();
        var reach = new HashMap<Node, Long>();
        var lastRevision = new HashSet<Node>();
        // Iterate backward, so that the reach of each segment's successors is already known.
        for (var entry : segments.reversed()) {
            long far = reach.getOrDefault(Node.after(entry), entry.last());
            if (far > reach.getOrDefault(Node.before(entry), 0L)) {
                reach.put(Node.before(entry), far);
                next.put(Node.before(entry), entry);
            }
            lastRevision.add(Node.after(entry));
        }
        return followChains(segments, next, lastRevision);
    }

    /// Finds segments that a merged segment makes redundant, because together they form exactly its
    /// chain. Segments from which another archiver continued are still needed.
    ///
    /// @return the parts of each merged segment, last first, so that a partial deletion leaves no
    ///   disconnected segment
    public Map<Entry, List<Entry>> replaced() {
        var from = segments.stream().collect(Collectors.groupingBy(Node::before));
        var to = segments.stream().collect(Collectors.groupingBy(Node::after));
        var replaced = new LinkedHashMap<Entry, List<Entry>>();
        for (var longer : segments) {
            var parts = parts(longer, from);
            if (parts.size() > 1
                    && parts.stream()
                            .skip(1)
                            .map(Node::before)
                            .allMatch(at -> one(from, at) && one(to, at))) {
                replaced.put(longer, parts.reversed());
            }
        }
        return replaced;
    }

    private static boolean one(Map<Node, List<Entry>> segments, Node at) {
        return segments.getOrDefault(at, List.of()).size() == 1;
    }

    /// Returns the shortest segments that together span the longer one, or none if a part is
    /// missing.
    private static List<Entry> parts(Entry longer, Map<Node, List<Entry>> from) {
        var parts = new ArrayList<Entry>();
        var end = Node.after(longer);
        for (var at = Node.before(longer); !at.equals(end); at = Node.after(parts.getLast())) {
            var next =
                    from.getOrDefault(at, List.of()).stream()
                            .filter(part -> part.last() <= longer.last() && !part.equals(longer))
                            .min(Comparator.comparingLong(Entry::last));
            if (next.isEmpty()) {
                return List.of();
            }
            parts.add(next.get());
        }
        return parts;
    }

    /// Returns whether other segments cover the revisions of a deleted segment, or retention
    /// removed them.
    public boolean accountsFor(Entry gone) {
        return runs().stream()
                        .anyMatch(run ->
                                run.lineage().equals(gone.lineage())
                                        && run.first() <= gone.first()
                                        && run.last() >= gone.last())
                || removed(gone.lineage(), gone.first(), gone.last());
    }

    /// Returns whether these revisions were removed intentionally.
    public boolean removed(LineageId lineage, long first, long last) {
        return gaps.stream()
                .anyMatch(gap ->
                        gap.intended()
                                && gap.lineage().equals(lineage)
                                && gap.first() <= first
                                && gap.last() >= last);
    }

    /// Returns whether recorded gaps cover these revisions.
    public boolean explains(MissingRange range) {
        long next = range.first();
        for (Gap gap : gaps) {
            if (gap.overlaps(range.lineage(), next, next)) {
                next = gap.last() + 1;
            }
        }
        return next > range.last();
    }

    /// Returns the unintended gaps that retention has not yet passed.
    public List<Gap> unintendedGaps() {
        return gaps.stream()
                .filter(gap -> !gap.intended())
                .filter(gap -> !removed(gap.lineage(), gap.first(), gap.last()))
                .toList();
    }

    /// Returns the unintended gaps that no operator has accepted, and retention has not yet passed.
    public List<Gap> openGaps() {
        return unintendedGaps().stream().filter(gap -> !gap.accepted()).toList();
    }

    /// Returns the unusable objects, except corrupt segments whose revisions retention has since
    /// removed. Planted or tampered objects are always included.
    public List<Unusable> problems() {
        return unusable.stream()
                .filter(object ->
                        !object.corrupt()
                                || object.revisions()
                                        .filter(of -> removed(of.lineage(), of.first(), of.last()))
                                        .isEmpty())
                .toList();
    }

    /// Returns the highest archived revision of a lineage, including revisions that retention
    /// removed. For an idle cluster, retention may have removed every segment.
    public long lastRevision(LineageId lineage) {
        var there = segments(lineage).stream().mapToLong(Entry::last);
        var removed =
                gaps.stream()
                        .filter(gap -> gap.intended() && gap.lineage().equals(lineage))
                        .mapToLong(Gap::last);
        return LongStream.concat(there, removed).max().orElse(0);
    }

    /// Returns the runs whose preceding segments are missing without a recorded gap.
    ///
    /// @param keys the chain key of each lineage, or [ChainKey#NONE]
    public List<Run> runsMissingStart(Function<LineageId, ChainKey> keys) {
        return runs().stream()
                .filter(run ->
                        !run.segments()
                                .getFirst()
                                .segment()
                                .startsChain(keys.apply(run.lineage()))
                                .orElse(true))
                .filter(run -> gaps.stream().noneMatch(gap -> endsAt(run, gap)))
                .toList();
    }

    /// Returns whether the revisions before a run were archived to another store.
    public boolean continuesAnotherStore(Run run) {
        return gaps.stream()
                .anyMatch(gap -> endsAt(run, gap) && gap.kind() == Gap.Kind.PREVIOUS_STORE);
    }

    private static boolean endsAt(Run run, Gap gap) {
        return gap.lineage().equals(run.lineage())
                && gap.first() <= run.first() - 1
                && gap.last() >= run.first() - 1;
    }

    private static List<Run> followChains(
            List<Entry> segments, Map<Node, Entry> next, Set<Node> lastRevision) {
        // Keyed by end point: of two runs with the same end, the earlier one contains the later
        // one.
        var runs = new LinkedHashMap<Node, Run>();
        for (var entry : segments) {
            var start = Node.before(entry);
            if (!lastRevision.contains(start) && entry.equals(next.get(start))) {
                var run = new ArrayList<Entry>();
                for (var at = entry; at != null; at = next.get(Node.after(at))) {
                    run.add(at);
                }
                runs.putIfAbsent(Node.after(run.getLast()), new Run(run));
            }
        }
        return List.copyOf(runs.values());
    }
}
