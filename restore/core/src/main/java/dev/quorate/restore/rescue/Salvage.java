package dev.quorate.restore.rescue;

import static dev.quorate.backup.snapshot.bolt.BucketName.ALARM;
import static dev.quorate.backup.snapshot.bolt.BucketName.AUTH;
import static dev.quorate.backup.snapshot.bolt.BucketName.AUTH_ROLES;
import static dev.quorate.backup.snapshot.bolt.BucketName.AUTH_USERS;
import static dev.quorate.backup.snapshot.bolt.BucketName.LEASE;
import static dev.quorate.backup.snapshot.bolt.BucketName.META;
import static dev.quorate.restore.rescue.read.KeyRecord.REVISION_MAX;

import dev.quorate.backup.snapshot.bolt.PageScanner;
import dev.quorate.backup.snapshot.bolt.PageScanner.Holes;
import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.RescueResult.Range;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.LongList;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.RaftRequest;
import dev.quorate.restore.rescue.read.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Builds the base of a replay if no tree is whole.
///
/// The base has the records below an anchor: those of the newest tree, with its holes filled from
/// other trees and then from [LoosePages]. The replay writes everything from the anchor on again.
/// At or below the compact revision, each key has one record, so a hole there only makes keys go
/// missing. Above it, an open hole also leaves stale and deleted keys.
final class Salvage {

    private final RaftLog log;
    private final Anchors anchors;
    private final List<Anchor> treeAnchors = new ArrayList<>();
    private final Map<String, Tree> sources = new HashMap<>();
    private final LoosePages loose;
    private List<Tree> trees;
    private long compacted;

    /// The first and last revision of each range that no tree covers.
    private final LongList holeStarts;

    private final LongList holeEnds;

    /// A base, and what it lacks. The results are complete once `contents` has been written.
    ///
    /// @param revision the store's revision
    /// @param doubtful the positions of the doubtful records, from 1
    /// @param guessed the hashes of the keys whose last write may have failed
    record Base(Contents contents, long revision, BitSet doubtful, Set<Long> guessed) {}

    /// @param plausible the trees that the log does not contradict
    /// @param reusing the trees whose `key` bucket is false; their other buckets are used
    Salvage(List<Tree> plausible, List<Tree> reusing, Rescue rescue) throws IOException {
        this.log = rescue.log;
        this.anchors = rescue.anchors();
        this.holeStarts = new LongList(rescue.arena);
        this.holeEnds = new LongList(rescue.arena);
        var all = Stream.concat(reusing.stream(), plausible.stream());
        for (var tree : all.sorted(Comparator.comparingLong(Tree::index)).toList()) {
            sources.put(META, tree);
            for (var group :
                    List.of(
                            List.of(LEASE),
                            List.of(ALARM),
                            List.of(AUTH, AUTH_USERS, AUTH_ROLES))) {
                if (tree.readable(group)) {
                    group.forEach(name -> sources.put(name, tree));
                }
            }
            if (!tree.keys().endsInHole() && plausible.contains(tree)) {
                treeAnchors.add(new Anchor(tree.index() + 1, tree.keys().revision() + 1));
            }
        }
        // A tree from before the last compaction has records whose tombstones the others lack.
        compacted = plausible.stream().mapToLong(Tree::compacted).max().orElse(0);
        trees =
                plausible.stream()
                        .filter(tree -> tree.compacted() == compacted)
                        .sorted(
                                Comparator.comparingLong(Tree::finished)
                                        .thenComparingLong(Tree::index)
                                        .reversed())
                        .toList();
        findHoles();
        if (late().isEmpty() && trees.stream().noneMatch(Tree::referenced)) {
            // These roots are too old to tell which records are still current.
            trees = List.of();
            compacted = REVISION_MAX - 1;
            findHoles();
        }
        loose = new LoosePages(rescue.databases, this::overlapsHole);
    }

    private void findHoles() throws IOException {
        holeStarts.truncate(0);
        holeEnds.truncate(0);
        fill(
                0,
                PageScanner.LOWEST,
                PageScanner.HIGHEST,
                (_, _) -> {},
                (from, below) -> {
                    long end = KeyRecord.main(below);
                    holeStarts.add(KeyRecord.main(from));
                    holeEnds.add(Arrays.equals(below, KeyRecord.name(end, 0)) ? end - 1 : end);
                });
    }

    private boolean overlapsHole(long first, long last) {
        return holeEnds.countUpTo(first - 1) < holeStarts.countUpTo(last);
    }

    /// Returns the start of the first hole that reaches a revision. The last hole never ends.
    private long holeFrom(long revision) {
        int at = holeEnds.countUpTo(revision - 1);
        return at < holeStarts.size() ? holeStarts.get(at) : REVISION_MAX;
    }

    /// Returns the last anchor that leaves no hole above the compact revision open.
    Optional<Anchor> late() {
        long revision = Math.max(holeFrom(compacted + 1), compacted + 1);
        return Stream.concat(anchors.lastUpTo(revision).stream(), treeAnchors.stream())
                .filter(anchor -> anchor.revision() <= revision && !trees.isEmpty())
                .max(Comparator.comparingLong(Anchor::revision).thenComparingLong(Anchor::index));
    }

