package dev.quorate.tests.bench;

import static org.awaitility.Awaitility.await;

import dev.quorate.Text;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.local.repair.DaemonTestCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.StateEtcd;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/// Measures two daemons that share idle adopted clusters of one real member each:
/// `SharedDaemonsBench DIRECTORY SECONDS CLUSTERS…`. For each number of clusters, it reports the
/// resource use over SECONDS after an equally long warm-up, and the time until one daemon archives
/// all clusters after the other is paused, and after it is killed.
final class SharedDaemonsBench {
    /// The daemons treat each name as a separate cluster, with its own connections. 200 idle etcd
    /// processes would use most of one core.
    private static final int NAMES_PER_PROCESS = 20;

    private static final Pattern STREAMING =
            Pattern.compile("(?m)^quorate_archive_state\\{.*state=\"streaming\"} 1");

    private final List<UnmanagedEtcd> processes = new ArrayList<>();
    private final StateEtcd state;
    private final Path directory;
    private final Duration time;
    private int clusters;

    private record Manager(Quorate quorate, RunningCommand daemon, int port) {
        static Manager start(Quorate quorate) throws IOException {
            int port = TestPorts.free();
            return new Manager(
                    quorate, quorate.start("daemon", "run", "--listen", "127.0.0.1:" + port), port);
        }

        long archiving() throws IOException {
            try (var in =
                    URI.create("http://127.0.0.1:%d/metrics".formatted(port))
                            .toURL()
                            .openStream()) {
                return STREAMING
                        .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                        .results()
                        .count();
            }
        }
    }

    private SharedDaemonsBench(Path directory, Duration time) throws IOException {
        this.directory = directory;
        this.time = time;
        this.state = StateEtcd.start(directory.resolve("state"));
    }

    public static void main(String[] arguments) throws Exception {
        var bench =
                new SharedDaemonsBench(
                        Path.of(arguments[0]), Duration.ofSeconds(Long.parseLong(arguments[1])));
        var variables = new HashMap<>(bench.state.variables());
        // Replaces the options with which tests run the daemon.
        variables.put("QUORATE_JAVA_OPTS", "");
        var first = Quorate.forTheClass(variables);
        var second = Quorate.forTheClass(variables);
        try {
            for (var count : List.of(arguments).subList(2, arguments.length)) {
                while (bench.clusters < Integer.parseInt(count)) {
                    bench.adopt(first);
                }
                bench.measure(Manager.start(first), Manager.start(second));
            }
        } finally {
            first.remove();
            second.remove();
        }
        // The shutdown hooks end the etcd processes.
        System.exit(0);
    }

    private void adopt(Quorate quorate) throws IOException {
        var name = "c%03d".formatted(clusters);
        if (clusters++ % NAMES_PER_PROCESS == 0) {
            processes.add(
                    UnmanagedEtcd.start(
                            Fleet.VERSION, directory.resolve(name), 1, Transport.MUTUAL_TLS));
        }
        var adopt = new ArrayList<>(List.of("cluster", "adopt", name, "--yes"));
        adopt.add("--store=file://" + Files.createDirectories(directory.resolve("store")));
        adopt.addAll(processes.getLast().adoptFlags());
        quorate.succeed(adopt.toArray(String[]::new));
    }

    private void measure(Manager one, Manager other) throws Exception {
        System.out.println(Text.count(clusters, "cluster"));
        report("divided after", () -> divided(one, other));
        pause();
        var pids = List.of(one.daemon.pid(), other.daemon.pid(), state.member().pid());
        var cpu = pids.stream().map(SharedDaemonsBench::cpu).toList();
        var before = status();
        pause();
        var after = status();
        for (var i = 0; i < pids.size(); i++) {
            System.out.printf(
                    Locale.ROOT,
                    "  %s: %.3f cores, %d MiB%n",
                    i < 2 ? "daemon" : "state member",
                    (double) cpu(pids.get(i)).minus(cpu.get(i)).toMillis() / time.toMillis(),
                    ownMebibytes(pids.get(i)));
        }
        System.out.printf(
                Locale.ROOT,
                "  state: %.1f transactions/s, %.0f MiB/h before compaction, %d KiB of values%n",
                (after.at("/header/revision").asDouble() - before.at("/header/revision").asDouble())
                        / time.toSeconds(),
                (after.path("dbSizeInUse").asDouble() - before.path("dbSizeInUse").asDouble())
                        * 3600
                        / time.toSeconds()
                        / (1 << 20),
                new JsonMapper()
                                .readTree(state.etcd().etcdctl("get", "", "--prefix", "-w", "json"))
                                .path("kvs")
                                .valueStream()
                                .mapToLong(
                                        pair -> pair.path("value").asString("").length() * 3L / 4)
                                .sum()
                        >> 10);
        report(
                "daemon status took",
                () -> one.quorate.run("daemon", "status").out().contains("c000"));

        var active = one.archiving() > 0 ? one : other;
        var standby = active.equals(one) ? other : one;
        DaemonTestCluster.signal(active.daemon.pid(), "STOP");
        report("takeover after SIGSTOP", () -> standby.archiving() == clusters);
        DaemonTestCluster.signal(active.daemon.pid(), "CONT");
        report("divided again after", () -> divided(one, other) && standby.archiving() > 0);
        standby.daemon.kill();
        report("takeover after SIGKILL", () -> active.archiving() == clusters);
        active.daemon.kill();
        Files.writeString(
                Path.of("target/shared-daemons.log"),
                active.daemon.errors() + standby.daemon.errors());
    }

    private boolean divided(Manager one, Manager other) throws IOException {
        long first = one.archiving();
        long second = other.archiving();
        return first + second == clusters && Math.abs(first - second) <= 1;
    }

    private static void report(String label, Callable<Boolean> condition) {
        long begun = System.nanoTime();
        await(label)
                .atMost(Duration.ofMinutes(10))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .ignoreException(ConnectException.class)
                .until(condition);
        System.out.printf(
                "  %s %s%n", label, Text.seconds(Duration.ofNanos(System.nanoTime() - begun)));
    }

    private void pause() {
        for (long end = System.nanoTime() + time.toNanos(); end - System.nanoTime() > 0; ) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }

    private JsonNode status() throws IOException, InterruptedException {
        return new JsonMapper()
                .readTree(state.etcd().etcdctl("endpoint", "status", "-w", "json"))
                .at("/0/Status");
    }

    private static Duration cpu(long pid) {
        return ProcessHandle.of(pid).orElseThrow().info().totalCpuDuration().orElseThrow();
    }

    /// Returns the resident memory without mapped files.
    private static long ownMebibytes(long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc/%d/status".formatted(pid))).stream()
                        .filter(line -> line.startsWith("RssAnon:"))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                        .sum()
                >> 10;
    }
}
