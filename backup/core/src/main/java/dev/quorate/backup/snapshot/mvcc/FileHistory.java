package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.BoltBuckets;

import java.io.IOException;
import java.lang.foreign.Arena;

/// The history stored in one snapshot file.
public record FileHistory(BoltBuckets contents) implements EntryHistory {

    private static final int INTERRUPT_EVERY_ENTRIES = 4096;

    @Override
    public void forEachUpTo(long revision, EntryVisitor visitor)
            throws IOException, InterruptedException {
        try (var arena = Arena.ofConfined()) {
            var entries = EntryCursor.open(contents, arena);
            for (int i = 0; entries.next() && entries.main() <= revision; i++) {
                visitor.visit(entries);
                if (i % INTERRUPT_EVERY_ENTRIES == 0 && Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
        }
    }
}
