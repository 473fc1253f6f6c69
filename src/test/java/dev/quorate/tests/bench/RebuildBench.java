package dev.quorate.tests.bench;

import static dev.quorate.tests.hosts.controlplane.KubeadmRebuildIT.run;

import dev.quorate.io.DurableFiles;
import dev.quorate.tests.hosts.controlplane.KubeadmRebuildIT;
import dev.quorate.tests.local.inspection.EncryptionFixture;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;

import java.nio.file.Files;

/// Measures how long a new manager takes to rebuild three empty kubeadm nodes.
final class RebuildBench {
    private RebuildBench() {}

    /// @param arguments the size of the data in MiB
    public static void main(String[] arguments) throws Exception {
        int mebibytes = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1024;
        var lost = Quorate.forTheClass();
        var next = Quorate.forTheClass();
        var directory = Files.createTempDirectory("quorate-bench");
        try (var kubernetes = KubeadmCluster.startEncrypted(3)) {
            var hosts = kubernetes.hosts();
            hosts.host(1)
                    .succeed(
                            """
                            set -e
                            cd /etc/kubernetes/pki/etcd
                            etcdctl=$(ls /var/lib/containerd/*overlayfs/snapshots/*/fs/usr/local/bin/etcdctl | head -n 1)
                            for i in $(seq %d); do
                                head -c 1M /dev/urandom | $etcdctl --command-timeout 1m --cacert ca.crt \\
                                    --cert healthcheck-client.crt --key healthcheck-client.key put /fill/$i >/dev/null
                            done
                            """
                                    .formatted(mebibytes));
            var keys = EncryptionFixture.in(directory);
            var store = Files.createDirectory(directory.resolve("store"));
            var options =
                    "--recipient %1$s --escrow-recipient %1$s"
                            .formatted(keys.recipient(keys.recovery()));
            var fingerprint =
                    KubeadmRebuildIT.fingerprint(
                            KubeadmRebuildIT.adopt(lost, hosts, store, options));
            hosts.all().forEach(TestHost::kill);
            hosts.all().forEach(kubernetes::reinstall);
            var identity = " --identity " + keys.recovery();
            var began = System.nanoTime();
            run(
                            next,
                            "dr recover-manager --yes --store file://%s --trust %s%s"
                                    .formatted(store, fingerprint, identity))
                    .expect(0);
            run(next, "host trust -c prod --replace h1 --replace h2 --replace h3 --yes").expect(0);
            run(next, "restore run -c prod --latest --in-place --confirm prod" + identity)
                    .expect(0);
            System.out.printf(
                    "rebuild with %d MiB: every API server ready and backed up after %ds (goal"
                            + " 300s)%n",
                    mebibytes, (System.nanoTime() - began) / 1_000_000_000);
        } finally {
            lost.remove();
            next.remove();
            DurableFiles.deleteTree(directory);
        }
    }
}
