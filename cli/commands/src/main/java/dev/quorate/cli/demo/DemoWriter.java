package dev.quorate.cli.demo;

import dev.quorate.Deadline;
import dev.quorate.Stopwatch;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/// Writes a new key every few milliseconds and records the writes that etcd acknowledged. A write
/// that got no response may or may not have been applied, and is not recorded.
final class DemoWriter implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    static final String PREFIX = "demo/";
    private static final Duration INTERVAL = Duration.ofMillis(5);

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
        var gap = Stopwatch.start();
        while (!stopped) {
            var key = "%s%08d".formatted(PREFIX, number++);
            try {
                acknowledged.put(key, keys.put(key, value(key)));

                longestGapNanos.accumulateAndGet(gap.elapsed().toNanos(), Math::max);
                gap = Stopwatch.start();
            } catch (EtcdException _) {
                // Expected while the cluster elects a new leader.
            } catch (InterruptedException interrupted) {
                return;
            }
            Deadline.park(INTERVAL);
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
