package dev.quorate.backup.snapshot.mvcc;

import java.io.IOException;

/// Receives the entries of a history.
public interface EntryVisitor {

    /// @param entry valid only during this call
    void visit(Entry entry) throws IOException, InterruptedException;
}
