package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.DoubtfulChanges;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.MassDeletion;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Searches the archive and the snapshots for changes to keys.
public final class KeyHistoryService {
    private final TrustedHistory history;

    public KeyHistoryService(TrustedHistory history) {
        this.history = history;
    }

    /// The bursts of deletions that a search found.
    ///
    /// @param omitted the number of smaller bursts beyond the limit
    /// @param newest the newest part of the history; later changes were not searched
    /// @param severalLineages whether a revision alone may be ambiguous
    public record Deletions(
            List<DeletionBurst> items,
            long omitted,
            List<HistoryEntry.UnknownChanges> gaps,
            @JsonIgnore Optional<TimelinePart> newest,
            @JsonIgnore boolean severalLineages,
            @JsonIgnore Optional<Series> series) {}

    /// The bursts in quick succession that have the most deletions, as one.
    public record Series(DeletionBurst all, long bursts) {}

    /// Streams the matching changes to a visitor, and returns the newest part of the history.
    public Optional<TimelinePart> read(
            HistoryQuery query, HistoryVisitor visitor, ProgressListener progress)
            throws IOException, InterruptedException {
        return search(query, visitor, progress).newest();
    }

    /// Returns the last revision of each lineage that the running cluster has in its history; empty
    /// if no such cluster is registered.
    public Map<LineageId, Long> liveHistory(ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            return history.cluster()
                    .liveHistory(history.keys(transfer).timeline(), history.all().lineages());
        }
    }

    /// Finds bursts of deletions.
    ///
    /// @param options appended to the suggested restore commands
    public Deletions findDeletions(
            HistoryQuery query,
            MassDeletionDetector detector,
            List<String> options,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var timeline = search(query, detector, progress);
        var clusterExists = history.cluster().exists();
        Map<LineageId, Long> live =
                history.cluster().liveHistory(timeline, history.all().lineages());
        var onServers = history.cluster().spec().filter(ClusterSpec::onServers).isPresent();
        var severalLineages = history.all().backups().hasSeveralLineages();
        Function<MassDeletion, DeletionBurst> describe =
                burst ->
                        DeletionBurst.of(
                                burst,
                                history.name(),
                                clusterExists,
                                burst.lastRevision() <= live.getOrDefault(burst.lineage(), 0L),
                                onServers,
                                severalLineages,
                                options);
        return new Deletions(
                detector.found().stream().map(describe).toList(),
                detector.omitted(),
                detector.missing().stream().map(HistoryEntry::of).toList(),
                timeline.newest(),
                severalLineages,
                detector.largestSeries()
                        .map(series -> new Series(describe.apply(series.all()), series.bursts())));
    }

    /// Says where the searched history ends, and warns if the query asks for later changes that the
    /// cluster has or may have.
    ///
    /// @param newest the newest part of the history; empty if the backups have no change
    public void reportEnd(
            HistoryQuery query, Optional<TimelinePart> newest, ProgressListener progress)
            throws IOException, InterruptedException {
        long last = newest.map(TimelinePart::last).orElse(1L);
        String end =
                newest.map(part ->
                                "History ends at revision %d (%s)"
                                        .formatted(last, Text.time(part.notAfter())))
                        .orElse("The backups contain no changes");
        if (newest.filter(query::endsWithin).isPresent()) {
            progress.note(end);
            return;
        }
        Optional<ClusterView> view = history.cluster().observe();
        long running = view.map(ClusterView::revision).orElse(0L);
        // A member without quorum may lag behind the others.
        if (running <= last && view.filter(seen -> seen.quorum().held()).isEmpty()) {
            progress.note(end + "; it is unknown whether the cluster has changed since");
            return;
        }
        progress.note(end);
        if (running == last) {
            return;
        }
        if (running > last) {
            progress.warning(
                    "the running cluster is ahead of the backups: %s not searched"
                            .formatted(
                                    RevisionRange.text(last + 1, running)
                                            + (running == last + 1 ? " was" : " were")));
        } else {
            progress.warning(
                    "the running cluster is at revision %d, so it was rolled back or re-created; its changes since then were not searched"
                            .formatted(running));
        }
        if (history.cluster().backsUpHere()) {
            progress.next(Subcommand.BACKUP_NOW.on(history.name()).comment("then search again"));
        }
    }

    private Timeline search(HistoryQuery query, HistoryVisitor visitor, ProgressListener progress)
            throws IOException, InterruptedException {
        var doubtful = new DoubtfulChanges(query, visitor);
        Timeline timeline;
        try (var transfer = progress.transfer()) {
            var keys = history.keys(transfer);
            keys.read(query, doubtful);
            timeline = keys.timeline();
        }
        doubtful.note().ifPresent(progress::note);
        return timeline;
    }
}
