package dev.quorate.backup.log.segment;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/// A simple in-memory reference parser for segment bodies, which the real reader is compared with.
/// It stops at the first defect.
///
/// @param end the last complete revision
/// @param valid whether the body is valid
record ReferenceSegmentParser(LogPosition end, long events, long leases, boolean valid) {
    /// @param start the position before the body's first revision
    static ReferenceSegmentParser of(byte[] body, LogPosition start) {
        var walk = new Walk(ByteBuffer.wrap(body), start);
        boolean valid;
        try {
            valid = walk.toTheEnd();
        } catch (BufferUnderflowException cut) {
            valid = false;
        }
        return new ReferenceSegmentParser(
                walk.chain.position(), walk.events, walk.leases, valid && walk.events > 0);
    }

    private static final class Walk {
        private final ByteBuffer body;
        private LogPosition.Tracker chain;
        private long events;
        private long leases;

        Walk(ByteBuffer body, LogPosition start) {
            this.body = body;
            this.chain = new LogPosition.Tracker(start, ChainKey.NONE);
        }

        boolean toTheEnd() {
            byte kind = body.get();
            for (; kind == 1; kind = body.get()) {
                if (!revision()) {
                    return false;
                }
            }
            for (; kind == 5; kind = body.get()) {
                body.getLong();
                body.getLong();
                body.getLong();
                leases++;
            }
            return kind == 0 && !body.hasRemaining();
        }

        private boolean revision() {
            // A tracker cannot report its position in the middle of a revision, so use a second
            // one.
            var next = new LogPosition.Tracker(chain.position(), ChainKey.NONE);
            if (body.getLong() != chain.revision() + 1) {
                return false;
            }
            next.begin(chain.revision() + 1);
            int changes = 0;
            byte kind = body.get();
            for (; kind == 2 || kind == 3; kind = body.get()) {
                int length = body.getInt();
                if (length < 0 || length > body.remaining()) {
                    return false;
                }
                var keyValue = new byte[length];
                body.get(keyValue);
                next.event(kind == 3, ByteBuffer.wrap(keyValue));
                changes++;
            }
            if (kind != 4 || changes == 0 || body.getInt() != changes) {
                return false;
            }
            body.getLong();
            body.getLong();
            next.end();
            chain = next;
            events += changes;
            return true;
        }
    }
}
