package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.Timeline.Chapter;

import java.io.IOException;

/// What is done with a history as it is read.
public interface HistoryVisitor {
    /// A lineage begins of which something follows.
    void chapter(Chapter chapter) throws IOException;

    /// Changes come in the order in which they were made.
    void change(KeyEvent change) throws IOException;

    /// Here something is missing that may have been asked for.
    void missing(RevisionRange.Missing gap) throws IOException;
}
