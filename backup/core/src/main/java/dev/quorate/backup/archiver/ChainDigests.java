package dev.quorate.backup.archiver;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.SnapshotDigests;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;
import dev.quorate.manager.etcd.WatchStream.Change;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Keeps the keyspace digest of one chain, and remembers its recent values for the [ChainAudit].
///
/// The digest starts from a snapshot of the watched member, and then follows the watch alone. Only
/// the watch thread changes it.
final class ChainDigests implements AutoCloseable {
    /// About a minute of a very busy cluster, in 2 MiB.
    static final int REMEMBERED_REVISIONS = 1 << 18;

    private static final int BLOCK_REVISIONS = 1 << 10;

    private @Nullable KeyspaceDigest digest;

    /// Blocks of consecutive digests by their first revision. A quiet cluster needs only a few.
    private final NavigableMap<Long, long[]> remembered = new TreeMap<>();

    private long lastRevision;
    private long loadedRevision;

    boolean loaded() {
        return digest != null;
    }

    /// Starts the digest at a revision in the history of a member's snapshot. It also remembers the
    /// revisions before it, so that earlier objects can be compared with the member.
    void load(SnapshotFile file, long revision) throws IOException {
        digest = new KeyspaceDigest(file.seed());
        var history = new SnapshotDigests(file, digest);
        long first =
                Math.max(
                        Math.max(1, file.state().compactRevision()),
                        revision - REMEMBERED_REVISIONS / 2);
        for (long at = first; at <= revision; at++) {
            remember(at, history.advanceTo(at));
        }
    }

    /// Lets the audit use what [#load] has read, after it was compared with the chain.
    synchronized void accept() {
        loadedRevision = lastRevision;
    }

    /// Returns the revision after which the digests come from the watch, or 0 if there are none.
    synchronized long loadedRevision() {
        return loadedRevision;
    }

    /// Returns the digest after the last complete revision.
    OptionalLong current() {
        return digest == null ? OptionalLong.empty() : OptionalLong.of(digest.value());
    }

    void event(Change change) throws IOException {
        if (digest != null) {
            digest.stage(change.deletion(), change.keyValue());
        }
    }

    void endRevision(long revision) throws IOException {
        if (digest != null) {
            digest.commit();
            remember(revision, digest.value());
        }
    }

    void abandonRevision() {
        if (digest != null) {
            digest.discardStaged();
        }
    }

    private synchronized void remember(long revision, long value) {
        if (remembered.isEmpty() || revision - remembered.lastKey() == BLOCK_REVISIONS) {
            remembered.put(revision, new long[BLOCK_REVISIONS]);
            remembered.headMap(revision - REMEMBERED_REVISIONS).clear();
        }
        var block = remembered.lastEntry();
        block.getValue()[(int) (revision - block.getKey())] = value;
        lastRevision = revision;
    }

    /// Compares a state with the remembered digest of its revision.
    synchronized Agreement compare(RecordedState state, DigestKey key) {
        var block = remembered.floorEntry(state.revision());
        if (block == null || state.revision() > lastRevision) {
            return Agreement.NOT_COMPARABLE;
        }
        return key.compare(
                state.digest(),
                state.revision(),
                block.getValue()[(int) (state.revision() - block.getKey())]);
    }

    /// Forgets everything. The digest can be loaded again.
    @Override
    public synchronized void close() {
        if (digest != null) {
            digest.close();
            digest = null;
        }
        remembered.clear();
        loadedRevision = 0;
    }
}
