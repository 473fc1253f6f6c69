package dev.quorate.tests.hosts.soak;

import static dev.quorate.tests.local.adoption.SnapshotComparison.getAll;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keys;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keysIn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.AdjustableClock;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.DebianPackage;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Runs the packaged daemon for an hour, in which its wall clock advances by 30 days, and checks
/// that its use of resources levels off. `-Dsoak.days` changes the length.
class DaemonSoak {
    private static final int DAYS = Integer.getInteger("soak.days", 30);
    private static final Duration HOUR = Duration.ofSeconds(4);
    private static final Duration HEARTBEAT_TIME = Duration.ofSeconds(2);
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final int WINDOW_DAYS = 3;
    private static final int KEYS = 500;
    private static final int WRITES_PER_HOUR = 25;
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              version: 3.6.18
              members: 3
              hosts: [{name: a, local: true}, {name: b, local: true}, {name: c, local: true}]
              replacement: {grace: {dataLost: 1s}, maxPerDay: 10}
              drills: {cron: "0 12 */3 * *"}
              backup:
                store: s3://primary
                encryption: {enabled: false}
                s3: {endpoint: "%1$s", pathStyle: true}
                secondary: {store: "s3://secondary", s3: {endpoint: "%1$s", pathStyle: true}}
                # A busy machine would skip hourly snapshots, and the figures would follow its load.
                snapshots: {cron: "0 */2 * * *"}
                archive: {flushEvery: 1s}
                retention: {keep: 3, window: %2$dd, thinAfter: 12h, daily: 5, weekly: 0}
            """;

    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "AWS_ACCESS_KEY_ID",
                            MinioServer.ROOT.accessKeyId(),
                            "AWS_SECRET_ACCESS_KEY",
                            MinioServer.ROOT.secretAccessKey()));

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose private MinioServer minio;
    @AutoClose private FaultyProxy proxy;
    private CreatedCluster cluster;
    private AdjustableClock clock;
    private final int port = TestPorts.free();
    private final AtomicLong acknowledged = new AtomicLong();

    /// Every hour has the same number of writes, so the amount of data does not depend on the
    /// machine's speed.
    private final Semaphore writesDue = new Semaphore(0);

    @BeforeEach
    void createCluster() throws Exception {
        minio = new MinioServer(directory.resolve("minio"));
        for (var bucket : List.of("primary", "secondary")) {
            minio.admin().createBucket(request -> request.bucket(bucket));
        }
        proxy = FaultyProxy.inFrontOf(minio.endpoint());
        var spec =
                Files.writeString(
                        directory.resolve("prod.yaml"),
                        SPEC.formatted(proxy.endpoint(), WINDOW_DAYS));
        // The month is in the past, because etcd would reject certificates from the future.
        clock = AdjustableClock.in(directory);
        clock.set(Duration.ofDays(-DAYS));
        QUORATE.start(clock, "cluster", "create", "-f", spec.toString()).await().expect(0);
        cluster = QUORATE.cluster("prod", "3.6.18");
    }

    @Test
    void resourceUseLevelsOffAndTheWindowIsRestorable() throws Exception {
        var program = DebianPackage.unpack(directory.resolve("package"));
        var daemon =
                QUORATE.start(
                        clock.launcher(program), "daemon", "run", "--listen", "127.0.0.1:" + port);
        assertThat(daemon.awaitCondition(() -> daemon.errors().contains("3/3 member")))
                .as(daemon.errors())
                .isTrue();
        var usage = new DailyUsage(program, daemon.pid(), QUORATE.stateRoot(), minio, proxy);
        var endpoints = cluster.endpoints();
        var dayEnds = new ArrayList<Long>();
        try (var client = KeyValueClient.of(endpoints, cluster.tls(), Duration.ofSeconds(5));
                var writer = Executors.newSingleThreadScheduledExecutor()) {
            var _ =
                    writer.scheduleWithFixedDelay(
                            () -> write(client), 0, 100, TimeUnit.MILLISECONDS);
            for (var day = 0; day < DAYS; day++) {
                passDay(day);
                assertThat(daemon.isRunning()).as(daemon.errors()).isTrue();
                dayEnds.add(acknowledged.get());
                if (day > WINDOW_DAYS) {
                    // etcd keeps the window's history, with which the restores are compared.
                    cluster.etcdctl(
                            endpoints.getFirst(),
                            "compact",
                            "--command-timeout=60s",
                            dayEnds.get(day - WINDOW_DAYS - 1).toString());
                }
                usage.sample();
                Files.writeString(Path.of("target/soak.md"), usage.table());
            }
        }

        clock.set(Duration.ZERO);
        long last = acknowledged.get();
        for (var bucket : List.of("primary", "secondary")) {
            await("the last write in " + bucket)
                    .atMost(DEADLINE)
                    .pollInSameThread()
                    .untilAsserted(() -> assertRestores(bucket, last));
            for (var revision :
                    new Random().longs(10, dayEnds.get(DAYS - 1 - WINDOW_DAYS), last).toArray()) {
                assertRestores(bucket, revision);
            }
        }
        QUORATE.succeedInSubprocess("backup", "verify", "-c", "prod", "--all");
        for (var job : List.of("snapshot", "verification", "retention", "drill")) {
            assertThat(daemon.errors().lines())
                    .as(job)
                    .filteredOn(line -> line.matches(".*job succeeded.* job=" + job + " .*"))
                    .hasSizeGreaterThan(DAYS / 5);
        }
        awaitHealthyMembers();
        usage.assertLevel();
    }

    private void write(KeyValueClient client) {
        if (!writesDue.tryAcquire()) {
            return;
        }
        var random = ThreadLocalRandom.current();
        var key = "/app/%d/value".formatted(random.nextInt(KEYS));
        var value = new byte[200];
        random.nextBytes(value);
        try {
            if (random.nextInt(10) == 0) {
                var _ = client.delete(key);
            } else {
                acknowledged.set(client.put(key, value));
            }
        } catch (EtcdException duringAFault) {
            // etcd's own history shows whether the write was applied.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void passDay(int day) throws IOException {
        for (var hour = 1; hour <= 24; hour++) {
            writesDue.release(WRITES_PER_HOUR);
            // A drill's timeouts follow the wall clock.
            await("the hour's writes and the end of a drill")
                    .pollDelay(HOUR)
                    .atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() ->
                            writesDue.availablePermits() == 0
                                    && ManagerState.open(QUORATE.stateRoot())
                                            .drillDirectories()
                                            .isEmpty());
            if (hour % 2 == 0) {
                jumpToNextSnapshot();
            }
            if (hour == 3) {
                injectFault(day);
            } else if (hour == 7) {
                proxy.setBehavior(Action.Forward::new);
            } else if (hour > 7) {
                try (var page =
                        URI.create("http://127.0.0.1:%d/metrics".formatted(port))
                                .toURL()
                                .openStream()) {
                    assertThat(page.readAllBytes()).isNotEmpty();
                }
            }
        }
    }

    /// Sets the clock to shortly before the next even hour. After a jump, the archiver's heartbeat
    /// is stale for a second. Thinning would keep a snapshot of that second, and the size of the
    /// stores would depend on this race.
    private void jumpToNextSnapshot() throws IOException {
        var hour = clock.instant().atZone(ZoneOffset.UTC).truncatedTo(ChronoUnit.HOURS);
        var due = hour.plusHours(2 - hour.getHour() % 2).toInstant();
        clock.set(Duration.between(Instant.now(), due.minus(HEARTBEAT_TIME)));
    }

    private void injectFault(int day) throws IOException {
        var host = List.of("a", "b", "c").get(day % 3);
        switch (day % 5) {
            case 1 -> cluster.process(host).kill();
            case 2 ->
                    proxy.setBehavior(request ->
                            request.target().startsWith("/primary")
                                    ? new Action.Answer(503, "SlowDown")
                                    : new Action.Forward(request));
            case 3 -> cluster.wipe(host);
            case 4 ->
                    proxy.setBehavior(request ->
                            request.toString().matches("PUT .*/log/.*")
                                    ? new Action.DropResponse(request)
                                    : new Action.Forward(request));
            default -> {}
        }
        awaitHealthyMembers();
    }

    private void assertRestores(String bucket, long revision) throws Exception {
        var file = directory.resolve("restored.db");
        Files.deleteIfExists(file);
        var command =
                "restore run -c prod --to-revision %d --to-file %s --yes --store s3://%s --s3-path-style --s3-endpoint %s"
                        .formatted(revision, file, bucket, minio.endpoint());
        QUORATE.succeedInSubprocess(command.split(" "));
        assertThat(keysIn(file, directory))
                .as(command)
                .isNotEmpty()
                .isEqualTo(keys(cluster.etcdctl(cluster.endpoints().getFirst(), getAll(revision))));
    }

    private void awaitHealthyMembers() {
        await("three healthy voters")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .until(cluster::status, status -> status.at("/quorum/healthy").asInt(0) == 3);
    }
}
