package dev.quorate.tests.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Deadline;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.UnmanagedEtcd;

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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/// Measures what the daemon of an adopted cluster uses: memory, CPU time, and requests to etcd and
/// to S3. The cluster is first quiet, and then has a steady writer.
final class FootprintBench {
    private static final int DATA_MEBIBYTES = 100;
    private static final int VALUE_BYTES = 512;
    private static final int WRITTEN_KEYS = 100;
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration WITHOUT_DAEMON = Duration.ofMinutes(1);
    private static final Duration WARM_UP = Duration.ofMinutes(2);
    private static final Duration BETWEEN_SNAPSHOTS = Duration.ofMinutes(5);
    private static final Duration SNAPSHOT_MAX = Duration.ofMinutes(3);

    /// The daemon notices a new backup within 30s, and then lists the store.
    private static final Duration AFTER_SNAPSHOT = Duration.ofSeconds(35);

    private static final double MEBIBYTE = 1 << 20;

    private final UnmanagedEtcd etcd;
    private final KeyValueClient client;
    private final FaultyProxy proxy;
    private final Path bucket;
    private final Random random = new Random(1);
    private Optional<RunningCommand> daemon = Optional.empty();

    private FootprintBench(
            UnmanagedEtcd etcd, KeyValueClient client, FaultyProxy proxy, Path bucket) {
        this.etcd = etcd;
        this.client = client;
        this.proxy = proxy;
        this.bucket = bucket;
    }

    private enum Load {
        QUIET,
        WRITER
    }

    /// The increase of each counter during a period.
    private record Usage(double seconds, Map<String, Double> counters) {
        double perSecond(String counter) {
            return counters.getOrDefault(counter, 0.0) / seconds;
        }
    }

    /// @param arguments a temporary directory
    public static void main(String[] arguments) throws Exception {
        var root = Path.of(arguments[0]);
        // Empty options give the daemon the launcher's compiler settings, unlike in tests.
        var quorate =
                Quorate.forTheClass(
                        Map.of(
                                "AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY_ID,
                                "AWS_SECRET_ACCESS_KEY", S3Server.SECRET_ACCESS_KEY,
                                "QUORATE_JAVA_OPTS", ""));
        try (var server = S3Server.start(Files.createDirectory(root.resolve("s3")));
                var proxy = FaultyProxy.inFrontOf(server.endpoint());
                var etcd =
                        UnmanagedEtcd.start(
                                AdoptedRelease.QUORATE_VERSION,
                                root.resolve("etcd"),
                                3,
                                UnmanagedEtcd.Transport.MUTUAL_TLS);
                var client =
                        KeyValueClient.of(
                                etcd.endpoints(), etcd.credentials(), Duration.ofMinutes(1))) {
            server.createBucket("bench");
            try (var writes = PodWrites.to(etcd.endpoints().getFirst(), etcd.credentials())) {
                Filler.fill(writes, DATA_MEBIBYTES, "pods");
            }
            new FootprintBench(etcd, client, proxy, root.resolve("s3/data/bench"))
                    .run(quorate, root);
        } finally {
            quorate.remove();
        }
    }

    private void run(Quorate quorate, Path root) throws Exception {
        adopt(quorate, root.resolve("prod.kit"));
        Usage quietAlone = measure("quiet, no daemon", Load.QUIET, after(WITHOUT_DAEMON));
        Usage writerAlone = measure("writer, no daemon", Load.WRITER, after(WITHOUT_DAEMON));

        Instant first = Instant.now().plus(WARM_UP).plus(Duration.ofMinutes(4));
        first = first.truncatedTo(ChronoUnit.MINUTES);
        Instant second = first.plus(BETWEEN_SNAPSHOTS);
        scheduleSnapshots(quorate, root.resolve("prod.yaml"), first, second);
        daemon = Optional.of(quorate.start("daemon", "run", "--listen", "127.0.0.1:0"));
        var _ = measure("start of the daemon", Load.QUIET, after(WARM_UP));

        report(Load.QUIET, quietAlone, first);
        report(Load.WRITER, writerAlone, second);
        // A daemon that has stopped monitoring or archiving would look cheap.
        System.out.print(quorate.start("cluster", "status", "-c", "prod").await().expect(0).out());
    }

