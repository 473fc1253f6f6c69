package dev.quorate.restore.keys;

import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.rebuild.LiveEntries;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import java.io.IOException;
import java.util.function.Consumer;

/// The selected keys that existed at a revision. They can be iterated repeatedly, in the order of
/// their modification revisions, and no value is held in memory.
public final class BackupKeys {
    private final Rebuild keyspace;
    private final LiveEntries selected;
    private final long changedAfter;

    @FunctionalInterface
    public interface Visitor {
        void visit(BackupKey key) throws IOException, InterruptedException;
    }

    @FunctionalInterface
    public interface PositionVisitor {
        void visit(byte[] key, KeyPosition position) throws IOException;
    }

    private BackupKeys(Rebuild keyspace, LiveEntries selected, long changedAfter) {
        this.keyspace = keyspace;
        this.selected = selected;
        this.changedAfter = changedAfter;
    }

    /// @param keyspace the keyspace at that revision, with the values of the selected keys
    public static BackupKeys select(Rebuild keyspace, KeyFilter filter)
            throws IOException, InterruptedException {
        return new BackupKeys(keyspace, keyspace.live(filter), 0);
    }

    /// Leaves out the keys that were last written at or before a revision.
    public BackupKeys onlyChangedAfter(long revision) {
        return new BackupKeys(keyspace, selected, revision);
    }

    public long changedAfter() {
        return changedAfter;
    }

    /// Returns whether the selection has no key, whatever [#changedAfter] leaves out.
    public boolean selectionIsEmpty() {
        return selected.isEmpty();
    }

    public void forEach(Visitor visitor) throws IOException, InterruptedException {
        forEachEntry(entry ->
                visitor.visit(
                        new BackupKey(
                                entry.key(),
                                entry.value(),
                                entry.createRevision(),
                                entry.modRevision(),
                                entry.version(),
                                entry.lease())));
    }

    /// Visits the keys without their values, for a reader that needs them in another order.
    public void forEachPosition(PositionVisitor visitor) throws IOException, InterruptedException {
        forEachEntry(entry -> visitor.visit(entry.key(), new KeyPosition(entry.location())));
    }

    /// Visits the names of all keys at the revision, selected or not.
    public void forEachName(Consumer<byte[]> visitor) throws IOException, InterruptedException {
        keyspace.forEachLive(entry -> visitor.accept(entry.key()));
    }

    private void forEachEntry(EntryVisitor visitor) throws IOException, InterruptedException {
        selected.forEach(entry -> {
            if (entry.modRevision() > changedAfter) {
                visitor.visit(entry);
            }
        });
    }
}
