package dev.quorate;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/// A call that waits for a server, a disk or another process, until it is closed. A command that
/// has been silent for too long names the oldest such call.
public final class Waiting implements AutoCloseable {
    private static final AtomicLong SEQUENCE = new AtomicLong();
    private static final ConcurrentSkipListMap<Long, String> OPEN = new ConcurrentSkipListMap<>();

    private final long id = SEQUENCE.incrementAndGet();

    private Waiting() {}

    /// @param subject completes "Waiting for"
    public static Waiting on(String subject) {
        var waiting = new Waiting();
        OPEN.put(waiting.id, subject);
        return waiting;
    }

    /// Returns the subject of the oldest wait in this process.
    public static Optional<String> oldest() {
        return Optional.ofNullable(OPEN.firstEntry()).map(Map.Entry::getValue);
    }

    @Override
    public void close() {
        OPEN.remove(id);
    }
}
