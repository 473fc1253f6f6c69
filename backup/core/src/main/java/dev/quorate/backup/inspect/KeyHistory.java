package dev.quorate.backup.inspect;

import dev.quorate.Interruption;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.inspect.KeyEvent.Kind;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart.Logged;
import dev.quorate.backup.inspect.TimelinePart.Missing;
import dev.quorate.backup.inspect.TimelinePart.Stored;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EncodedKeyValue;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Reads the history of keys from the archive and snapshots, across compactions and lineages. Gaps
/// are reported in order with the changes.
///
/// @param backups the repository, with the identities available for decryption
/// @param scratch holds downloaded segments, and snapshots that cover gaps in the archive
public record KeyHistory(
        BackupRepository backups,
        ChangeLog log,
        LogCatalog catalog,
        Timeline timeline,
        ScratchDirectory scratch,
        TransferListener listener) {
    private static final byte[] NO_VALUE = new byte[0];

    /// The changes of a revision wait for its times, which follow them. One deletion can have a
    /// million keys, so the times of a revision beyond this size are read ahead.
    private static final long BUFFERED_BYTES_MAX = 4 << 20;

    /// The heap of a [KeyEvent] without its key and value.
    private static final int EVENT_BYTES = 128;

    /// Reports what the identities cannot open as missing.
    ///
    /// @throws OperatorException [dev.quorate.Failure#WRONG_KEY] if they open none of the archive
    public void read(HistoryQuery query, HistoryVisitor visitor)
            throws IOException, InterruptedException {
        // After a change of keys, only a part of the history can be opened.
        var readable =
                catalog.withSegments(catalog.segments().stream().filter(log::decryptable).toList());
        visitor.start(timeline);
        for (var chapter : timeline.lineageHistories()) {
            var wanted = chapter.ranges().stream().filter(query::overlaps).toList();
            if (!wanted.isEmpty()) {
                visitor.startLineage(chapter);
            }
            for (var range : wanted) {
                if (range instanceof Logged && readable.segments().isEmpty()) {
                    log.requireDecryptable(catalog.segments());
                }
                new Reading(query, visitor, chapter, readable).read(range);
            }
        }
    }

    private final class Reading {
        private final HistoryQuery query;
        private final HistoryVisitor visitor;
        private final LineageHistory chapter;
        private final LogCatalog readable;
        private final List<KeyEvent> buffered = new ArrayList<>();
        private long bufferedBytes;

        Reading(
                HistoryQuery query,
                HistoryVisitor visitor,
                LineageHistory chapter,
                LogCatalog readable) {
            this.readable = readable;
            this.query = query;
            this.visitor = visitor;
            this.chapter = chapter;
        }

        void read(TimelinePart range) throws IOException, InterruptedException {
            switch (range) {
                case Logged logged -> log(logged);
                case Stored stored -> snapshot(stored);
                case Missing missing -> visitor.missing(missing);
            }
        }

        private void log(Logged range) throws IOException, InterruptedException {
            listener.started("reading the archive of " + chapter.lineage(), 0);
            long last = Math.min(last(range), query.lastRevision());
            long after = Math.max(first(range), query.firstRevision()) - 1;
            while (after < last) {
                try (var cursor =
                        log.read(readable, range.lineage(), after, scratch).fetchingAhead(last)) {
                    long reached = log(cursor, range, after, last);
                    if (reached >= last) {
                        return;
                    }
                    after = resume(range, reached, last, cursor.unusable());
                }
            }
        }

        /// Returns the first revision to read, after the leading segments that ended before the
        /// requested time. Later ones are not skipped, because the clock may have been behind
        /// temporarily.
        private long first(Logged range) {
            long early =
                    entries(range).stream()
                            .takeWhile(
                                    entry -> entry.segment().latestTime().isBefore(query.since()))
                            .mapToLong(Entry::last)
                            .max()
                            .orElse(0);
            return Math.max(range.first(), early + 1);
        }

        /// Returns the last revision to read, before the trailing segments that started after the
        /// requested time.
        private long last(Logged range) {
            long wanted =
                    entries(range).stream()
                            .filter(entry -> !entry.segment().notBefore().isAfter(query.until()))
                            .mapToLong(Entry::last)
                            .max()
                            .orElse(0);
            return Math.min(range.last(), wanted);
        }

        private List<Entry> entries(Logged range) {
            return catalog.segments().stream()
                    .filter(entry -> entry.lineage().equals(range.lineage()))
                    .toList();
        }

        /// Returns the last revision that was read.
        private long log(LogCursor cursor, Logged range, long after, long last)
                throws IOException, InterruptedException {
            long reached = after;
            while (reached < last && nextReadable(cursor)) {
                for (long sub = 0; cursor.nextEvent(); sub++) {
                    take(cursor, sub, range);
                }
                reached = cursor.revision();
                flush(cursor.notBefore(), cursor.notAfter());
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            return reached;
        }

        /// Advances to the next revision, and returns false at the end or at an unreadable segment.
        /// The revisions of an unreadable segment are reported with [LogCursor#unusable].
        private static boolean nextReadable(LogCursor cursor) throws IOException {
            try {
                return cursor.nextRevision();
            } catch (UnreadableException _) {
                return false;
            }
        }

        private void take(LogCursor cursor, long sub, Logged range) throws IOException {
            EncodedKeyValue event = cursor.event();
            if (!selects(cursor.deletion(), event.key())) {
                return;
            }
            KeyValue pair = query.values() ? event.decode() : event.decodeWithoutValue();
            buffered.add(
                    change(
                            cursor.deletion(),
                            cursor.revision(),
                            sub,
                            pair,
                            event.valueLength(),
                            range));
            bufferedBytes += EVENT_BYTES + pair.key().length + pair.value().length;
            if (bufferedBytes > BUFFERED_BYTES_MAX) {
                LogCursor.Times times = cursor.timesAhead();
                flush(times.notBefore(), times.notAfter());
            }
        }

        private boolean selects(boolean deletion, byte[] key) {
            return (deletion || !query.deletionsOnly()) && query.keys().contains(key);
        }

        private void flush(Instant notBefore, Instant notAfter) throws IOException {
            if (query.within(notBefore, notAfter)) {
                for (var change : buffered) {
                    // One revision can have millions of changes.
                    Interruption.check();
                    visitor.change(change.at(notBefore, notAfter));
                }
            }
            buffered.clear();
            bufferedBytes = 0;
        }

        /// Reports the revisions of an unusable segment as missing, and returns the revision to
        /// resume after.
        private long resume(Logged range, long reached, long last, List<Unusable> unusable)
                throws IOException {
            long next =
                    entries(range).stream()
                            .filter(entry -> entry.first() > reached + 1 && log.decryptable(entry))
                            .min(Comparator.comparingLong(Entry::first))
                            .map(Entry::first)
                            .filter(first -> first <= last)
                            .orElse(last + 1);
            visitor.missing(
                    new Missing(
                            new RevisionRange(range.lineage(), reached + 1, next - 1),
                            range.notBefore(),
                            range.notAfter(),
                            unusable.isEmpty()
                                    ? List.of(whyUnread(range, reached + 1))
                                    : unusable.stream()
                                            .map(bad -> bad.key() + " " + bad.reason())
                                            .distinct()
                                            .toList()));
            return next - 1;
        }

        private String whyUnread(Logged range, long revision) {
            return entries(range).stream()
                    .filter(entry ->
                            entry.first() <= revision
                                    && revision <= entry.last()
                                    && !log.decryptable(entry))
                    .findFirst()
                    .flatMap(entry -> entry.segment().encryption())
                    .map(with -> encryptedFor(with.recipients()))
                    .orElse("their segment is missing");
        }

        private static String encryptedFor(List<String> recipients) {
            return "encrypted for %s; add --recovery-kit FILE or --identity FILE"
                    .formatted(String.join(", ", recipients));
        }

        private void snapshot(Stored range) throws IOException, InterruptedException {
            var manifest = range.snapshot();
            if (!backups.reader().decryptable(manifest)) {
                visitor.missing(
                        unread(
                                range,
                                encryptedFor(manifest.encryption().orElseThrow().recipients())));
                return;
            }
            scratch.requireSpace(manifest.raw().bytes() - backups.reader().reuse().bytes());
            var file = scratch.newFile();
            try {
                try {
                    backups.reader().stage(manifest, file, listener);
                } catch (OperatorException unusable) {
                    // A refusal by the visitor is no gap, so this does not cover the entries.
                    visitor.missing(unread(range, unusable.problem()));
                    return;
                }
                try (var snapshot = SnapshotFile.open(file)) {
                    entries(snapshot, range);
                }
            } finally {
                Files.deleteIfExists(file);
            }
        }

        private Missing unread(Stored range, String why) {
            return new Missing(
                    range.revisions(),
                    range.notBefore(),
                    range.notAfter(),
                    List.of("cannot read snapshot %s: %s".formatted(range.snapshot().id(), why)));
        }

        private void entries(SnapshotFile snapshot, Stored range)
                throws IOException, InterruptedException {
            long last = Math.min(range.last(), query.lastRevision());
            var entries = snapshot.entriesFrom(Math.max(range.first(), query.firstRevision()));
            while (entries.next() && entries.main() <= last) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                if (entries.bumpMark() || !selects(entries.tombstone(), entries.key())) {
                    continue;
                }
                var made = chapter.timeBounds(entries.main(), range);
                if (query.within(made.notBefore(), made.notAfter())) {
                    var pair =
                            new KeyValue(
                                    entries.key(),
                                    entries.createRevision(),
                                    entries.modRevision(),
                                    entries.version(),
                                    query.values() ? entries.value() : NO_VALUE,
                                    entries.lease());
                    visitor.change(
                            change(
                                            entries.tombstone(),
                                            entries.main(),
                                            entries.sub(),
                                            pair,
                                            entries.valueLength(),
                                            range)
                                    .within(made.notBefore(), made.notAfter()));
                }
            }
        }

        private static KeyEvent change(
                boolean deletion,
                long revision,
                long sub,
                KeyValue pair,
                long valueBytes,
                TimelinePart range) {
            return new KeyEvent(
                    range.lineage(),
                    revision,
                    sub,
                    Kind.of(deletion, pair),
                    pair.key(),
                    pair.value(),
                    valueBytes,
                    deletion ? 0 : pair.createRevision(),
                    deletion ? 0 : pair.version(),
                    deletion ? 0 : pair.lease(),
                    range.notBefore(),
                    range.notAfter(),
                    false);
        }
    }
}
