package dev.quorate.backup.inspect;

import dev.quorate.backup.inspect.Timeline.LineageHistory;

import java.io.IOException;

/// Receives the key history as it is read.
public interface HistoryVisitor {
    /// Receives the whole timeline before any change.
    default void start(Timeline timeline) {}

    /// Starts a lineage.
    void startLineage(LineageHistory startLineage) throws IOException;

    /// Receives a change. Changes arrive in revision order.
    void change(KeyEvent change) throws IOException;

    /// Receives a gap that may contain matching changes.
    void missing(TimelinePart.Missing gap) throws IOException;
}
