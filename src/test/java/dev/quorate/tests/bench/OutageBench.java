package dev.quorate.tests.bench;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;

import java.time.Duration;
import java.time.Instant;

/// Compares the estimated and the actual outage of in-place restores with Kubespray's settings.
final class OutageBench {
    private OutageBench() {}

    /// @param arguments the number of runs, and the etcd version
    public static void main(String[] arguments) throws Exception {
        int runs = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 3;
        String version = arguments.length > 1 ? arguments[1] : AdoptedRelease.VERSION;
        var quorate = Quorate.forTheClass();
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, version)) {
            etcd.useKubesprayTiming(version);
            etcd.adopt(quorate);
            for (int run = 0; run < runs; run++) {
                measure(quorate, etcd, "no clients");
            }
            for (int run = 0; run < runs; run++) {
                for (TestHost node : etcd.nodes()) {
                    node.succeed("systemd-run -q " + etcd.etcdctl(node) + "watch key");
                }
                measure(quorate, etcd, "a watch on each member");
            }
        } finally {
            quorate.remove();
        }
    }

    private static void measure(Quorate quorate, SystemdEtcd etcd, String label) throws Exception {
        long begun = Instant.now().getEpochSecond();
        CommandRun restore =
                quorate.start(
                                "restore",
                                "run",
                                "-c",
                                "prod",
                                "--latest",
                                "--in-place",
                                "--confirm",
                                "prod")
                        .await(Duration.ofMinutes(10))
                        .expect(0);
        System.out.println(label + " (goal: the estimated start is 0.5 to 2 times the outage)");
        (restore.err() + restore.out())
                .lines()
                .filter(line ->
                        line.matches("(Estimate|Note +etcd|Restored|.*(Stopped|Started) etcd).*"))
                .forEach(System.out::println);
        for (TestHost node : etcd.nodes()) {
            String timeouts =
                    node.succeed(
                            "journalctl -q -o cat -u etcd -S @%d | grep -oE 'leadership transfer failed|failed hash kv request' | sort | uniq -c"
                                    .formatted(begun));
            timeouts.lines()
                    .forEach(line ->
                            System.out.printf("  log of %s: %s%n", node.name(), line.strip()));
        }
    }
}
