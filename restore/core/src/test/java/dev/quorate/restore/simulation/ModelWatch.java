package dev.quorate.restore.simulation;

import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.etcd.WatchStream;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A watch that delivers the changes that existed when it was opened, a few revisions at a time.
final class ModelWatch implements WatchStream {
    private static final int REVISIONS = 3;

    private final SmallEtcd store;
    private final List<SmallEtcd.Change> left;
    private final long start;
    private final Consumer<Boolean> asked;

    ModelWatch(SmallEtcd store, long start, Consumer<Boolean> asked) {
        this.store = store;
        this.left = new ArrayList<>(store.changesFrom(start));
        // Before 3.5.16, a compaction also drops the deletions at its own revision.
        left.removeIf(change -> change.deletion() && change.revision() == store.compactRevision());
        this.start = start;
        this.asked = asked;
    }

    @Override
    public Optional<Message> next(Duration wait) {
        // `server/storage/mvcc/watchable_store.go`, syncWatchers
        if (start < store.compactRevision()) {
            return Optional.of(new Message.Canceled(store.compactRevision(), "compacted"));
        }
        asked.accept(left.isEmpty());
        if (left.isEmpty()) {
            return Optional.empty();
        }
        var last = left.getFirst().revision() + REVISIONS - 1;
        var changes = new ArrayList<Change>();
        while (!left.isEmpty() && left.getFirst().revision() <= last) {
            var change = left.removeFirst();
            changes.add(new Change(change.deletion(), change.revision(), 0, change.keyValue()));
        }
        return Optional.of(new Message.Changed(changes, false));
    }

    @Override
    public void close() {}
}
