package dev.quorate.backup.snapshot.mvcc;

import java.io.IOException;

/// A recorded change log, with every change to the key space in order and in whole revisions.
///
/// A rebuild reads it once or twice, and it must return the same events each time.
public interface EventSource {

    /// An empty log, for a rebuild that needs no events.
    EventSource NONE = revision -> Cursor.EMPTY;

    /// Opens the log after a revision. The first event must have the next revision. The reader
    /// checks this and the contiguity of all later events.
    Cursor after(long revision) throws IOException, InterruptedException;

    /// A single-threaded cursor over the log.
    interface Cursor extends AutoCloseable {

        Cursor EMPTY =
                new Cursor() {
                    @Override
                    public boolean next() {
                        return false;
                    }

                    @Override
                    public Event event() {
                        throw new IllegalStateException("the log is empty");
                    }

                    @Override
                    public void close() {}
                };

        /// Advances to the next event, if there is one.
        boolean next() throws IOException, InterruptedException;

        /// Returns the current event. Its bytes are used only until the next call to [#next].
        Event event();

        @Override
        void close() throws IOException;
    }
}
