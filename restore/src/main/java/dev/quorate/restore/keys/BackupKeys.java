package dev.quorate.restore.keys;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import java.io.IOException;

/// The keys that existed at a revision. They can be iterated repeatedly.
///
/// @param keyspace the keyspace at that revision
public record BackupKeys(Rebuild keyspace, KeyScope scope) {
    @FunctionalInterface
    public interface Visitor {
        void visit(BackupKey key) throws IOException, InterruptedException;
    }

    /// Visits the keys in order of modification revision, holding one key in memory at a time.
    public void forEach(Visitor visitor) throws IOException, InterruptedException {
        keyspace.forEachLive(entry -> {
            var key = entry.key();
            if (scope.contains(key)) {
                visitor.visit(
                        new BackupKey(
                                key,
                                entry.value(),
                                entry.createRevision(),
                                entry.modRevision(),
                                entry.version(),
                                entry.lease()));
            }
        });
    }
}