    private void adopt(Quorate quorate, Path kit) throws Exception {
        var command = new ArrayList<>(List.of("cluster", "adopt", "-c", "prod", "--yes"));
        command.addAll(etcd.adoptFlags());
        command.addAll(
                List.of(
                        "--recovery-kit=" + kit,
                        "--store=s3://bench",
                        "--s3-endpoint=" + proxy.endpoint(),
                        "--s3-region=us-east-1",
                        "--s3-path-style"));
        quorate.start(command.toArray(String[]::new)).await(SNAPSHOT_MAX).expect(0);
    }

    /// Changes the only setting that is not the default, so that the run need not take hours.
    private static void scheduleSnapshots(Quorate quorate, Path file, Instant first, Instant second)
            throws Exception {
        String cron =
                "cron: \"%d,%d * * * *\""
                        .formatted(
                                first.atZone(ZoneOffset.UTC).getMinute(),
                                second.atZone(ZoneOffset.UTC).getMinute());
        String spec = Files.readString(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"));
        Files.writeString(file, spec.replaceFirst("cron: .*", cron));
        quorate.succeedInSubprocess(
                "cluster", "apply", "-c", "prod", "-f", file.toString(), "--yes");
    }

    /// Measures the time until a scheduled snapshot, and then the snapshot.
    private void report(Load load, Usage alone, Instant slot) throws Exception {
        String name = load.name().toLowerCase(Locale.ROOT);
        Usage steady = measure(name, load, () -> Instant.now().isAfter(slot.minusSeconds(3)));
        long earlier = completedJobs();
        Map<String, Double> before = counters();
        var began = Instant.now();
        var timeout = after(SNAPSHOT_MAX);
        apply(name + ", snapshot", load, () -> completedJobs() > earlier || timeout.call());
        assertThat(completedJobs()).as(daemon.orElseThrow().errors()).isEqualTo(earlier + 1);
        apply(name + ", after the snapshot", load, after(AFTER_SNAPSHOT));
        Usage snapshot = usageSince(began, before);

        System.out.printf(
                "%n%-34s %12s %12s %12s %12s%n",
                name, "no daemon /s", "daemon /s", "a snapshot", "a day");
        for (String counter : snapshot.counters().keySet()) {
            double rate = steady.perSecond(counter);
            double extra = (snapshot.perSecond(counter) - rate) * snapshot.seconds();
            if (rate != 0 || extra != 0) {
                System.out.printf(
                        Locale.ROOT,
                        "%-34s %12.4f %12.4f %12.1f %12.0f%n",
                        counter,
                        alone.perSecond(counter),
                        rate,
                        extra,
                        rate * Duration.ofDays(1).toSeconds() + 24 * extra);
            }
        }
        System.out.println();
    }

    private long completedJobs() throws IOException {
        return daemon.orElseThrow()
                .errors()
                .lines()
                .filter(line -> line.contains("job succeeded"))
                .count();
    }

    private static Callable<Boolean> after(Duration duration) {
        var end = Instant.now().plus(duration);
        return () -> Instant.now().isAfter(end);
    }

    private Usage measure(String phase, Load load, Callable<Boolean> done) throws Exception {
        Map<String, Double> before = counters();
        var began = Instant.now();
        apply(phase, load, done);
        return usageSince(began, before);
    }

    private Usage usageSince(Instant began, Map<String, Double> before) throws Exception {
        Map<String, Double> used = counters();
        used.replaceAll((counter, value) -> value - before.getOrDefault(counter, 0.0));
        return new Usage(Duration.between(began, Instant.now()).toMillis() / 1000.0, used);
    }

    /// Applies the load and samples the daemon's memory, both ten times a second.
    private void apply(String phase, Load load, Callable<Boolean> done) throws Exception {
        var resident = new ArrayList<Long>();
        var anonymous = new ArrayList<Long>();
        var value = new byte[VALUE_BYTES];
        var began = Instant.now();
        for (var next = began; !done.call(); next = next.plus(TICK)) {
            if (load == Load.WRITER) {
                random.nextBytes(value);
                client.put("/registry/leases/node-" + random.nextInt(WRITTEN_KEYS), value);
            }
            if (daemon.isPresent()) {
                List<String> status =
                        Files.readAllLines(Path.of("/proc/" + daemon.get().pid(), "status"));
                resident.add(mebibytes(status, "VmRSS:"));
                anonymous.add(mebibytes(status, "RssAnon:"));
            }
            if (next.isAfter(Instant.now())) {
                Deadline.pause(Duration.between(Instant.now(), next));
            }
        }
        System.out.printf("%s: %ds", phase, Duration.between(began, Instant.now()).toSeconds());
        if (daemon.isPresent()) {
            System.out.printf("; resident %s; anonymous %s", summary(resident), summary(anonymous));
        }
        System.out.println();
    }

    private static long mebibytes(List<String> status, String field) {
        String line =
                status.stream().filter(each -> each.startsWith(field)).findFirst().orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
    }

    private static String summary(List<Long> samples) {
        List<Long> sorted = samples.stream().sorted().toList();
        return "%d MiB (peak %d)".formatted(sorted.get(sorted.size() / 2), sorted.getLast());
    }

    /// Returns the totals so far. Those of etcd are the sums of its members.
    private Map<String, Double> counters() throws Exception {
        var counters = new TreeMap<String, Double>();
        for (URI member : etcd.urls()) {
            for (String line : metrics(member)) {
                etcdCounter(line).ifPresent(name -> counters.merge(name, value(line), Double::sum));
            }
        }
        for (FaultyProxy.Request request : proxy.requests()) {
            counters.merge("S3 " + kind(request), 1.0, Double::sum);
        }
        try (var files = Files.walk(bucket)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                counters.merge("store: objects", 1.0, Double::sum);
                counters.merge("store: MiB", file.toFile().length() / MEBIBYTE, Double::sum);
            }
        }
        daemon.flatMap(running -> ProcessHandle.of(running.pid()))
                .flatMap(process -> process.info().totalCpuDuration())
                .ifPresent(cpu -> counters.put("daemon: CPU seconds", cpu.toMillis() / 1000.0));
        return counters;
    }

