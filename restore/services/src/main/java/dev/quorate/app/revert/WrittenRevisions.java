package dev.quorate.app.revert;

import dev.quorate.app.ProgressListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.restore.revert.RevertWindow;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.LongStream;

/// The revisions that a revert has written, according to the cluster's history. They include those
/// of the interrupted runs that it has continued.
record WrittenRevisions(LineageId lineage, NavigableSet<Long> revisions) {
    static final String KIND = "revert";

    private static final String LINEAGE = "lineage";
    private static final String REVISIONS = "revisions";

    /// Returns the facts for a journal entry.
    static Map<String, String> facts(LineageId lineage, SortedSet<Long> revisions) {
        return Map.of(LINEAGE, lineage.toString(), REVISIONS, text(revisions));
    }

    /// Returns `7-9,12`.
    static String text(SortedSet<Long> revisions) {
        var ranges = new StringJoiner(",");
        long first = 0;
        for (long revision : revisions) {
            if (!revisions.contains(revision - 1)) {
                first = revision;
            }
            if (!revisions.contains(revision + 1)) {
                ranges.add(first == revision ? Long.toString(first) : first + "-" + revision);
            }
        }
        return ranges.toString();
    }

    /// Returns empty if the operation is no revert, or has recorded no write.
    static Optional<WrittenRevisions> of(List<Journal.Operation> all, String id) {
        var revisions = new TreeSet<Long>();

        LineageId lineage = null;
        for (Journal.Operation run : runs(all, id)) {
            for (JournalEntry entry : run.entries()) {
                String recorded = entry.evidence().get(REVISIONS);
                if (recorded != null) {
                    lineage = new LineageId(Objects.requireNonNull(entry.evidence().get(LINEAGE)));
                    addAll(recorded, revisions);
                }
            }
        }
        return lineage == null
                ? Optional.empty()
                : Optional.of(new WrittenRevisions(lineage, revisions));
    }

    /// Returns the run with an ID, and the unfinished runs of the same revert just before it.
    private static List<Journal.Operation> runs(List<Journal.Operation> all, String id) {
        var runs = new ArrayList<Journal.Operation>();
        for (Journal.Operation run : all.reversed()) {
            if (runs.isEmpty()) {
                if (run.id().equals(id) && run.kind().equals(KIND)) {
                    runs.add(run);
                }
            } else if (run.target().equals(runs.getFirst().target())) {
                if (hasEnded(run, JournalEntry.Outcome.DONE)) {
                    break;
                }
                runs.add(run);
            }
        }
        return runs;
    }

    static boolean hasEnded(Journal.Operation run, JournalEntry.Outcome outcome) {
        return run.outcome().equals(Optional.of(outcome));
    }

    private static void addAll(String text, Set<Long> revisions) {
        for (String range : text.split(",")) {
            String[] ends = range.split("-");
            LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]))
                    .forEach(revisions::add);
        }
    }

    /// Warns of each run of a revert that may have written more than it has recorded.
    static void warnOfUnrecorded(
            List<Journal.Operation> all, String id, ProgressListener progress) {
        for (Journal.Operation run : runs(all, id)) {
            if (!hasEnded(run, JournalEntry.Outcome.DONE)
                    && !hasEnded(run, JournalEntry.Outcome.INTERRUPTED)) {
                progress.warning(
                        "the run %s was killed or failed, so its last second of writes may not be recorded; --operation takes back only recorded writes"
                                .formatted(run.id()));
            }
        }
    }

    RevertWindow.Revisions extent() {
        return new RevertWindow.Revisions(
                Optional.of(lineage), revisions.first(), revisions.last());
    }
}
