package dev.quorate.restore.revert;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.inspect.TimeBounds;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.restore.plan.NearestPoint;
import dev.quorate.restore.plan.RestorePointResolver.RevisionsAt;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The revisions in the backups that lead to the running cluster, across restores. It places a
/// window among them.
///
/// @param parts one for each lineage, oldest first. The last one ends where the backups end.
public record RunningHistory(List<RevisionRange> parts) {
    /// The revision of the first change in a new cluster.
    private static final long FIRST_CHANGE = 2;

    public RunningHistory {
        parts = List.copyOf(parts);
    }

    /// @param current the lineage of the running cluster
    public static RunningHistory of(StoredHistory branch, Timeline timeline, LineageId current) {
        var parts = new ArrayList<RevisionRange>();
        LineageId lineage = current;
        long last =
                branch.states(current).stream().mapToLong(RecordedState::revision).max().orElse(1);
        Set<LineageId> seen = new HashSet<>();
        while (seen.add(lineage)) {
            Optional<LineageManifest> manifest = branch.lineages().manifest(lineage);
            if (manifest.flatMap(LineageManifest::origin).isEmpty()) {
                parts.addFirst(new RevisionRange(lineage, FIRST_CHANGE, last));
                break;
            }
            long firstKnown =
                    timeline.history(lineage)
                            .map(known -> known.ranges().getFirst().first())
                            .orElse(last + 1);
            Optional<LineageOrigin> origin = manifest.flatMap(LineageManifest::continued);
            if (origin.isEmpty()) {
                // After a rollback, any change of the parent may be one that the cluster has lost.
                parts.addFirst(new RevisionRange(lineage, firstKnown, last));
                break;
            }
            // A restore skips revisions, and the parent's changes with those numbers are discarded.
            parts.addFirst(
                    new RevisionRange(
                            lineage, Math.max(firstKnown, origin.get().revision() + 1), last));
            if (!origin.get().cluster().equals(branch.backups().cluster())) {
                break;
            }
            lineage = origin.get().lineage();
            last = origin.get().revision();
        }
        return new RunningHistory(parts);
    }

    /// Returns the part of the running cluster's own lineage.
    public RevisionRange current() {
        return parts.getLast();
    }

    /// Returns whether some revisions of a lineage lead to the running cluster.
    public boolean includes(LineageId lineage) {
        return parts.stream().anyMatch(part -> part.lineage().equals(lineage));
    }

    /// Returns the revisions in the backups that follow one.
    public List<RevisionRange> after(long revision) {
        var later = new ArrayList<RevisionRange>();
        for (RevisionRange part : parts) {
            long first = Math.max(part.first(), revision + 1);
            if (first <= part.last()) {
                later.add(new RevisionRange(part.lineage(), first, part.last()));
            }
        }
        return later;
    }

    /// Returns the parts that overlap a range of revisions, each reduced to the overlap.
    ///
    /// @param live the revision of the running cluster
    public List<RevisionRange> within(long first, long last, long live) {
        var overlaps = new ArrayList<RevisionRange>();
        for (RevisionRange part : parts) {
            var overlap =
                    new RevisionRange(
                            part.lineage(),
                            Math.max(first, part.first()),
                            Math.min(last, part.equals(current()) ? live : part.last()));
            if (overlap.count() > 0) {
                overlaps.add(overlap);
            }
        }
        return overlaps;
    }

    /// Places revisions. Returns empty unless all of them are in one part.
    public Optional<WindowBounds> place(RevertWindow.Revisions named, long live) {
        // Revision 1 is the empty cluster.
        long first = Math.max(named.first(), FIRST_CHANGE);
        for (RevisionRange part : parts) {
            var range = new RevisionRange(part.lineage(), first, named.last());
            if (named.lineage().map(part.lineage()::equals).orElse(true)
                    && holds(part, range, live)) {
                return Optional.of(WindowBounds.of(range));
            }
        }
        return Optional.empty();
    }

    /// Places two times. Returns empty unless all that they may mean is in one part.
    ///
    /// @param now the running cluster's revision, which was read after the window's end
    public Optional<WindowBounds> place(RevisionsAt start, RevisionsAt end, NearestPoint now) {
        NearestPoint empty =
                new NearestPoint(parts.getFirst().lineage(), FIRST_CHANGE - 1, Optional.empty());
        NearestPoint startLow = atMost(start.lowest().orElse(empty), now);
        NearestPoint startHigh = atMost(start.highest().orElse(now), now);
        NearestPoint endLow = atMost(end.lowest().orElse(empty), now);
        NearestPoint endHigh = atMost(end.highest().orElse(now), now);

        // Changes that only a snapshot has are inside, if their times are close enough to the end.
        if (isExact(startLow, startHigh)) {
            startHigh = startLow;
        }
        if (isExact(endLow, endHigh)) {
            endLow = endHigh;
        }

        LineageId lineage = endHigh.lineage();
        if (!Stream.of(startLow, startHigh, endLow)
                .allMatch(point -> point.lineage().equals(lineage))) {
            return Optional.empty();
        }
        var certain = new RevisionRange(lineage, startHigh.revision() + 1, endLow.revision());
        var possible = new RevisionRange(lineage, startLow.revision() + 1, endHigh.revision());
        for (RevisionRange part : parts) {
            if (part.lineage().equals(lineage) && holds(part, possible, now.revision())) {
                return Optional.of(new WindowBounds(certain, possible, _ -> true));
            }
        }
        return Optional.empty();
    }

    private static NearestPoint atMost(NearestPoint point, NearestPoint now) {
        return point.lineage().equals(now.lineage()) && point.revision() > now.revision()
                ? now
                : point;
    }

    /// Returns whether the changes between two points can be placed.
    private static boolean isExact(NearestPoint low, NearestPoint high) {
        return low.at().isPresent()
                && high.at().isPresent()
                && new TimeBounds(low.at().get(), high.at().get()).isExact();
    }

    private boolean holds(RevisionRange part, RevisionRange range, long live) {
        return part.first() <= range.first()
                && range.last() <= (part.equals(current()) ? live : part.last());
    }
}
