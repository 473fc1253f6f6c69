package dev.quorate.tests.hosts.controlplane;

import static dev.quorate.tests.hosts.controlplane.KubeadmRebuildIT.adopt;
import static dev.quorate.tests.hosts.controlplane.KubeadmRebuildIT.run;
import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Follows the runbook that rebuilds a kubeadm control plane on another address and hostname, on a
/// machine that has only the recovery kit.
class KubeadmOtherAddressesIT {
    private static final String ADMIN = "kubectl --kubeconfig /etc/kubernetes/admin.conf ";

    @RegisterExtension private final Quorate lost = Quorate.offlineForEachTest();
    @RegisterExtension private final Quorate next = Quorate.offlineForEachTest();
    @TempDir private Path directory;

    @Test
    void oldCredentialsReadASecretWithARetiredKey() throws Exception {
        try (var kubernetes = KubeadmCluster.startCustomized()) {
            TestHost old = kubernetes.hosts().host(1);
            Path kit = directory.resolve("prod.kit");
            String token = createObjects(old);
            Path kubeconfig =
                    Files.writeString(
                            directory.resolve("old.conf"),
                            old.succeed("cat /etc/kubernetes/admin.conf"));
            Path store = Files.createDirectory(directory.resolve("store"));
            adopt(lost, kubernetes.hosts(), store, "--recovery-kit " + kit);
            kubernetes.replaceEncryptionKey();
            run(lost, "backup now -c prod").expect(0);
            String export =
                    "backup export-files --yes --recovery-kit %s --ssh-key %s --to-node %s@"
                            .formatted(kit, kubernetes.hosts().identityFile(), TestHosts.USER);
            run(next, "host trust --yes --ssh " + old.address()).expect(0);
            run(next, export + old.address()).expectRefusal(6, "already belongs to a cluster");
            TestHost node = kubernetes.addEmptyHost();
            old.kill();
            run(next, export + node.address() + " --dry-run").expectRefusal(15, "host trust --ssh");
            String trust = "host trust --ssh %s@%s".formatted(TestHosts.USER, node.address());
            run(next, export + node.address()).expectRefusal(15, trust);
            run(next, trust + " --yes").expect(0);

            CommandRun exported = run(next, export + node.address()).expect(0);
            List<String> blocks = blocks(exported.out());
            assertThat(blocks).hasSize(5);
            node.succeed("set -e\n" + blocks.get(0));
            List<String> commands = blocks.get(1).replace("quorate ", "").lines().toList();
            assertThat(commands).hasSize(2);
            run(next, commands.get(0) + " --confirm prod").expect(3);
            warnsOfAnotherCa(node, commands.get(1));
            CommandRun restored = run(next, commands.get(1) + " --confirm prod").expect(0);
            assertThat(restored.out() + restored.err()).doesNotContain("has another");
            node.succeed("set -e -o pipefail\n" + blocks.get(2));
            await(
                    "the leases to be deleted",
                    () -> node.run(blocks.get(3)),
                    deletion -> deletion.exitCode() == 0);
            // The old kubeconfig stands in for that of a worker.
            node.upload(kubeconfig, "/root/old.conf");
            node.succeed(blocks.get(4).replace("/etc/kubernetes/kubelet.conf", "/root/old.conf"));

            String read = " get secret early -o jsonpath={.data.name}";
            assertThat(
                            kubernetes.etcdctl(
                                    node, "get", "/registry/secrets/default/early", "-w", "fields"))
                    .contains("aescbc:v1:key1:");
            assertThat(node.succeed("kubectl --kubeconfig /root/old.conf" + read))
                    .isEqualTo("ZWFybHk=");
            assertThat(
                            node.succeed(
                                    "kubectl -s https://%s:6443 --certificate-authority /etc/kubernetes/pki/ca.crt --tls-server-name api.example.com --token %s%s"
                                            .formatted(node.address(), token, read)))
                    .isEqualTo("ZWFybHk=");
            assertOnlyTheNewNodeIsKnown(node, old);
            assertThat(exported.out() + exported.err())
                    .doesNotContain("PRIVATE KEY")
                    .doesNotContain(
                            node.succeed(
                                            "grep -oE '[A-Za-z0-9+/]{43}=' "
                                                    + KubeadmCluster.ENCRYPTION_CONFIG)
                                    .split("\n"));
        }
    }

    private void warnsOfAnotherCa(TestHost node, String restore) throws Exception {
        node.succeed("cd /etc/kubernetes/pki; cp ca.crt /root; cat front-proxy-ca.crt >>ca.crt");
        CommandRun plan = run(next, restore + " --dry-run").expect(0);
        assertThat(plan.out() + plan.err())
                .containsIgnoringWhitespaces("Node h2 has another /etc/kubernetes/pki/ca.crt");
        node.succeed("cp /root/ca.crt /etc/kubernetes/pki");
    }

    /// Returns a service account token that may read the Secret.
    private static String createObjects(TestHost node) {
        node.succeed("kubeadm init phase addon kube-proxy --config /root/kubeadm.yaml");
        for (String object :
                List.of(
                        "secret generic early --from-literal=name=early",
                        "serviceaccount app",
                        "role reader --verb get --resource secrets",
                        "rolebinding app --role reader --serviceaccount default:app")) {
            node.succeed(ADMIN + "create " + object);
        }
        return node.succeed(ADMIN + "create token app --duration 24h");
    }

    private static void assertOnlyTheNewNodeIsKnown(TestHost node, TestHost old) throws Exception {
        for (String map :
                List.of(
                        "kube-system kubeadm-config",
                        "kube-system kube-proxy",
                        "kube-public cluster-info")) {
            assertThat(node.succeed(ADMIN + "get configmap -o jsonpath={.data} -n " + map))
                    .contains(node.address() + ":6443")
                    .doesNotContain(old.address());
        }
        assertThat(node.succeed(ADMIN + "get nodes -o name")).isEqualTo("node/h2");
        assertThat(
                        node.succeed(
                                ADMIN
                                        + "get nodes -o name -l"
                                        + " node-role.kubernetes.io/control-plane"))
                .isEqualTo("node/h2");
        node.succeed(ADMIN + "wait --for=condition=Ready node/h2 --timeout 3m");
        assertThat(
                        node.succeed(
                                ADMIN
                                        + "create service clusterip new --tcp 80 -o"
                                        + " jsonpath={.spec.clusterIP}"))
                .startsWith("10.32.");
        await(
                "the Service of the API server to lead only to the new node",
                () ->
                        node.succeed(
                                ADMIN
                                        + "get endpointslice kubernetes -o"
                                        + " jsonpath={.endpoints[*].addresses[*]}"),
                node.address()::equals);
        // Discovery reads cluster-info, checks its signature, and then reads kubeadm-config.
        String join = node.succeed("kubeadm token create --print-join-command");
        assertThat(join).contains(node.address());
        node.succeed(
                join.replace("kubeadm join", "kubeadm join phase preflight")
                        + " --node-name worker --ignore-preflight-errors=all");
    }

    private static List<String> blocks(String runbook) {
        return Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(runbook)
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
