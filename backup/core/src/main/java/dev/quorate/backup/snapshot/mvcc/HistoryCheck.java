package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.mvcc.KeyIndex.PreviousState;

import java.util.ArrayList;
import java.util.List;

/// Checks that each key's history is consistent. The history above the compact revision is
/// complete, so a deleted key must have existed and a new key must start at version 1. etcd does
/// not check this, so violations are only warnings.
///
/// Entries are buffered by their position in the index's batch until the index reports the key's
/// previous state.
public final class HistoryCheck implements KeyIndex.Observer {

    private static final int WARNINGS_MAX = 20;

    private final long compactRevision;
    private final long[] mains = new long[KeyIndex.BATCH];
    private final long[] subs = new long[KeyIndex.BATCH];
    private final long[] versions = new long[KeyIndex.BATCH];
    private final long[] created = new long[KeyIndex.BATCH];
    private final long[] offsets = new long[KeyIndex.BATCH];
    private final boolean[] tombstones = new boolean[KeyIndex.BATCH];
    private final boolean[] skipped = new boolean[KeyIndex.BATCH];
    private final List<Corruption> warnings = new ArrayList<>();

    public HistoryCheck(long compactRevision) {
        this.compactRevision = compactRevision;
    }

    public void add(int place, EntryCursor entry) {
        mains[place] = entry.main();
        subs[place] = entry.sub();
        versions[place] = entry.version();
        created[place] = entry.createRevision();
        offsets[place] = entry.dataOffset();
        tombstones[place] = entry.tombstone();
        skipped[place] = entry.main() <= compactRevision || entry.bumpMark();
    }

    @Override
    public void found(int place, PreviousState before) {
        if (skipped[place]) {
            return;
        }
        boolean wasLive = before == PreviousState.LIVE;
        boolean first = versions[place] == 1;
        boolean creates = created[place] == mains[place];
        boolean follows = tombstones[place] ? wasLive : first != wasLive && first == creates;
        if (!follows && warnings.size() < WARNINGS_MAX) {
            warnings.add(
                    new Corruption(
                            Kind.HISTORY_INCONSISTENT,
                            offsets[place],
                            "inconsistent %3$s at revision %1$d.%2$d (version %4$d, created at %5$d): the key %6$s"
                                    .formatted(
                                            mains[place],
                                            subs[place],
                                            tombstones[place] ? "delete" : "put",
                                            versions[place],
                                            created[place],
                                            wasLive ? "already existed" : "did not exist")));
        }
    }

    public List<Corruption> warnings() {
        return List.copyOf(warnings);
    }
}
