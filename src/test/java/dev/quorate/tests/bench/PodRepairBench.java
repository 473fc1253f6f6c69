package dev.quorate.tests.bench;

import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.PodCluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Measures the repair of a StatefulSet's pod with an emptied volume, and how long the other pods'
/// clients wait.
final class PodRepairBench {
    private PodRepairBench() {}

    /// @param arguments a temporary directory
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        var quorate = Quorate.forTheClass();
        try (var kubernetes = PodCluster.start(directory)) {
            EtcdStatefulSet etcd = kubernetes.etcd("bench");
            etcd.register(quorate, directory, kubernetes.kubeconfig());
            quorate.succeed("cluster", "leader", "move", "etcd-0", "-c", "prod");
            kubernetes
                    .node()
                    .succeed(
                            "rm -r /var/lib/volumes/%s/data-etcd-1/data"
                                    .formatted(etcd.namespace()));
            etcd.kubectl("delete pod etcd-1");
            etcd.kubectl("wait pod etcd-1 --for create --timeout 2m");
            etcd.kubectl(
                    "wait pod etcd-1 --for"
                        + " 'jsonpath={.status.containerStatuses[0].lastState.terminated.reason}=Error'"
                        + " --timeout 4m");
            List<Endpoint> others = List.of(etcd.endpoints().get(0), etcd.endpoints().get(2));
            try (var writer = RecordingWriter.to(others, etcd.credentials())) {
                writer.awaitProgress();
                var watch = Stopwatch.start();
                System.out.print(
                        quorate.start("member", "replace", "etcd-1", "-c", "prod", "--yes")
                                .await(Duration.ofHours(1))
                                .expect(0)
                                .err());
                Duration took = watch.elapsed();
                writer.awaitProgress();
                System.out.printf(
                        "member replace: %s (goal 60s); longest wait of a client %s (goal: one"
                                + " election, 1s to 2s)%n",
                        Text.seconds(took), Text.seconds(writer.longestGap()));
            }
        } finally {
            quorate.remove();
        }
    }
}
