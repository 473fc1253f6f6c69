package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Counter;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.S3Server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Counts the S3 requests of a daemon whose recovery window is full, and prints them per day. The
/// cluster and the clock are the model's. The S3 client and the server are real.
public final class DailyRequests {
    /// Two weeks of ten writes per second, without the parts of merged segments.
    private static final int SEGMENTS = 4500;

    /// What remains of two weeks of hourly snapshots after thinning.
    private static final int SNAPSHOTS = 38;

    private static final int HOUR = 3600;

    private final Story story;
    private final Deployment deployment;
    private final FaultyProxy proxy;

    /// The server's directory, with one folder for each bucket.
    private final Path buckets;

    private boolean writing;

    private DailyRequests(Story story, FaultyProxy proxy, Path buckets) {
        this.story = story;
        this.deployment = story.deployment;
        this.proxy = proxy;
        this.buckets = buckets;
    }

    /// @param arguments a temporary directory
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0], "s3");
        try (var server = S3Server.startWithoutSignatures(directory);
                var proxy = FaultyProxy.inFrontOf(server.endpoint())) {
            server.createBucket("primary");
            server.createBucket("secondary");
            Story.play(story -> new DailyRequests(story, proxy, directory.resolve("data")).run());
        }
    }

    private void run() throws Exception {
        deployment.application.close();
        // The archiver stores a segment every five seconds, whatever the rate of writes.
        deployment.site.every(Duration.ofSeconds(1), this::write);
        changeSpec("    store: .*", "    store: s3://primary\n    s3: " + options());
        fillWindow();
        var daemon = new TimedDaemon(deployment, flush -> flush, JobType.SNAPSHOT);
        deployment.pass(HOUR / 3);
        report("no writes");

        // The parts of a merged segment are deleted by the second hourly cleanup.
        writing = true;
        deployment.pass(2 * HOUR);
        report("writes");

        addSecondary();
        deployment.pass(HOUR + HOUR / 3);
        report("writes, secondary");

        writing = false;
        deployment.pass(2 * HOUR);
        report("no writes, secondary");
        daemon.kill();
    }

    private void write() {
        if (writing) {
            var _ = deployment.application.writeTo(List.of(deployment.endpoint(1)));
        }
    }

    private String options() {
        return "{endpoint: '%s', region: us-east-1, pathStyle: true}".formatted(proxy.endpoint());
    }

    private void changeSpec(String pattern, String replacement) throws Exception {
        String yaml = story.run("cluster spec").out().replaceFirst(pattern, replacement);
        story.run("cluster apply -f " + Files.writeString(deployment.root.resolve("s3.yaml"), yaml))
                .expect(0);
    }

    private List<Path> segments() throws IOException {
        try (var files = Files.walk(buckets.resolve("primary/prod/log"))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    /// Copies the segments as files, which is faster than the daemon's first copy.
    private void addSecondary() throws Exception {
        for (Path segment : segments()) {
            Path copy =
                    buckets.resolve("secondary")
                            .resolve(buckets.resolve("primary").relativize(segment));
            Files.createDirectories(copy.getParent());
            Files.copy(segment, copy);
        }
        changeSpec(
                "  backup:\n",
                "$0    secondary: {store: 's3://secondary', s3: %s}\n".formatted(options()));
    }

    private void fillWindow() throws Exception {
        // Each revision becomes a segment.
        var daemon = new TimedDaemon(deployment, flush -> new FlushSettings(flush.flushEvery(), 1));
        for (int snapshot = 0; snapshot < SNAPSHOTS; snapshot++) {
            story.run("backup now --wait").expect(0);
            for (int write = 0; write < SEGMENTS / SNAPSHOTS / 3 + 1; write++) {
                deployment.application.writeWherePossible();
                // The parts of a merged segment would be dropped if all were still waiting.
                deployment.pass(1);
            }
        }
        deployment.pass(30);
        daemon.kill();
        deployment.pass(3);
        // Without the merged segments, no cleanup deletes the others.
        for (Path segment : segments()) {
            SegmentName name = SegmentName.parse(segment.getFileName().toString()).orElseThrow();
            if (name.last() - name.first() > 50) {
                Files.delete(segment);
            }
        }
    }

    private void report(String load) throws Exception {
        Map<Counter, Long> hours = count(() -> deployment.pass(HOUR));
        Map<Counter, Long> jobs = count(this::runDailyJobs);
        System.out.printf("%n%-28s %10s %10s %10s%n", load, "an hour", "daily jobs", "a day");
        for (Counter counter : hours.keySet()) {
            long hourly = hours.get(counter);
            long daily = jobs.getOrDefault(counter, 0L);
            System.out.printf(
                    "%-28s %10d %10d %10d%n",
                    counter.store() + " " + counter.kind().text(),
                    hourly,
                    daily,
                    24 * hourly + daily);
        }
        // A daemon that has stopped archiving or copying would look cheap.
        System.out.printf("%d segments%n%s", segments().size(), story.run("backup status").out());
    }

    /// Runs them as commands, which adds the requests of opening a store and of one comparison.
    private void runDailyJobs() throws IOException, InterruptedException {
        story.run("backup schedule run verification").expect(0);
        story.run("backup schedule run retention").expect(0);
        deployment.pass(40);
    }

    /// Returns the increase of the daemon's metric, after comparing it with the proxy's count.
    private Map<Counter, Long> count(ModelProgram.Body work) throws Exception {
        Map<Counter, Long> before = StoreRequests.totals();
        proxy.clearRequests();
        work.run();
        var counts = new TreeMap<Counter, Long>(Comparator.comparing(Counter::toString));
        StoreRequests.totals()
                .forEach((counter, total) -> {
                    if (counter.store().startsWith("s3:")) {
                        counts.put(counter, total - before.getOrDefault(counter, 0L));
                    }
                });
        assertThat(counts.values().stream().mapToLong(Long::longValue).sum())
                .isEqualTo(proxy.requests().size());
        return counts;
    }
}
