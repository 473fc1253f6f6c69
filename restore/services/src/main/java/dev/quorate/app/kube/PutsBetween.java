package dev.quorate.app.kube;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.KeyEventFile;
import dev.quorate.restore.keys.StagedKeys;

import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;

/// The puts of some objects between two points of one lineage. They are in a scratch file, because
/// they arrive by revision and are needed by object.
final class PutsBetween implements Closeable {
    private final ObjectDecoder decoder;
    private final KeyEventFile file;
    private final Map<ResourceKey, LongStream.Builder> positions = new HashMap<>();

    PutsBetween(ObjectDecoder decoder, ScratchDirectory scratch) throws IOException {
        this.decoder = decoder;
        this.file = new KeyEventFile(scratch);
    }

    /// Adds an object whose puts [#read] collects.
    void follow(ResourceKey key) {
        positions.put(key, LongStream.builder());
    }

    /// Reads the revisions up to the first gap, and returns why some were not read.
    ///
    /// @param later the data of the last revision, which has the most recent puts
    Optional<String> read(
            TrustedHistory history,
            RevisionRange range,
            StagedKeys later,
            ProgressListener progress)
            throws IOException, InterruptedException {
        if (positions.isEmpty()) {
            return Optional.empty();
        }
        long firstStaged = Math.max(range.first(), later.completeAfter() + 1);
        if (firstStaged > range.first()) {
            var older = new RevisionRange(range.lineage(), range.first(), firstStaged - 1);
            Optional<String> unread = readHistory(history, older, progress);
            if (unread.isPresent()) {
                return unread;
            }
        }
        later.forEachPut(firstStaged, this::isFollowed, this::add);
        return Optional.empty();
    }

    private Optional<String> readHistory(
            TrustedHistory history, RevisionRange range, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            KeyHistory keys = history.keys(history.select(range.lineage()).history(), transfer);
            // A timeline reports no gap before its first or after its last revision.
            boolean covered =
                    keys.timeline()
                            .history(range.lineage())
                            .filter(known ->
                                    known.ranges().getFirst().first() <= range.first()
                                            && range.last() <= known.last())
                            .isPresent();
            if (!covered) {
                return Optional.of("the backups lack the history of " + range.text());
            }
            var reader = new UntilGap();
            keys.read(HistoryQuery.of(this::isFollowed).withValues().revisions(range), reader);
            return reader.gap.map(gap -> "the backups lack the history of " + gap.text());
        } catch (OperatorException unreadable) {
            // The comparison itself is complete without the history.
            return Optional.of("the history cannot be read: " + unreadable.problem());
        }
    }

    private boolean isFollowed(byte[] etcdKey) {
        return decoder.key(etcdKey).filter(positions::containsKey).isPresent();
    }

    private void add(KeyEvent put) throws IOException {
        ResourceKey key = decoder.key(put.key()).orElseThrow();
        Objects.requireNonNull(positions.get(key)).add(file.add(put));
    }

    /// Returns the positions of an object's puts, oldest first. They can be taken only once.
    long[] take(ResourceKey key) {
        LongStream.Builder puts = positions.remove(key);
        return puts == null ? new long[0] : puts.build().toArray();
    }

    BackupKey at(long position) throws IOException {
        return BackupKey.of(file.read(position));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private final class UntilGap implements HistoryVisitor {
        private Optional<RevisionRange> gap = Optional.empty();

        @Override
        public void startLineage(LineageHistory lineage) {}

        @Override
        public void change(KeyEvent event) throws IOException {
            if (gap.isEmpty() && event.kind() != KeyEvent.Kind.DELETED) {
                add(event);
            }
        }

        @Override
        public void missing(TimelinePart.Missing missing) {
            gap = gap.or(() -> Optional.of(missing.revisions()));
        }
    }
}
