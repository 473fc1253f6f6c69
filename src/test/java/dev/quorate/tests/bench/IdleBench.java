package dev.quorate.tests.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Deadline;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Measures the CPU time that a daemon with one idle cluster uses, and causes on three servers.
final class IdleBench {
    private static final Duration WARM_UP = Duration.ofMinutes(2);
    private static final double GOAL = 0.5;

    private IdleBench() {}

    /// CPU time in hundredths of a second, including that of exited child processes.
    ///
    /// @param servers all processes of the servers except etcd, which are mostly inspections
    private record Ticks(long daemon, long servers, long etcd) {
        Ticks minus(Ticks earlier) {
            return new Ticks(
                    daemon - earlier.daemon, servers - earlier.servers, etcd - earlier.etcd);
        }
    }

    /// @param arguments the seconds to measure
    public static void main(String[] arguments) throws Exception {
        var duration = Duration.ofSeconds(Long.parseLong(arguments[0]));
        var quorate = Quorate.forTheClass();
        try (var hosts = TestHosts.start(3)) {
            String spec = Fleet.file(quorate, new Fleet(hosts).spec("prod", 3, 3));
            quorate.succeedInSubprocess("cluster", "create", "-f", spec);
            System.out.printf(
                    "%-20s %9s %12s %9s%n", "% of a core", "daemon", "inspections", "etcd");

            String launcher = Quorate.binDirectory().resolve("quorate").toString();
            Ticks current = measure(quorate, launcher, hosts, duration);
            print("this build", current, duration);
            String baselineLauncher = System.getenv("BENCH_BASELINE");
            if (baselineLauncher != null) {
                Ticks baseline = measure(quorate, baselineLauncher, hosts, duration);
                print("baseline", baseline, duration);
                printRatio("daemon", current.daemon(), baseline.daemon());
                printRatio("inspections", current.servers(), baseline.servers());
            }
        } finally {
            quorate.remove();
        }
    }

    private static Ticks measure(
            Quorate quorate, String launcher, TestHosts hosts, Duration duration) throws Exception {
        var daemon = quorate.start(List.of(launcher), "daemon", "run", "--listen", "127.0.0.1:0");
        Deadline.pause(WARM_UP);
        Ticks before = read(daemon.pid(), hosts);
        Deadline.pause(duration);
        Ticks used = read(daemon.pid(), hosts).minus(before);
        // A daemon that has stopped monitoring would look cheap.
        assertThat(quorate.start(List.of(launcher), "daemon", "status").await().out())
                .contains("3/3 members healthy");
        ProcessHandle.of(daemon.pid()).orElseThrow().destroy();
        var _ = daemon.await();
        return used;
    }

    private static Ticks read(long daemon, TestHosts hosts) throws IOException {
        long servers = 0;
        long etcd = 0;
        for (TestHost host : hosts.all()) {
            for (String stat : host.run("cat /proc/[0-9]*/stat").out().lines().toList()) {
                if (stat.contains(" (etcd) ")) {
                    etcd += ticks(stat);
                } else {
                    servers += ticks(stat);
                }
            }
        }
        return new Ticks(
                ticks(Files.readString(Path.of("/proc/" + daemon, "stat"))), servers, etcd);
    }

    /// Adds `utime`, `stime`, `cutime` and `cstime` of a line of `/proc/PID/stat`.
    private static long ticks(String stat) {
        List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "));
        return fields.subList(11, 15).stream().mapToLong(Long::parseLong).sum();
    }

    private static void print(String build, Ticks used, Duration duration) {
        double seconds = duration.toSeconds();
        System.out.printf(
                Locale.ROOT,
                "%-20s %9.1f %12.1f %9.1f%n",
                build,
                used.daemon() / seconds,
                used.servers() / seconds,
                used.etcd() / seconds);
    }

    private static void printRatio(String part, long current, long baseline) {
        double ratio = (double) current / baseline;
        System.out.printf(
                Locale.ROOT,
                "%s: %.2f of the baseline (goal %.1f)%s%n",
                part,
                ratio,
                GOAL,
                ratio > GOAL ? "  MISSED" : "");
    }
}
