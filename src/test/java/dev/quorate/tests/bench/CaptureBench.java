package dev.quorate.tests.bench;

import dev.quorate.tests.local.archive.ArchiveFixture;
import dev.quorate.tests.local.archive.ArchiverContext;
import dev.quorate.tests.local.archive.ArchiverProgram;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;

/// Measures the cost of archiving a busy member: `CaptureBench DIRECTORY VERSION EVENTS [PEER]`.
/// PEER is etcdbrctl's CPU time per put, in microseconds.
///
/// The archiver runs in a child process with the daemon's settings. Single puts show its effect on
/// latency, transactions its throughput under load, and a backlog its throughput without writers.
final class CaptureBench {
    private static final int ROUNDS = 3;
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final double SECOND_NANOS = 1e9;
    private static final double MICROSECOND_NANOS = 1e3;

    private static final String SINGLE = "single puts, archived";
    private static final String TRANSACTIONS =
            "transactions of %d, archived".formatted(PodWrites.OPERATIONS);
    private static final String CATCHING_UP = "catching up on a backlog";

    /// Shortens the flush interval, because the wait for the last segment is idle time.
    private static final List<String> SETTINGS =
            List.of("-D%s=1".formatted(ArchiverProgram.FLUSH_SECONDS));

    private final ArchiveFixture bench;
    private final PodWrites writes;
    private final List<Row> rows = new ArrayList<>();

    private CaptureBench(ArchiveFixture bench, PodWrites writes) {
        this.bench = bench;
        this.writes = writes;
    }

    public static void main(String[] arguments) throws Exception {
        var root = Files.createTempDirectory(Path.of(arguments[0]), "capture-");
        try (var bench =
                        ArchiveFixture.start(
                                root, arguments[1], 1, "--quota-backend-bytes=8589934592");
                var writes =
                        PodWrites.to(bench.cluster.member(1).endpoint(), bench.cluster.tls())) {
            var capture = new CaptureBench(bench, writes);
            capture.run(Integer.parseInt(arguments[2]));
            if (arguments.length > 3) {
                System.out.printf(
                        Locale.ROOT,
                        "etcdbrctl uses %s us per put; ratio %.2f%n",
                        arguments[3],
                        capture.median(SINGLE, Row::microsPerEvent)
                                / Double.parseDouble(arguments[3]));
            }
        }
    }

    private void run(int events) throws Exception {
        var puts = Math.max(PodWrites.OPERATIONS, events / 4);
        writes.put(puts);
        System.out.printf(
                Locale.ROOT,
                "%-40s %10s %10s %10s %10s%n",
                "capture",
                "events/s",
                "p50 ms",
                "p99 ms",
                "us/event");
        for (int round = 0; round < ROUNDS; round++) {
            row("single puts, not archived", writes.put(puts), Double.NaN);
        }
        var archiver = ArchiverProgram.startAsDaemon(bench, SETTINGS);
        try {
            awaitFirstSegment(archiver);
            archived(archiver, "single puts, archived, warm-up", () -> writes.put(puts));
            for (int round = 0; round < ROUNDS; round++) {
                archived(archiver, SINGLE, () -> writes.put(puts));
            }
            for (int round = 0; round < ROUNDS; round++) {
                archived(
                        archiver,
                        TRANSACTIONS,
                        () -> writes.transactions(events / PodWrites.OPERATIONS));
            }
        } finally {
            stop(archiver);
        }
        for (int round = 0; round < ROUNDS; round++) {
            catchUp(events);
        }
        System.out.printf(
                Locale.ROOT,
                "goals: 20,000 events/s, 20 us of CPU time per event; medians: %.0f events/s"
                        + " catching up, %.1f us in transactions, %.1f us in single puts%n",
                median(CATCHING_UP, Row::rate),
                median(TRANSACTIONS, Row::microsPerEvent),
                median(SINGLE, Row::microsPerEvent));
    }

