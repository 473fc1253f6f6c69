package dev.quorate.backup.inspect;

import dev.quorate.backup.format.RevisionRange;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Passes the changes of a query on to a listing, and notes those that may be outside its times.
public final class DoubtfulChanges implements HistoryVisitor {
    private final HistoryQuery query;
    private final HistoryVisitor listing;
    private final List<RevisionRange> doubtful = new ArrayList<>();
    private boolean lastWasDoubtful;

    public DoubtfulChanges(HistoryQuery query, HistoryVisitor listing) {
        this.query = query;
        this.listing = listing;
    }

    @Override
    public void start(Timeline timeline) {
        listing.start(timeline);
    }

    @Override
    public void startLineage(Timeline.LineageHistory lineage) throws IOException {
        lastWasDoubtful = false;
        listing.startLineage(lineage);
    }

    @Override
    public void change(KeyEvent change) throws IOException {
        boolean inDoubt = query.mayExclude(change);
        if (inDoubt) {
            long first = lastWasDoubtful ? doubtful.removeLast().first() : change.revision();
            doubtful.add(new RevisionRange(change.lineage(), first, change.revision()));
        }
        lastWasDoubtful = inDoubt;
        listing.change(change);
    }

    @Override
    public void missing(TimelinePart.Missing gap) throws IOException {
        listing.missing(gap);
    }

    /// Returns the line that a listing adds, if a change was in doubt.
    public Optional<String> note() {
        return doubtful.isEmpty() ? Optional.empty() : Optional.of(note(doubtful));
    }

    /// Returns the line that says that a listing includes these revisions.
    public static String note(List<RevisionRange> revisions) {
        return "Including changes that have no exact time, and may be outside the window: %s."
                .formatted(
                        revisions.stream()
                                .map(RevisionRange::text)
                                .collect(Collectors.joining(", ")));
    }
}
