package dev.quorate.restore.kubernetes;

import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.UnreadableValueException;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Searches the key history for the deletion of a Kubernetes object.
///
/// A deletion begins when `deletionTimestamp` first appears. The key is removed later: for a
/// namespace, after everything in it is gone.
public record ObjectDeletionSearch(KeyHistory history, ObjectDecoder decoder) {
    /// Allows for a difference between the clocks of the API server and the archiver.
    private static final Duration CLOCK_SKEW_MAX = Duration.ofMinutes(15);

    /// How many revisions to search for an object's last change. The limit keeps an object that
    /// never changed from costing a scan of the whole archive.
    private static final List<Long> LOOKBACKS = List.of(10_000L, 100_000L, 1_000_000L);

    /// @param revision the last revision before the deletion began
    /// @param explanation sentences for the user
    public record Start(long revision, List<String> explanation) {}

    /// Returns the etcd key of the last deleted object that a selection names.
    public Optional<byte[]> deletedKey(ObjectSelection selection, Instant now)
            throws IOException, InterruptedException {
        for (var since :
                List.of(
                        now.minus(Duration.ofHours(1)),
                        now.minus(Duration.ofDays(1)),
                        Instant.MIN)) {
            var keys = new ArrayList<byte[]>();
            read(
                    HistoryQuery.of(KeyScope.all()).deletions().times(since, Instant.MAX),
                    change ->
                            decoder.key(change.key())
                                    .filter(selection::names)
                                    .ifPresent(_ -> keys.add(change.key())),
                    _ -> {});
            if (!keys.isEmpty()) {
                return Optional.of(keys.getLast());
            }
        }
        return Optional.empty();
    }

    /// Finds where the deletion of a key began.
    ///
    /// @param last the last revision at which the key existed
    public Start start(byte[] key, LineageId lineage, long last)
            throws IOException, InterruptedException {
        var query = HistoryQuery.of(new KeyScope.Key(key)).withValues();
        var changes = new ArrayList<KeyEvent>();
        Consumer<KeyEvent> collect =
                change -> {
                    if (change.lineage().equals(lineage)
                            && change.kind() != KeyEvent.Kind.DELETED) {
                        changes.add(change);
                    }
                };
        for (int i = 0; i < LOOKBACKS.size() && changes.isEmpty(); i++) {
            read(query.revisions(last - LOOKBACKS.get(i), last), collect, _ -> {});
        }
        try {
            var requested =
                    changes.isEmpty() ? Optional.<Instant>empty() : requested(changes.getLast());
            if (requested.isEmpty()) {
                return new Start(last, List.of());
            }
            var first = changes.getLast();
            var gaps = new ArrayList<TimelinePart.Missing>();
            changes.clear();
            read(
                    query.revisions(first.createRevision(), last)
                            .times(requested.get().minus(CLOCK_SKEW_MAX), Instant.MAX),
                    collect,
                    gaps::add);
            for (var change : changes.reversed()) {
                first = requested(change).isPresent() ? change : first;
            }
            var explanation =
                    new ArrayList<>(
                            List.of(
                                    "Kubernetes began to delete the object at revision %d, %s. Using the revision before it."
                                            .formatted(
                                                    first.revision(), Text.time(requested.get()))));
            for (var gap : gaps) {
                if (gap.lineage().equals(lineage) && gap.first() < first.revision()) {
                    explanation.add(
                            "The deletion may have begun in the missing revisions %d to %d."
                                    .formatted(gap.first(), gap.last()));
                }
            }
            return new Start(first.revision() - 1, explanation);
        } catch (UnreadableValueException unreadable) {
            return new Start(
                    last,
                    List.of(
                            "The object may have been terminating at that revision. Its value cannot be checked: %s."
                                    .formatted(unreadable.reason())));
        }
    }

    private Optional<Instant> requested(KeyEvent change) throws UnreadableValueException {
        var object = decoder.decode(change.key(), change.value());
        return ObjectGuard.call(() -> ObjectRules.deletionRequested(object.json()));
    }

    private void read(
            HistoryQuery query, Consumer<KeyEvent> changes, Consumer<TimelinePart.Missing> gaps)
            throws IOException, InterruptedException {
        history.read(
                query,
                new HistoryVisitor() {
                    @Override
                    public void startLineage(Timeline.LineageHistory lineage) {}

                    @Override
                    public void change(KeyEvent change) {
                        changes.accept(change);
                    }

                    @Override
                    public void missing(TimelinePart.Missing gap) {
                        gaps.accept(gap);
                    }
                });
    }
}
