package dev.quorate.backup.snapshot.mvcc;

import java.io.IOException;

/// The changes to a store in revision order. They can be read any number of times.
public interface EntryHistory {

    /// Visits the entries up to a revision. An entry is valid only until the visitor returns.
    void forEachUpTo(long revision, EntryVisitor visitor) throws IOException, InterruptedException;
}
