package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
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
import dev.quorate.backup.snapshot.mvcc.KeyFilter;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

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

    /// Returns the last deletion of an object that a selection names.
    public Optional<KeyEvent> lastDeletion(ObjectSelection selection, Instant now)
            throws IOException, InterruptedException {
        KeyFilter named = key -> decoder.key(key).filter(selection::names).isPresent();
        for (var since :
                List.of(
                        now.minus(Duration.ofHours(1)),
                        now.minus(Duration.ofDays(1)),
                        Instant.MIN)) {
            var deletions = new ArrayList<KeyEvent>();
            read(
                    HistoryQuery.of(named).deletions().times(since, Instant.MAX),
                    _ -> true,
                    deletions::add,
                    _ -> {});
            if (!deletions.isEmpty()) {
                return Optional.of(deletions.getLast());
            }
        }
        return Optional.empty();
    }

    /// Finds where the deletion of a key began.
    ///
    /// @param last the last revision at which the key existed
    /// @throws OperatorException if the history does not show where the deletion began
    public Start start(byte[] key, LineageId lineage, long last)
            throws IOException, InterruptedException {
        var query = HistoryQuery.of(new KeyScope.Key(key)).withValues();
        Predicate<KeyEvent> isPut =
                change ->
                        change.lineage().equals(lineage) && change.kind() != KeyEvent.Kind.DELETED;
        var found = new AtomicReference<KeyEvent>();
        for (int i = 0; i < LOOKBACKS.size() && found.get() == null; i++) {
            read(query.revisions(last - LOOKBACKS.get(i), last), isPut, found::set, _ -> {});
        }
        KeyEvent newest = found.get();
        if (newest == null) {
            return new Start(last, List.of());
        }

        try {
            Optional<Instant> requested = requested(newest);
            if (requested.isEmpty()) {
                return new Start(last, List.of());
            }

            var gaps = new ArrayList<TimelinePart.Missing>();
            var terminating = new TerminatingVersions(newest.createRevision());
            read(
                    query.revisions(newest.createRevision(), last)
                            .times(requested.get().minus(CLOCK_SKEW_MAX), Instant.MAX),
                    isPut,
                    terminating::add,
                    gaps::add);
            KeyEvent first = terminating.first().orElse(newest);
            requireNoGap(gaps, terminating.intact, first);
            String explanation =
                    "Kubernetes began to delete the object at revision %d, %s. Using the revision before it."
                            .formatted(first.revision(), Text.time(requested.get()));
            return new Start(first.revision() - 1, List.of(explanation));
        } catch (UnreadableValueException unreadable) {
            // No object is created as terminating, and other programs' values have no such state.
            if (newest.version() == 1
                    || unreadable.kind() == UnreadableValueException.Kind.ENCODING) {
                return new Start(last, List.of());
            }
            throw encrypted(unreadable, newest, last);
        }
    }

    /// Finds the versions at the end of an object's history that are all terminating.
    private final class TerminatingVersions {
        /// A revision at which the object was not yet terminating.
        private long intact;

        private @Nullable KeyEvent first;
        private @Nullable UnreadableValueException unreadable;

        TerminatingVersions(long created) {
            this.intact = created;
        }

        void add(KeyEvent put) {
            try {
                if (requested(put).isEmpty()) {
                    intact = put.revision();
                    first = null;
                    unreadable = null;
                } else if (first == null) {
                    first = put;
                }
            } catch (UnreadableValueException failed) {
                unreadable = failed;
            }
        }

        /// @throws UnreadableValueException if a version after the last intact one is unreadable
        Optional<KeyEvent> first() throws UnreadableValueException {
            if (unreadable != null) {
                throw unreadable;
            }
            return Optional.ofNullable(first);
        }
    }

    /// Refuses if a gap may hide the change that began the deletion.
    ///
    /// @param intact a revision at which the object was not yet terminating
    /// @param first the first known change in which it was
    private static void requireNoGap(List<TimelinePart.Missing> gaps, long intact, KeyEvent first) {
        if (first.version() <= 2) {
            // Only the creation precedes it.
            return;
        }
        for (var gap : gaps) {
            if (gap.lineage().equals(first.lineage())
                    && gap.last() > intact
                    && gap.first() < first.revision()) {
                throw ErrorCode.DELETION_AMBIGUOUS.error(
                        "the deletion of the object may have begun in the missing revisions %d to %d"
                                .formatted(gap.first(), gap.last()),
                        restoreOf(first, gap.first() - 1)
                                .comment("before the gap")
                                .or(
                                        restoreOf(first, first.revision() - 1)
                                                .comment("the object may already be terminating")));
            }
        }
    }

    private OperatorException encrypted(
            UnreadableValueException unreadable, KeyEvent newest, long last) {
        Remedy remedy =
                restoreOf(newest, last)
                        .comment("if it was deleted in one step, as a Secret without finalizers is")
                        .or(
                                restoreOf(newest, newest.revision() - 1)
                                        .comment("before its last change"));
        // Only the kube commands take encryption keys, and only they pass another decoder.
        boolean takesKeys = !decoder.equals(ObjectDecoder.DEFAULT);
        if (takesKeys && unreadable.kind() == UnreadableValueException.Kind.KEY) {
            remedy = Remedy.repeat().with("--encryption-config", "FILE").or(remedy);
        }
        return ErrorCode.DELETION_AMBIGUOUS.error(
                "cannot tell whether the change at revision %d began the deletion of the object: %s"
                        .formatted(
                                newest.revision(),
                                takesKeys ? unreadable.reason() : "its value is encrypted"),
                remedy);
    }

    private static Remedy restoreOf(KeyEvent change, long revision) {
        return Remedy.repeat().with("--to-revision", change.lineage() + "@" + revision);
    }

    private Optional<Instant> requested(KeyEvent change) throws UnreadableValueException {
        var object =
                decoder.decodeMetadata(change.key(), change.value(), ObjectRules.DELETION_FIELDS);
        return ObjectGuard.call(() -> ObjectRules.deletionRequested(object.json()));
    }

    private void read(
            HistoryQuery query,
            Predicate<KeyEvent> wanted,
            Consumer<KeyEvent> changes,
            Consumer<TimelinePart.Missing> gaps)
            throws IOException, InterruptedException {
        history.read(
                query,
                new HistoryVisitor() {
                    @Override
                    public void startLineage(Timeline.LineageHistory lineage) {}

                    @Override
                    public void change(KeyEvent change) {
                        if (wanted.test(change)) {
                            changes.accept(change);
                        }
                    }

                    @Override
                    public void missing(TimelinePart.Missing gap) {
                        gaps.accept(gap);
                    }
                });
    }
}
