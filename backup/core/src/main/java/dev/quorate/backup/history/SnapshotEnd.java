package dev.quorate.backup.history;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;

/// Describes the end of the history in the last snapshot of an adopted cluster. The next snapshot
/// is compared with it if a compaction has made the keyspace digests incomparable.
///
/// @param raftIndex the index of the last applied Raft entry
/// @param firstRevision the first revision for which `puts` is complete
/// @param puts the CRC-32C of each put from that revision on
record SnapshotEnd(
        LineageId lineage, long revision, long raftIndex, long firstRevision, List<Long> puts) {

    private static final int PUTS_MAX = 1000;

    static SnapshotEnd of(LineageId lineage, SnapshotFile file) throws IOException {
        var state = file.state();
        long revision = file.revision();
        // Below the compact revision, members differ while a compaction is in progress.
        long first = Math.max(revision - PUTS_MAX, state.compactRevision());
        var puts = new ArrayDeque<Map.Entry<Long, Long>>();
        for (var entry = file.entriesFrom(first); entry.next(); ) {
            if (!entry.tombstone()) {
                puts.add(Map.entry(entry.main(), checksum(entry)));
            }
            if (puts.size() > PUTS_MAX) {
                first = puts.remove().getKey() + 1;
            }
        }
        return new SnapshotEnd(
                lineage,
                revision,
                state.consistentIndex(),
                first,
                puts.stream().map(Map.Entry::getValue).toList());
    }

    /// Compares a later snapshot with this one. Only an identical put at the last revision confirms
    /// it.
    Agreement compare(SnapshotFile later) throws IOException {
        // Each revision takes a Raft entry, and `snapshot restore` starts a new log. Before 3.5.3,
        // the stored index can be one entry ahead of the data.
        long written = later.revision() - revision;
        if (written > 0 && later.state().consistentIndex() - raftIndex < written - 1) {
            return Agreement.DIFFERENT;
        }
        // Compaction removes puts, but never adds or changes one.
        var known = Set.copyOf(puts);
        var confirmed = false;
        for (var entry = later.entriesFrom(firstRevision);
                entry.next() && entry.main() <= revision; ) {
            if (!entry.tombstone() && !known.contains(checksum(entry))) {
                return Agreement.DIFFERENT;
            }
            confirmed |= !entry.tombstone() && entry.main() == revision;
        }
        return confirmed ? Agreement.EQUAL : Agreement.NOT_COMPARABLE;
    }

    private static long checksum(EntryCursor put) throws IOException {
        var checksum = new CRC32C();
        checksum.update(put.encodedKeyValue());
        return checksum.getValue();
    }
}
