package dev.quorate.tests.support.hosts;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.release.Machine;
import dev.quorate.tests.support.AdoptedRelease;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;

/// A kubeadm control plane with stacked etcd on [TestHosts], run by `src/test/hosts/kubeadm.sh`. It
/// has no pod network, so its nodes stay NotReady.
public final class KubeadmCluster implements AutoCloseable {
    /// The path of the `EncryptionConfiguration` on each node of an encrypted cluster.
    public static final String ENCRYPTION_CONFIG = "/etc/kubernetes/enc/enc.yaml";

    private final TestHosts hosts;
    private final Script script;

    /// The key that encrypts Secrets, as `NAME:BASE64`, or empty without encryption at rest.
    private String key = "";

    private int keyCount;

    private KubeadmCluster(TestHosts hosts, String version) throws IOException {
        this.hosts = hosts;
        var etcd = AdoptedRelease.binaries(version).directory();
        this.script =
                new Script(
                        "src/test/hosts/kubeadm.sh",
                        Map.of("HOSTS_NET", hosts.subnet(), "ETCD_BIN", etcd.toString()));
    }

    /// Starts a control plane, which takes about half a minute per node. Skips the test if this
    /// machine cannot run it.
    public static KubeadmCluster start(int nodes) throws IOException, InterruptedException {
        return start(nodes, AdoptedRelease.VERSION);
    }

    /// Starts a control plane with another etcd version than [AdoptedRelease#VERSION].
    public static KubeadmCluster start(int nodes, String version)
            throws IOException, InterruptedException {
        return start(nodes, version, "init", false);
    }

    /// Starts a control plane that encrypts Secrets at rest with the aescbc key `key1`.
    public static KubeadmCluster startEncrypted(int nodes)
            throws IOException, InterruptedException {
        return start(nodes, AdoptedRelease.VERSION, "init", true);
    }

    /// Starts one node that encrypts Secrets, and has other networks, another DNS domain and
    /// another token issuer than kubeadm's defaults. Its certificate is also valid for
    /// `api.example.com`.
    public static KubeadmCluster startCustomized() throws IOException, InterruptedException {
        return start(1, AdoptedRelease.VERSION, "custom", true);
    }

    private static KubeadmCluster start(int nodes, String version, String verb, boolean encrypted)
            throws IOException, InterruptedException {
        assumeTrue(
                Machine.current().program("micromamba").isPresent(),
                "kubeadm tests need micromamba, which downloads Kubernetes from conda-forge");
        var hosts = TestHosts.start(nodes);
        try {
            var cluster = new KubeadmCluster(hosts, version);
            if (encrypted) {
                cluster.script.succeed(verb, "h1", cluster.nextKey());
            } else {
                cluster.script.succeed(verb, "h1");
            }
            hosts.all().stream().skip(1).forEach(cluster::join);
            return cluster;
        } catch (IOException | RuntimeException | Error e) {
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

    /// Replaces a host with one that has only a container runtime, the kubelet and the images, and
    /// a new host key. Unlike the original nodes, it has a CNI configuration and can become Ready.
    /// kubeadm and kubectl are in `/opt/tools`.
    public void reinstall(TestHost node) {
        node.wipe();
        script.succeed("bare", node.name());
    }

    /// Starts another host, on which an operator can run `kubeadm init`. It can become Ready.
    public TestHost addEmptyHost() {
        TestHost node = hosts.startSpare();
        script.succeed("empty", node.name());
        return node;
    }

    /// Replaces the encryption key without rewriting the Secrets, so that they need a retired key.
    public void replaceEncryptionKey() {
        // An API server that cannot read a Secret is never ready, so the running one keeps its key.
        String next = nextKey();
        hosts.all().forEach(node -> run("write-keys", node, next));
    }

    /// Replaces the encryption key on all hosts as the Kubernetes documentation describes, and
    /// returns the name of the new key. Afterward, the nodes no longer have the old key.
    public String rotateEncryptionKey() {
        if (key.isEmpty()) {
            throw new IllegalStateException("the cluster does not encrypt Secrets");
        }
        var old = key;
        var next = nextKey();
        if (hosts.all().size() > 1) {
            // Every API server must be able to read the new key's values before one writes them.
            useKeys(old, next);
        }
        useKeys(next, old);
        var kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
        hosts.host(1)
                .succeed(
                        "set -o pipefail; %1$s get secrets -A -o json | %1$s replace -f -"
                                .formatted(kubectl));
        useKeys(next);
        return "key" + keyCount;
    }

    private String nextKey() {
        var secret = new byte[32];
        new SecureRandom().nextBytes(secret);
        key = "key%d:%s".formatted(++keyCount, Base64.getEncoder().encodeToString(secret));
        return key;
    }

    private void useKeys(String... keys) {
        hosts.all().forEach(node -> run("keys", node, keys));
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
