package dev.quorate.tests.bench;

import dev.quorate.tests.hosts.kubeadm.KubeadmRestoreIT;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;

import java.time.Duration;

/// Measures how long the API of three kubeadm nodes is unavailable during an in-place restore.
final class KubeadmBench {
    private KubeadmBench() {}

    /// @param arguments the number of runs
    public static void main(String[] arguments) throws Exception {
        int runs = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 3;
        var quorate = Quorate.forTheClass();
        try (var kubernetes = KubeadmCluster.start(3)) {
            KubeadmRestoreIT.adopt(quorate, kubernetes.hosts());
            var command = "restore run -c prod --latest --in-place --confirm prod -o json";
            for (int run = 0; run < runs; run++) {
                var result = quorate.start(command.split(" ")).await(Duration.ofHours(1)).expect(0);
                System.out.printf(
                        "kubeadm in place: every API server ready after %ss (goal 90s)%n",
                        result.json().path("outageSeconds"));
            }
        } finally {
            quorate.remove();
        }
    }
}
