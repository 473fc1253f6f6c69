package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.Timeline.Chapter;

import java.io.IOException;

/// Receives the key history as it is read.
public interface HistoryVisitor {
    /// Starts a lineage.
    void chapter(Chapter chapter) throws IOException;

    /// Receives a change. Changes arrive in revision order.
    void change(KeyEvent change) throws IOException;

    /// Receives a gap that may contain matching changes.
    void missing(RevisionRange.Missing gap) throws IOException;
}