    /// Returns the anchor from which the replay refills most holes, and still reaches [#late].
    Optional<Anchor> early() {
        var target =
                late().or(() -> anchors.lastUpTo(REVISION_MAX))
                        .or(() -> treeAnchors.reversed().stream().findFirst());
        long start = log.runStart(target.map(Anchor::index).orElse(0L));
        var first =
                anchors.firstAfter(start - 1)
                        .filter(anchor -> target.isPresent() && before(anchor, target.get()));
        return first.flatMap(anchor ->
                        anchors.lastUpTo(Math.max(anchor.revision(), holeFrom(anchor.revision()))))
                .filter(anchor -> target.isPresent() && before(anchor, target.get()))
                .or(() -> target);
    }

    /// Returns the next anchor to try after a replay went wrong at a revision. Requests from before
    /// a change of users or roles fail, because the base has the later state.
    Optional<Anchor> after(Anchor failed, long revision) {
        long change = lastEntry(RaftRequest.Kind.AUTH_CHANGE, authIndex());
        return (change >= failed.index()
                        ? anchors.firstAfter(change)
                        : anchors.firstAbove(revision))
                .filter(anchor -> late().isEmpty() || before(anchor, late().get()));
    }

    private static boolean before(Anchor anchor, Anchor other) {
        return anchor.index() < other.index();
    }

    private long lastEntry(RaftRequest.Kind kind, long upTo) {
        return log.entries(0, upTo)
                .filter(entry -> entry.request().kind() == kind)
                .mapToLong(RaftLog.Entry::index)
                .max()
                .orElse(0);
    }

    /// Returns the last log entry that the users and roles include, or 0 if they are lost.
    long authIndex() {
        return sources.containsKey(AUTH) ? sources.get(AUTH).index() : 0;
    }

    /// Returns the records below an anchor, and placeholders.
    Base base(Anchor anchor) throws IOException {
        long revision = anchor.revision() - 1;
        var end = KeyRecord.name(anchor.revision(), 0);
        var placeholders = new Placeholders(log, anchor);
        try (placeholders) {
            records(end, placeholders::found);
            placeholders.choose(
                    anchors,
                    expected -> revision < compacted || overlapsHole(expected, expected),
                    !sources.containsKey(LEASE));
        }
        var buckets = new HashMap<>(sources);
        if (buckets.containsKey(ALARM)
                && lastEntry(RaftRequest.Kind.ALARM, buckets.get(ALARM).index())
                        >= anchor.index()) {
            buckets.remove(ALARM);
        }
        var doubtful = new BitSet();
        return new Base(
                new Contents(
                        anchor.index() - 1,
                        Math.max(1, revision),
                        out -> write(end, placeholders, doubtful, out),
                        buckets,
                        placeholders.leases()),
                revision,
                doubtful,
                placeholders.doubtful());
    }

    private void write(byte[] end, Placeholders placeholders, BitSet doubtful, TreeWriter out)
            throws IOException {
        var writer =
                new Sink() {
                    @Nullable KeyRecord last;
                    int position;

                    @Override
                    public void accept(KeyRecord record, boolean certain) throws IOException {
                        // Pages from before a restore can have a put and a delete at one revision.
                        if (last == null
                                || last.main() != record.main()
                                || last.sub() != record.sub()) {
                            position += placeholders.writeBelow(record.main(), out) + 1;
                            doubtful.set(position, !certain);
                            record.writeTo(out);
                        }
                        last = record;
                    }
                };
        records(end, writer);
        placeholders.writeBelow(REVISION_MAX, out);
    }

    private interface Sink {
        void accept(KeyRecord record, boolean certain) throws IOException;
    }

    private void records(byte[] end, Sink sink) throws IOException {
        loose.rewind();
        KeyRecord.Sink found = record -> sink.accept(record, record.main() > compacted);
        fill(0, PageScanner.LOWEST, end, sink, (from, below) -> loose.fill(from, below, found));
    }

    /// Passes on the records of a range from one tree, and leaves its holes to the next.
    private void fill(int number, byte[] from, byte[] below, Sink sink, Holes open)
            throws IOException {
        if (Arrays.compareUnsigned(from, below) >= 0) {
            return;
        }
        if (number == trees.size()) {
            open.accept(from, below);
            return;
        }
        var tree = trees.get(number);
        // An unfinished compaction has left records whose tombstones may have been in a hole.
        long doubtfulUpTo =
                tree.finished() < compacted && trees.getFirst().keys().holes() > 0 ? compacted : 0;
        var start = Bytes.of(from);
        var end = Bytes.of(below);
        KeyRecord.Sink records =
                record -> {
                    if (record.name().compareTo(start) >= 0 && record.name().compareTo(end) < 0) {
                        sink.accept(record, record.main() > doubtfulUpTo);
                    }
                };
        Holes holes =
                (first, next) ->
                        fill(
                                number + 1,
                                Arrays.compareUnsigned(first, from) > 0 ? first : from,
                                Arrays.compareUnsigned(next, below) < 0 ? next : below,
                                sink,
                                open);
        tree.walk(from, below, records, holes);
        if (!tree.keys().endsInHole()) {
            holes.accept(KeyRecord.name(tree.keys().revision() + 1, 0), PageScanner.HIGHEST);
        }
    }

    /// Returns the revisions that the last base lacks.
    List<Range> lost() {
        return loose.lost();
    }

    /// Returns whether the last base lacks changes that were not compacted.
    boolean lacksChanges() {
        return lost().stream().anyMatch(range -> range.to() > compacted);
    }
}
