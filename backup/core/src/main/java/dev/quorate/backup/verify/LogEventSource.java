package dev.quorate.backup.verify;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Provides archived changes to the snapshot rebuild, downloading one segment at a time.
public record LogEventSource(
        ChangeLog log, LogCatalog catalog, LineageId lineage, ScratchDirectory scratch)
        implements EventSource {
    @Override
    public Cursor after(long revision) {
        return new Reading(log.read(catalog, lineage, revision, scratch));
    }

    private static final class Reading implements Cursor {
        private final LogCursor cursor;
        private long sub;
        private boolean inRevision;

        Reading(LogCursor cursor) {
            this.cursor = cursor;
        }

        @Override
        public boolean next() throws IOException {
            while (true) {
                if (inRevision && cursor.nextEvent()) {
                    sub++;
                    return true;
                }
                inRevision = cursor.nextRevision();
                if (!inRevision) {
                    return false;
                }
                sub = -1;
            }
        }

        @Override
        public Event event() {
            return new Event(
                    cursor.revision(),
                    sub,
                    cursor.deletion() ? Event.Kind.DELETE : Event.Kind.PUT,
                    MemorySegment.ofArray(cursor.keyValue()));
        }

        @Override
        public void close() throws IOException {
            cursor.close();
        }
    }
}
