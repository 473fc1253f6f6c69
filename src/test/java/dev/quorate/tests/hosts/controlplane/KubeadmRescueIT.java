package dev.quorate.tests.hosts.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.DatabasePages;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Rescues the damaged database of a kubeadm control plane that has no backup and was never
/// adopted.
class KubeadmRescueIT {
    private static final String KUBECTL = "export KUBECONFIG=/etc/kubernetes/admin.conf; ";
    private static final String RESCUE =
            "QUORATE_ETCD_BIN=/opt/etcd quorate dr rescue /var/lib/etcd --to-file /root/rescued.db";
    private static final String STOP = "systemctl stop kubelet";

    @TempDir private Path directory;

    @Test
    void printedCommandsPutRescuedDataIntoService() throws Exception {
        try (var kubernetes = KubeadmCluster.start(1)) {
            var node = kubernetes.hosts().host(1);
            DebianPackage.installFiles(node);
            var etcd = EtcdTestBinaries.of(AdoptedRelease.QUORATE_VERSION).directory();
            for (var program : List.of("etcd", "etcdctl", "etcdutl")) {
                node.upload(etcd.resolve(program), "/opt/etcd/" + program);
            }
            node.succeed(
                    KUBECTL
                            + """
                            set -e
                            kubectl create namespace shop
                            kubectl -n shop create deployment web --image=web --replicas=3
                            kubectl -n shop create secret generic token --from-literal=key=k
                            for i in {1..9}; do kubectl -n shop create configmap prices-$i --from-literal=tea=$i; done
                            kubectl -n shop delete configmap prices-9
                            """);
            var objects = objects(node);
            kubernetes.kubectl(node, "-n", "shop", "create", "configmap", "last");
            node.kill();
            var pages = new DatabasePages(node.varLib("etcd"));
            pages.zeroContaining(
                    "/registry/configmaps/shop/prices-5",
                    "/registry/secrets/shop/token",
                    "/registry/clusterroles/cluster-admin");
            pages.zeroMeta();
            node.start();
            await("etcd to fail")
                    .atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() ->
                            node.run("grep -r 'invalid database' /var/log/pods/*_etcd-*").exitCode()
                                    == 0);

            // The output says to do this first. A failing etcd locks the database for a moment.
            node.succeed(STOP + "; while pidof etcd; do sleep 1; done");

            var printed = node.run(RESCUE + " 2>&1").expect(0).out();
            // The guide quotes this output.
            System.out.println(printed);

            assertThat(printed)
                    .containsIgnoringWhitespaces(STOP)
                    .contains("invalid database")
                    .containsPattern("Verdict +exact:");
            var commands =
                    printed.lines()
                            .dropWhile(line -> !line.startsWith("For kubeadm"))
                            .skip(1)
                            .takeWhile(line -> !line.isEmpty())
                            .toList();
            node.upload(Files.write(directory.resolve("commands"), commands), "/root/commands");
            node.succeed("timeout 10m bash -e /root/commands");

            assertThat(objects).hasSizeGreaterThan(200);
            assertThat(objects(node))
                    .containsAll(objects)
                    .anyMatch(line -> line.startsWith("ConfigMap shop last "))
                    .noneMatch(line -> line.contains("prices-9"));
            assertThat(kubernetes.kubectl(node, "-n", "shop", "get", "cm/prices-5", "-o", "yaml"))
                    .contains("tea: \"5\"");
            kubernetes.kubectl(node, "-n", "shop", "create", "configmap", "after-rescue");
        }
    }

    /// Lists the objects of every kind with their UIDs, which tell a rescued object from one that a
    /// controller has created again.
    private static List<String> objects(TestHost node) {
        return node.succeed(
                        KUBECTL
                                + """
                                kubectl get -A "$(kubectl api-resources --verbs=watch -o name | paste -sd,)" \
                                -o jsonpath='{range .items[*]}{.kind} {.metadata.namespace} {.metadata.name} {.metadata.uid}{"\\n"}{end}'
                                """)
                .lines()
                .toList();
    }
}
