package dev.quorate.tests.hosts.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.hosts.kubeadm.KubeadmRestoreIT;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.time.Duration;

/// Recovers the quorum of a kubeadm cluster with two nodes, and follows the printed commands.
class KubeadmRecoveryIT {
    private static final Duration DEADLINE = Duration.ofMinutes(15);
    private static final String RECOVER = "dr recover-quorum -c prod --confirm prod";

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @Test
    void recoversFromASurvivorAfterTheFirstNodeHasBootstrappedAnEmptyCluster() throws Exception {
        try (var kubernetes = KubeadmCluster.start(2)) {
            var first = kubernetes.hosts().host(1);
            KubeadmRestoreIT.adopt(quorate, kubernetes.hosts());
            kubernetes.kubectl(first, "create", "configmap", "in-no-backup");
            // The nodes now are those of kubeadm's external etcd.
            for (var node : kubernetes.hosts().all()) {
                node.succeed(
                        "mv /etc/kubernetes/manifests/kube-*.yaml /etc/kubernetes/; systemctl"
                                + " restart kubelet; kill -9 $(pidof kube-apiserver kube-scheduler"
                                + " kube-controller-manager)");
            }
            first.succeed(
                    "systemctl stop kubelet; kill -9 $(pidof etcd); rm -rf /var/lib/etcd/member;"
                            + " systemctl start kubelet");
            await().atMost(DEADLINE)
                    .until(() -> run("cluster status prod").out().contains("1/1 healthy"));

            assertThat(run("cluster status prod -o wide").out())
                    .doesNotContain("HEALTHY")
                    .containsIgnoringWhitespaces("an empty cluster");
            run(RECOVER).expectRefusal(6, "--from MEMBER");
            var recovered = run(RECOVER + " --from h2").expect(0);

            assertThat(recovered.err())
                    .contains(
                            "Stop the Kubernetes API servers first",
                            "Writes that never reached h2 are lost");
            first.succeed(printed(recovered, "systemctl restart kubelet"));
            await().atMost(DEADLINE)
                    .until(() ->
                            first.run(
                                                    "kubectl --kubeconfig"
                                                            + " /etc/kubernetes/admin.conf get"
                                                            + " configmap in-no-backup")
                                            .exitCode()
                                    == 0);
        }
    }

    private static String printed(CommandRun run, String part) {
        return run.err()
                .lines()
                .filter(line -> line.contains(part))
                .findFirst()
                .orElseThrow()
                .replace("next:", "");
    }

    private CommandRun run(String command) throws IOException, InterruptedException {
        var run = quorate.start(command.split(" ")).await(DEADLINE);
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }
}
