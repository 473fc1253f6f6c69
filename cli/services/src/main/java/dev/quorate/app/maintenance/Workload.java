package dev.quorate.app.maintenance;

import dev.quorate.Deadline;
import dev.quorate.Problem;
import dev.quorate.app.maintenance.LoadTestResult.Latency;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/// Sends the requests of one load test. Like Kubernetes, it updates, reads, lists and watches a
/// fixed set of objects.
///
/// Requests are sent on schedule even if earlier ones are pending, and latency counts from the
/// scheduled time. Otherwise a stall would appear as a single slow request.
final class Workload {
    static final int VALUE_BYTES = 1024;

    /// The keys outlive a killed test by at most this long.
    static final Duration LEASE_TTL = Duration.ofSeconds(60);

    static final Duration DEADLINE = Duration.ofSeconds(5);
    static final int KEYS = 200;
    private static final int LIST_KEYS = 50;
    private static final int LIST_EVERY = 20;
    private static final int PENDING_MAX = 2_000;
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final KeyValueClient client;
    private final String prefix;
    private final long lease;
    private final Series puts = new Series("put");
    private final Series gets = new Series("get");
    private final Series lists = new Series("list");
    private final Series events = new Series("watch");
    private final Semaphore pending = new Semaphore(PENDING_MAX);
    private final AtomicReference<Optional<Problem>> firstError =
            new AtomicReference<>(Optional.empty());

    private record Series(String name, Histogram micros, AtomicLong failed) {
        Series(String name) {
            this(name, new SynchronizedHistogram(3), new AtomicLong());
        }

        void succeeded(long dueNanos) {
            micros.recordValue(Math.max(0, System.nanoTime() - dueNanos) / 1_000);
        }

        long count() {
            return micros.getTotalCount();
        }

        Latency latency() {
            return new Latency(
                    name, count(), failed.get(), millis(50), millis(90), millis(99), millis(100));
        }

        private double millis(int percentile) {
            return micros.getValueAtPercentile(percentile) / 1_000.0;
        }
    }

    private interface Request {
        void send() throws EtcdException, InterruptedException;
    }

    Workload(KeyValueClient client, String prefix, long lease) {
        this.client = client;
        this.prefix = prefix;
        this.lease = lease;
    }

    /// Creates the keys and starts the watch. Connecting and loading classes happen here, so that
    /// they do not count as latency.
    Closeable start() throws EtcdException, InterruptedException {
        long revision = 0;
        for (var i = 0; i < KEYS; i++) {
            revision = client.replace(prefix + i, value(0), lease).revision();
            client.list(prefix + i, 1);
        }
        return client.watch(
                prefix, revision + 1, value -> events.succeeded(ByteBuffer.wrap(value).getLong()));
    }

    /// A finished run of [#send], with its times from [System#nanoTime].
    record Sent(WriteLedger ledger, long start, long end) {}

    /// Reads every key back and returns the measurements.
    LoadTestResult verify(LoadTestService.Plan plan, Sent sent, Optional<String> stoppedLeader)
            throws EtcdException, IOException, InterruptedException {
        Deadline.after(DEADLINE).await(() -> events.count() >= puts.count());
        events.failed().set(Math.max(0, puts.count() - events.count()));
        var ledger = sent.ledger();
        for (var i = 0; i < KEYS; i++) {
            get(prefix + i, ledger);
        }
        // Fails if the lease has expired, in which case missing keys are not lost writes.
        client.renewLease(lease);
        var nanos = Math.max(sent.end() - sent.start(), plan.duration().toNanos());
        return new LoadTestResult(
                plan.cluster(),
                Duration.ofNanos(nanos),
                plan.rate(),
                Math.round((puts.count() + gets.count() + lists.count()) * (double) SECOND / nanos),
                Stream.of(puts, gets, lists, events).map(Series::latency).toList(),
                ledger.longestGap(sent.start() + plan.duration().toNanos()),
                ledger.lost(),
                stoppedLeader,
                firstError.get());
    }

    Sent send(int rate, Duration duration) throws InterruptedException {
        var start = System.nanoTime();
        var ledger = new WriteLedger(start);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (long i = 0; i < rate * duration.toMillis() / 1_000; i++) {
                var due = start + i * SECOND / rate;
                TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
                pending.acquire();
                var key = prefix + ThreadLocalRandom.current().nextInt(KEYS);
                if (i % 2 == 0) {
                    threads.execute(() -> measure(puts, due, () -> put(key, due, ledger)));
                } else if (i % LIST_EVERY == 1) {
                    threads.execute(
                            () -> measure(lists, due, () -> client.list(prefix, LIST_KEYS)));
                } else {
                    threads.execute(() -> measure(gets, due, () -> get(key, ledger)));
                }
                if (i % (rate * 5L) == 0) {
                    // A failed renewal is harmless, because the next one follows in 5s.
                    var _ = threads.submit(() -> client.renewLease(lease));
                }
            }
        }
        return new Sent(ledger, start, System.nanoTime());
    }

    private void measure(Series series, long due, Request request) {
        try {
            request.send();
            series.succeeded(due);
        } catch (EtcdException failed) {
            series.failed().incrementAndGet();
            firstError.updateAndGet(first ->
                    first.or(() -> Optional.ofNullable(failed.getMessage()).map(Problem::new)));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            pending.release();
        }
    }

    private void put(String key, long due, WriteLedger ledger)
            throws EtcdException, InterruptedException {
        var expected = ledger.expected(key);
        var written = client.replace(key, value(due), lease);
        ledger.found(key, expected, written.previousRevision());
        ledger.acknowledged(key, written.revision(), System.nanoTime());
    }

    private void get(String key, WriteLedger ledger) throws EtcdException, InterruptedException {
        var expected = ledger.expected(key);
        ledger.found(
                key,
                expected,
                client.find(key.getBytes(StandardCharsets.UTF_8))
                        .map(KeyValueClient.Entry::modRevision)
                        .orElse(0L));
    }

    /// Starts with the scheduled time, from which the watch computes its latency.
    private static byte[] value(long dueNanos) {
        var value = new byte[VALUE_BYTES];
        ThreadLocalRandom.current().nextBytes(value);
        return ByteBuffer.wrap(value).putLong(dueNanos).array();
    }
}
