package dev.quorate.tests.hosts.pods;

import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.VOLUME_ROOT;
import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.WAL_VOLUME;

import dev.quorate.tests.hosts.members.NodeHostsContract;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.PodCluster;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Runs the contract on pods whose data directory is the root of a volume, and whose log has a
/// volume of its own.
@SuppressWarnings("NullAway.Init")
class PodHostsIT extends NodeHostsContract {
    @TempDir private Path directory;
    @AutoClose private PodCluster kubernetes;
    private EtcdStatefulSet etcd;

    @Override
    protected void start() throws Exception {
        kubernetes = PodCluster.start(directory);
        etcd = kubernetes.etcd("hosts", VOLUME_ROOT, WAL_VOLUME);
        etcd.register(quorate, directory, kubernetes.kubeconfig());
    }

    @Override
    protected void tryToStart(String host) {
        etcd.kubectl("delete pod %s --force --wait=false".formatted(host));
    }
}
