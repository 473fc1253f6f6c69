package dev.quorate.tests.hosts.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.MinioServer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Records what the daemon uses at the end of each day of the soak test.
final class DailyUsage {
    /// Allows for jobs that run during a sample. Steady growth from zero would give about 1.7.
    private static final double GROWTH_MAX = 1.15;

    /// The launcher's 256 carriers, and the pool's timer thread.
    private static final int CARRIERS_MAX = 257;

    private final Path program;
    private final long pid;
    private final Path stateRoot;
    private final MinioServer minio;
    private final FaultyProxy proxy;
    private final List<Map<String, Long>> days = new ArrayList<>();

    DailyUsage(Path program, long pid, Path stateRoot, MinioServer minio, FaultyProxy proxy) {
        this.program = program;
        this.pid = pid;
        this.stateRoot = stateRoot;
        this.minio = minio;
        this.proxy = proxy;
    }

    void sample() throws IOException {
        List<String> earlierThreads = threads();
        var day = new LinkedHashMap<String, Long>();
        day.put("Memory MiB", number("awk '/^RssAnon/ {print $2}' /proc/$1/status") >> 10);
        day.put(
                "Live heap KiB",
                number("\"$2\"/runtime/bin/jcmd $1 GC.class_histogram | awk '/^Total/ {print $3}'")
                        >> 10);
        // The pool of virtual thread carriers grows whenever the CPU is scarce, up to its limit.
        List<String> threads = threads();
        List<String> carriers = threads.stream().filter(DailyUsage::isCarrier).toList();
        // One listing can have both a retired carrier and its successor, or a new thread that still
        // has its creator's name. Only the threads of both listings have run at the same time.
        assertThat(carriers)
                .filteredOn(earlierThreads::contains)
                .hasSizeLessThanOrEqualTo(CARRIERS_MAX);
        day.put("Threads", (long) threads.size() - carriers.size());
        day.put("Open files", number("ls /proc/$1/fd | wc -l"));
        // The members' data and its quarantine are not the daemon's. The activity ring has a fixed
        // size, but is a sparse file that fills for 31 days.
        assertThat(Files.size(stateRoot.resolve("clusters/prod/activity/minutes")))
                .isLessThan(6 << 20);
        day.put(
                "Disk KiB",
                number("du -sk --exclude=\"$3/data\" --exclude=minutes \"$3\" | cut -f1"));
        day.put("S3 requests", (long) proxy.requests().size());
        proxy.clearRequests();
        for (var bucket : List.of("primary", "secondary")) {
            var sizes =
                    minio
                            .admin()
                            .listObjectsV2Paginator(request -> request.bucket(bucket))
                            .contents()
                            .stream()
                            .mapToLong(object -> object.size())
                            .summaryStatistics();
            day.put("Objects, " + bucket, sizes.getCount());
            day.put("KiB, " + bucket, sizes.getSum() >> 10);
        }
        days.add(day);
    }

    /// Returns the daemon's threads as `/proc/PID/task/TID/comm:NAME`.
    private List<String> threads() throws IOException {
        return output("grep -sH '' /proc/$1/task/*/comm").lines().toList();
    }

    private static boolean isCarrier(String thread) {
        return thread.endsWith(":ForkJoinPool-1-");
    }

    private long number(String script) throws IOException {
        return Long.parseLong(output(script).strip());
    }

    private String output(String script) throws IOException {
        var shell =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                script,
                                "sh",
                                Long.toString(pid),
                                program.toString(),
                                stateRoot.toString())
                        .start();
        try (var out = shell.inputReader()) {
            return out.readAllAsString();
        }
    }

    /// Compares the last third of the run with the second. Retention fills up during the first.
    void assertLevel() {
        var third = days.size() / 3;
        assertThat(days.getFirst().keySet())
                .as("growing resources in%n%s", table())
                .filteredOn(name ->
                        median(name, days.subList(2 * third, days.size()))
                                > GROWTH_MAX * median(name, days.subList(third, 2 * third)))
                .isEmpty();
    }

    private static long median(String name, List<Map<String, Long>> period) {
        return period.stream()
                .map(day -> day.getOrDefault(name, 0L))
                .sorted()
                .toList()
                .get(period.size() / 2);
    }

    String table() {
        var names = days.getFirst().keySet();
        var table =
                new StringBuilder(row("Day", names))
                        .append("|---".repeat(names.size() + 1))
                        .append("|\n");
        for (var day = 0; day < days.size(); day++) {
            table.append(row(day + 1, days.get(day).values()));
        }
        return table.toString();
    }

    private static String row(Object label, Collection<?> cells) {
        return cells.stream()
                .map(String::valueOf)
                .collect(Collectors.joining(" | ", "| " + label + " | ", " |\n"));
    }
}
