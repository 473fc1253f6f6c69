package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotState;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.Compaction;
import dev.quorate.backup.snapshot.mvcc.EntryHistory;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.FileHistory;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.HashKvReader;
import dev.quorate.backup.snapshot.mvcc.MergedHistory;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.mvcc.RebuildException.Reason;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;

/// The input of a rebuild: the base snapshot, its metadata, and its history merged with the events.
final class RebuildInput {

    private final Rebuild plan;
    private final SnapshotFile file;
    private final SnapshotState state;
    private final long revision;
    private final EntryHistory history;

    RebuildInput(Rebuild plan) throws SnapshotException {
        this.plan = plan;
        file = plan.base();
        state = file.state();
        long baseRevision = file.revision();
        revision = plan.revision() == 0 ? baseRevision : plan.revision();
        history = new MergedHistory(new FileHistory(file.contents()), baseRevision, plan.events());
    }

    Rebuild plan() {
        return plan;
    }

    BoltBuckets base() {
        return file.contents();
    }

    SnapshotState state() {
        return state;
    }

    long revision() {
        return revision;
    }

    EntryHistory history() {
        return history;
    }

    long seed() {
        return file.seed();
    }

    HashKv hashKv(long at, long compact) throws IOException, InterruptedException {
        requireReachable();
        return reading(() ->
                new HashKvReader(history, seed())
                        .compute(
                                at == 0 ? revision : at, compact, revision, state.compactRevision())
                        .certainIf(state.knownVersion()));
    }

    void forEachEntry(long from, EntryVisitor visitor) throws IOException, InterruptedException {
        requireReachable();
        reading(() -> {
            history.forEachUpTo(
                    revision,
                    entry -> {
                        if (entry.main() >= from) {
                            visitor.visit(entry);
                        }
                    });
            return from;
        });
    }

    RebuildResult writeTo(Path target, Trailer trailer, EntryVisitor live)
            throws IOException, InterruptedException {
        requireReachable();
        return reading(() -> new RebuildWriter(this, compaction(), trailer).writeTo(target, live));
    }

    /// Returns the positions of the entries that survive a compaction, excluding tombstones.
    OffHeapBitSet newestPuts(Compaction compaction, Arena arena)
            throws IOException, InterruptedException {
        return new HashKvReader(history, seed())
                .newestPuts(Math.min(compaction.revision(), revision), arena);
    }

    /// Fails if the base was modified, which invalidates everything read from it.
    void requireUnchanged() throws IOException {
        if (!file.unchanged()) {
            throw new SnapshotException(
                    Kind.CHANGED_WHILE_READ, 0, "the file was modified while it was being read");
        }
    }

    private void requireReachable() throws RebuildException {
        long compacted = state.compactRevision();
        if (revision < compacted) {
            throw new RebuildException(
                    Reason.COMPACTED,
                    "revision %d is not available: the snapshot was compacted at revision %d"
                            .formatted(revision, compacted));
        }
    }

    private Compaction compaction() throws RebuildException {
        long own = state.compactRevision();
        if (plan.bumpRevisions() > 0) {
            return Compaction.bump(revision, plan.bumpRevisions());
        }
        if (plan.compactRevision() == 0) {
            return state.compacting()
                    ? new Compaction(own, plan.tombstoneRule(), false)
                    : Compaction.NONE;
        }
        if (plan.compactRevision() < own || plan.compactRevision() > revision) {
            throw new RebuildException(
                    Reason.COMPACTION_OUT_OF_RANGE,
                    "cannot compact at revision %d: it must be between the snapshot's compact revision %d and the target revision %d"
                            .formatted(plan.compactRevision(), own, revision));
        }
        return new Compaction(plan.compactRevision(), plan.tombstoneRule(), false);
    }

    private static <T> T reading(Work<T> work) throws IOException, InterruptedException {
        try {
            return work.run();
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    private interface Work<T> {
        T run() throws IOException, InterruptedException;
    }
}