    /// Measures a new archiver on a backlog. The time includes its startup and last flush, but not
    /// the writes.
    private void catchUp(int events) throws Exception {
        var result = writes.transactions(events / PodWrites.OPERATIONS);
        var began = System.nanoTime();
        var archiver = ArchiverProgram.startAsDaemon(bench, SETTINGS);
        try {
            awaitArchived(archiver, bench.revision());
            var seconds = (System.nanoTime() - began) / SECOND_NANOS;
            row(
                    CATCHING_UP,
                    new PodWrites.Result(result.events(), seconds, result.latencies()),
                    microsPerEvent(cpuTime(archiver), result.events()));
        } finally {
            stop(archiver);
        }
    }

    private static double microsPerEvent(Duration cpuTime, int events) {
        return cpuTime.toNanos() / MICROSECOND_NANOS / events;
    }

    private static void stop(Process archiver) throws InterruptedException {
        archiver.destroy();
        archiver.waitFor();
    }

    /// Runs a load and measures the time until it is archived, including the last flush.
    private void archived(Process archiver, String label, Callable<PodWrites.Result> load)
            throws Exception {
        var before = cpuTime(archiver);
        var began = System.nanoTime();
        var result = load.call();
        awaitArchived(archiver, bench.revision());
        var all = (System.nanoTime() - began) / SECOND_NANOS;
        row(
                label,
                new PodWrites.Result(result.events(), all, result.latencies()),
                microsPerEvent(cpuTime(archiver).minus(before), result.events()));
    }

    /// @param each the archiver's CPU time per event, in microseconds
    private record Row(String label, double rate, double microsPerEvent) {}

    private double median(String label, ToDoubleFunction<Row> value) {
        var sorted =
                rows.stream()
                        .filter(row -> row.label().equals(label))
                        .mapToDouble(value)
                        .sorted()
                        .toArray();
        return sorted[sorted.length / 2];
    }

    private void row(String label, PodWrites.Result result, double microsPerEvent) {
        rows.add(new Row(label, result.events() / result.seconds(), microsPerEvent));
        System.out.printf(
                Locale.ROOT,
                "%-40s %10.0f %10.2f %10.2f %10s%n",
                label,
                result.events() / result.seconds(),
                result.milliseconds(0.5),
                result.milliseconds(0.99),
                Double.isNaN(microsPerEvent) ? "-" : "%.1f".formatted(microsPerEvent));
    }

    private static Duration cpuTime(Process process) {
        return process.info().totalCpuDuration().orElseThrow();
    }

    /// Writes until a segment exists, because the first snapshot may contain all earlier revisions.
    private void awaitFirstSegment(Process archiver) throws Exception {
        var deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
        while (newest() == 0) {
            requireInTime(archiver, deadline, bench.revision());
            writes.put(1);
            LockSupport.parkNanos(POLL.toNanos());
        }
        awaitArchived(archiver, bench.revision());
    }

    private void requireInTime(Process archiver, long deadline, long revision) throws IOException {
        if (!archiver.isAlive() || System.nanoTime() > deadline) {
            throw new IllegalStateException(
                    "archived up to %d of %d, see %s"
                            .formatted(newest(), revision, bench.root.resolve("archiver.log")));
        }
    }

    /// Polls the segment file names, which adds no load to the archiver.
    private void awaitArchived(Process archiver, long revision) throws IOException {
        var deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
        while (newest() < revision) {
            requireInTime(archiver, deadline, revision);
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private long newest() throws IOException {
        var log = bench.root.resolve("store").resolve(ArchiverContext.CLUSTER).resolve("log");
        if (!Files.isDirectory(log)) {
            return 0;
        }
        try (var files = Files.walk(log)) {
            return files.map(file -> Objects.toString(file.getFileName()))
                    .filter(name -> name.contains(".qlog"))
                    .mapToLong(name -> Long.parseLong(name.split("-", -1)[1]))
                    .max()
                    .orElse(0);
        }
    }
}
