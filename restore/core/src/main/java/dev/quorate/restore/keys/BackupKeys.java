package dev.quorate.restore.keys;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// The keys that existed at a revision. They can be iterated repeatedly.
///
/// @param keyspace the keyspace at that revision
/// @param loaded the keys, if they are in memory
/// @param changedAfter leaves out the keys that were last written at or before this revision
public record BackupKeys(
        Rebuild keyspace, KeyScope scope, Optional<List<BackupKey>> loaded, long changedAfter) {
    /// Counts encoded bytes. A short key takes several times as much heap.
    private static final long LOADED_BYTES_MAX = 4 << 20;

    @FunctionalInterface
    public interface Visitor {
        void visit(BackupKey key) throws IOException, InterruptedException;
    }

    public BackupKeys(Rebuild keyspace, KeyScope scope) {
        this(keyspace, scope, Optional.empty(), 0);
    }

    public BackupKeys onlyChangedAfter(long revision) {
        return new BackupKeys(keyspace, scope, loaded, revision);
    }

    /// Loads a small scope in one pass over the history. Otherwise each iteration takes two passes,
    /// and an index of all keys.
    public static BackupKeys load(Rebuild keyspace, KeyScope scope)
            throws IOException, InterruptedException {
        if (scope instanceof KeyScope.Prefix(var prefix) && prefix.length == 0) {
            return new BackupKeys(keyspace, scope);
        }
        var live = new LinkedHashMap<ByteBuffer, BackupKey>();
        long[] room = {LOADED_BYTES_MAX};
        keyspace.forEachEntry(
                0,
                entry -> {
                    var key = entry.key();
                    if (room[0] >= 0 && scope.contains(key)) {
                        room[0] -= entry.dataEnd() - entry.dataOffset();
                        live.remove(ByteBuffer.wrap(key));
                        if (!entry.tombstone() && !entry.bumpMark()) {
                            live.put(ByteBuffer.wrap(key), of(key, entry));
                        }
                    }
                });
        return room[0] < 0
                ? new BackupKeys(keyspace, scope)
                : new BackupKeys(keyspace, scope, Optional.of(List.copyOf(live.values())), 0);
    }

    /// Returns whether the scope has no key, whatever [#changedAfter] leaves out.
    public boolean scopeIsEmpty() throws IOException, InterruptedException {
        if (loaded.isPresent()) {
            return loaded.get().isEmpty();
        }
        // If the last change in the scope is a put, its key exists. That needs no index.
        boolean[] found = {false};
        keyspace.forEachEntry(
                0,
                entry -> {
                    if (!entry.bumpMark() && scope.contains(entry.key())) {
                        found[0] = !entry.tombstone();
                    }
                });
        if (!found[0]) {
            onlyChangedAfter(0).forEach(_ -> found[0] = true);
        }
        return !found[0];
    }

    /// Visits the keys in order of modification revision.
    public void forEach(Visitor visitor) throws IOException, InterruptedException {
        if (loaded.isPresent()) {
            for (var key : loaded.get()) {
                if (key.modRevision() > changedAfter) {
                    visitor.visit(key);
                }
            }
            return;
        }
        keyspace.forEachLive(entry -> {
            var key = entry.key();
            if (scope.contains(key) && entry.modRevision() > changedAfter) {
                visitor.visit(of(key, entry));
            }
        });
    }

    private static BackupKey of(byte[] key, Entry entry) throws IOException {
        return new BackupKey(
                key,
                entry.value(),
                entry.createRevision(),
                entry.modRevision(),
                entry.version(),
                entry.lease());
    }
}
