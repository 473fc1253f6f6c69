package dev.quorate.backup.log;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow.Hole;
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
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// The log of a cluster, made from the store alone: read it again and it is the same.
///
/// @param segments those that may be used, by lineage and revision
/// @param gaps that were recorded
/// @param unusable objects that are damaged, planted or swapped, with the reason
public record LogCatalog(
        String cluster, List<Entry> segments, List<Gap> gaps, List<Unusable> unusable) {
    private static final Comparator<Entry> ORDER =
            Comparator.comparing(Entry::lineage)
                    .thenComparingLong(Entry::first)
                    .thenComparingLong(Entry::last)
                    .thenComparing(Entry::key);

    public LogCatalog {
        segments = segments.stream().sorted(ORDER).toList();
        gaps =
                gaps.stream()
                        .sorted(Comparator.comparing(Gap::lineage).thenComparingLong(Gap::first))
                        .toList();
        unusable = List.copyOf(unusable);
    }

    /// A segment in the store, as far as its footer tells.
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

    /// @param reason as it continues a sentence that begins with the object
    /// @param damaged whether it is a segment to which that can happen by itself
    public record Unusable(ObjectKey key, String reason, boolean damaged) {
        /// What is no segment, or is there no more.
        Unusable(ObjectKey key, String reason) {
            this(key, reason, false);
        }

        Unusable(ObjectKey segment, SegmentException problem) {
            this(segment, String.valueOf(problem.getMessage()), problem.kind().damage());
        }

        /// The revisions that its name promises; empty when it is no segment's.
        public Optional<Hole> revisions() {
            var parts = key.text().split("/", -1);
            if (parts.length < 2 || !LineageId.valid(parts[parts.length - 2])) {
                return Optional.empty();
            }
            return SegmentName.parse(parts[parts.length - 1])
                    .map(name ->
                            new Hole(
                                    new LineageId(parts[parts.length - 2]),
                                    name.first(),
                                    name.last(),
                                    List.of(reason)));
        }
    }

    /// What it would be without one of them.
    public LogCatalog without(Entry entry) {
        return without(List.of(entry));
    }

    /// What it would be without some of them.
    public LogCatalog without(Collection<Entry> some) {
        var gone = Set.copyOf(some);
        return new LogCatalog(
                cluster,
                segments.stream().filter(other -> !gone.contains(other)).toList(),
                gaps,
                unusable);
    }

    /// The last segment of the lineage that was written last. Within a lineage revisions tell, and
    /// times may be of a wrong clock.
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

    /// Segments that follow each other without a hole, each tied to the one before.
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

        /// Whether all changes after a revision, if there are any, are in it.
        public boolean continues(long revision) {
            return first() - 1 <= revision && revision <= last();
        }
    }

    /// The revision that a segment leads from or to, and what the chain is there.
    private record Node(LineageId lineage, long revision, ChainHash hash) {
        static Node before(Entry entry) {
            return new Node(entry.lineage(), entry.first() - 1, entry.segment().before());
        }

        static Node after(Entry entry) {
            return new Node(entry.lineage(), entry.last(), entry.segment().after());
        }
    }

    /// The longest runs. Where several segments go on from one place, that which leads farthest is
    /// taken, and of those the longest; what lies wholly within another run of the same chain is
    /// left out.
    public List<Run> runs() {
        var next = new HashMap<Node, Entry>();
        var reach = new HashMap<Node, Long>();
        var reached = new HashSet<Node>();
        // Later ones first: where a segment leads to is known before the segment is looked at.
        for (var entry : segments.reversed()) {
            long far = reach.getOrDefault(Node.after(entry), entry.last());
            if (far > reach.getOrDefault(Node.before(entry), 0L)) {
                reach.put(Node.before(entry), far);
                next.put(Node.before(entry), entry);
            }
            reached.add(Node.after(entry));
        }
        return runs(next, reached);
    }

    /// Segments whose changes a longer one holds, too: they lead from where that one begins to
    /// where it ends, each tied to the one before. Those within which another archiver went on are
    /// needed.
    ///
    /// @return by the longer one; the last ones first: what is left when only some are deleted
    ///   follows what was before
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

    /// The shortest segments that lead from where one begins to where it ends; none when there is a
    /// hole between.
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

    /// Whether the revisions of a segment that is gone are in others, or were removed by the rules
    /// of retention.
    public boolean accountsFor(Entry gone) {
        return runs().stream()
                        .anyMatch(run ->
                                run.lineage().equals(gone.lineage())
                                        && run.first() <= gone.first()
                                        && run.last() >= gone.last())
                || removed(gone.lineage(), gone.first(), gone.last());
    }

    /// Whether the rules of retention have come past these revisions.
    public boolean removed(LineageId lineage, long first, long last) {
        return gaps.stream()
                .anyMatch(gap ->
                        gap.intended()
                                && gap.lineage().equals(lineage)
                                && gap.first() <= first
                                && gap.last() >= last);
    }

    /// Whether somebody has recorded why these revisions cannot be brought back.
    public boolean explains(Hole hole) {
        return gaps.stream()
                .anyMatch(gap ->
                        gap.lineage().equals(hole.lineage())
                                && gap.first() <= hole.first()
                                && gap.last() >= hole.last());
    }

    /// Gaps of revisions that somebody may need: the rules of retention have not come to them yet.
    public List<Gap> missed() {
        return gaps.stream()
                .filter(gap -> !gap.intended())
                .filter(gap -> !removed(gap.lineage(), gap.first(), gap.last()))
                .toList();
    }

    /// Unusable objects, apart from damaged segments of revisions that the rules of retention have
    /// removed since. What somebody put there or changed is among them always.
    public List<Unusable> alarming() {
        return unusable.stream()
                .filter(object ->
                        !object.damaged()
                                || object.revisions()
                                        .filter(of -> removed(of.lineage(), of.first(), of.last()))
                                        .isEmpty())
                .toList();
    }

    /// How far the log of a lineage had come: by what is there, and by what retention has removed
    /// since. Where nobody writes, that may be all of it.
    public long reached(LineageId lineage) {
        var there =
                segments.stream()
                        .filter(entry -> entry.lineage().equals(lineage))
                        .mapToLong(Entry::last);
        var removed =
                gaps.stream()
                        .filter(gap -> gap.intended() && gap.lineage().equals(lineage))
                        .mapToLong(Gap::last);
        return LongStream.concat(there, removed).max().orElse(0);
    }

    /// Runs that something came before, of which nobody recorded why it is not there.
    ///
    /// @param keys that with which encrypted segments of a lineage are written, or [ChainKey#NONE]
    public List<Run> cutOff(Function<LineageId, ChainKey> keys) {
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

    /// Whether what comes before a run is in another store.
    public boolean continuesAnotherStore(Run run) {
        return gaps.stream()
                .anyMatch(gap -> endsAt(run, gap) && gap.reason().equals(Gap.ELSEWHERE));
    }

    private static boolean endsAt(Run run, Gap gap) {
        return gap.lineage().equals(run.lineage())
                && gap.first() <= run.first() - 1
                && gap.last() >= run.first() - 1;
    }

    private List<Run> runs(Map<Node, Entry> next, Set<Node> reached) {
        // By where they end: earlier ones come first, and hold all of a later one.
        var runs = new LinkedHashMap<Node, Run>();
        for (var entry : segments) {
            var start = Node.before(entry);
            if (!reached.contains(start) && entry.equals(next.get(start))) {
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
