package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.mvcc.KeyIndex;

import java.io.IOException;
import java.lang.foreign.Arena;

/// The selected keys that exist at a revision. It holds one bit for each entry of the history, and
/// can be iterated for as long as the snapshot and the events are open.
public final class LiveEntries {
    private final RebuildInput input;
    private final OffHeapBitSet positions;

    private LiveEntries(RebuildInput input, OffHeapBitSet positions) {
        this.input = input;
        this.positions = positions;
    }

    static LiveEntries find(RebuildInput input, KeyFilter filter)
            throws IOException, InterruptedException {
        try (var index = new KeyIndex(input.seed())) {
            input.forEachEntry(
                    0,
                    entry -> {
                        if (selects(filter, entry)) {
                            index.record(entry);
                        } else {
                            index.skip();
                        }
                    });
            return new LiveEntries(input, index.newestPuts(Arena.ofAuto()));
        }
    }

    private static boolean selects(KeyFilter filter, Entry entry) throws SnapshotException {
        return !entry.bumpMark() && (filter.equals(KeyFilter.ALL) || filter.contains(entry.key()));
    }

    public boolean isEmpty() {
        return positions.isEmpty();
    }

    /// Visits the keys in the order of their modification revisions.
    public void forEach(EntryVisitor visitor) throws IOException, InterruptedException {
        long[] position = {0};
        input.forEachEntry(
                0,
                entry -> {
                    if (positions.contains(++position[0])) {
                        visitor.visit(entry);
                    }
                });
    }
}
