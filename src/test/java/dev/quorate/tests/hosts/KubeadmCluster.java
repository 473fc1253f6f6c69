package dev.quorate.tests.hosts;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.release.Machine;
import dev.quorate.tests.fixture.EtcdTestBinaries;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

/// A kubeadm control plane with stacked etcd on [TestHosts], run by `src/test/hosts/kubeadm.sh`. It
/// has no pod network, so its nodes stay NotReady.
public final class KubeadmCluster implements AutoCloseable {
    public static final String ETCD_VERSION = "3.6.16";

    private final TestHosts hosts;
    private final Script script;

    private KubeadmCluster(TestHosts hosts) {
        this.hosts = hosts;
        var etcd = EtcdTestBinaries.of(ETCD_VERSION).directory();
        this.script =
                new Script(
                        "src/test/hosts/kubeadm.sh",
                        Map.of("HOSTS_NET", hosts.subnet(), "ETCD_BIN", etcd.toString()));
    }

    /// Starts a control plane, which takes about half a minute per node. Skips the test if this
    /// machine cannot run it.
    public static KubeadmCluster start(int nodes) throws IOException, InterruptedException {
        assumeTrue(
                Machine.current().program("micromamba").isPresent(),
                "kubeadm tests need micromamba, which downloads Kubernetes from conda-forge");
        var hosts = TestHosts.start(nodes);
        try {
            var cluster = new KubeadmCluster(hosts);
            cluster.script.succeed("init", "h1");
            hosts.all().stream().skip(1).forEach(cluster::join);
            return cluster;
        } catch (RuntimeException | Error e) {
            hosts.close();
            throw e;
        }
    }

    public TestHosts hosts() {
        return hosts;
    }

    /// Installs Kubernetes on an empty host and joins it as a control plane node, through `h1`.
    public void join(TestHost node) {
        script.succeed("join", node.name(), "h1");
    }

    /// Runs kubectl as admin against a node's API server, and returns its standard output.
    public String kubectl(TestHost node, String... arguments) {
        return run("kubectl", node, arguments);
    }

    /// Runs the etcdctl of the etcd image against a node's member, and returns its standard output.
    public String etcdctl(TestHost node, String... arguments) {
        return run("etcdctl", node, arguments);
    }

    private String run(String tool, TestHost node, String... arguments) {
        return script.succeed(
                        Stream.concat(Stream.of(tool, node.name()), Stream.of(arguments))
                                .toArray(String[]::new))
                .out();
    }

    @Override
    public void close() throws IOException, InterruptedException {
        hosts.close();
    }
}