    private List<String> metrics(URI member) throws Exception {
        var curl =
                new ProcessBuilder(
                                "curl",
                                "-sSf",
                                "--cacert",
                                etcd.caFile().toString(),
                                "--cert",
                                etcd.certFile().toString(),
                                "--key",
                                etcd.keyFile().toString(),
                                member + "/metrics")
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        try (var output = curl.inputReader()) {
            List<String> lines = output.readAllLines();
            assertThat(curl.waitFor()).isZero();
            return lines;
        }
    }

    private static Optional<String> etcdCounter(String line) {
        return switch (line.replaceFirst("[{ ].*", "")) {
            case "process_cpu_seconds_total" -> Optional.of("etcd: CPU seconds");
            case "etcd_network_client_grpc_sent_bytes_total" -> Optional.of("etcd: bytes sent");
            case "promhttp_metric_handler_requests_total" -> Optional.of("etcd: GET /metrics");
            case "grpc_server_started_total" ->
                    Optional.of(line.replaceFirst(".*grpc_method=\"(\\w+)\".*", "gRPC $1"));
            default -> Optional.empty();
        };
    }

    private static double value(String line) {
        return Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
    }

    /// Groups requests as providers price them.
    private static String kind(FaultyProxy.Request request) {
        return switch (request.method()) {
            case "PUT", "POST" -> "PUT, POST";
            case "GET", "HEAD" -> request.target().matches("/bench/?\\?.*") ? "LIST" : "GET, HEAD";
            default -> request.method();
        };
    }
}
