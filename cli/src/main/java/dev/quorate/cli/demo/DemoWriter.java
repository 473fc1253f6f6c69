package dev.quorate.cli.demo;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Writes a new key every few milliseconds and records the writes that etcd acknowledged. A write
/// that got no response may or may not have been applied, and is not recorded.
final class DemoWriter implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final String PREFIX = "demo/";
    private static final long INTERVAL_NANOS = 5_000_000;

    private final KeyValueClient keys;
    private final Map<String, Long> acknowledged = new ConcurrentSkipListMap<>();

    private final AtomicLong longestGapNanos = new AtomicLong();
    private final Thread thread;
    private volatile boolean stopped;

    DemoWriter(KeyValueClient keys) {
        this.keys = keys;
        this.thread = Thread.ofVirtual().name("demo-writer").start(this::write);
    }

    private void write() {
        long number = 0;
        long last = System.nanoTime();
        while (!stopped) {
            var key = "%s%08d".formatted(PREFIX, number++);
            try {
                acknowledged.put(key, keys.put(key, value(key)));
                var now = System.nanoTime();
                longestGapNanos.accumulateAndGet(now - last, Math::max);
                last = now;
            } catch (EtcdException _) {
                // Expected while the cluster elects a new leader.
            } catch (InterruptedException interrupted) {
                return;
            }
            LockSupport.parkNanos(INTERVAL_NANOS);
        }
    }

    static byte[] value(String key) {
        return ("value of " + key).getBytes(StandardCharsets.UTF_8);
    }

    /// Returns the revision of each acknowledged key.
    Map<String, Long> acknowledged() {
        return Map.copyOf(acknowledged);
    }

    /// Returns the longest time between two acknowledgments.
    Duration longestGap() {
        return Duration.ofNanos(longestGapNanos.get());
    }

    @Override
    public void close() {
        stopped = true;
        try {
            thread.join(TIMEOUT.plusSeconds(1));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        keys.close();
    }
}
