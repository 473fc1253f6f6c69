package dev.quorate.tests.bench;

import dev.quorate.Text;
import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.local.repair.DaemonTestCluster;
import dev.quorate.tests.support.Quorate;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/// Measures the time from the loss of quorum to its notification, when two of three members are
/// frozen and when they are killed. Exits with 1 if a measurement misses the goal.
final class NotifyBench {
    private static final Duration GOAL = Duration.ofSeconds(15);
    private static final String ALERT = "QuorateQuorumLost";

    private NotifyBench() {}

    public static void main(String[] arguments) throws Exception {
        var met = true;
        for (var signal : List.of("STOP", "KILL")) {
            var took = measure(signal);
            met &= took.compareTo(GOAL) <= 0;
            System.out.printf(
                    "SIG%s to two of three members: notified after %s (goal %s)%n",
                    signal, Text.seconds(took), Text.duration(GOAL));
        }
        System.exit(met ? 0 : 1);
    }

    private static Duration measure(String signal) throws Exception {
        var quorate = Quorate.forTheClass();
        try (var receiver = new Receiver()) {
            var fixture = DaemonTestCluster.create(quorate, "prod");
            Files.writeString(
                    quorate.stateRoot().resolve("daemon.yaml"),
                    "notifications: [{webhook: {url: '%s'}}]".formatted(receiver.url("/hook")));
            if (signal.equals("KILL")) {
                // Otherwise the daemon would restart the members before the condition begins.
                quorate.succeed("cluster", "pause", "prod", "--reason", "benchmark", "--yes");
            }
            fixture.awaitActiveDaemon(fixture.startDaemon().pid());
            for (var host : List.of("local-1", "local-2")) {
                DaemonTestCluster.signal(fixture.cluster().process(host).pid(), signal);
            }
            var begun = System.nanoTime();
            receiver.await("/hook", ALERT, "firing");
            return Duration.ofNanos(System.nanoTime() - begun);
        } finally {
            quorate.remove();
        }
    }
}
