package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests a pod without a state that starts during a fork, after a compaction.
class StatelessForkIT {
    private static final Pattern CHOICE = Pattern.compile("quorate (backup choose-branch [^#\n]+)");

    @RegisterExtension private final Quorate firstPod = Quorate.forEachTest();
    @RegisterExtension private final Quorate clonedPod = Quorate.forEachTest();
    @RegisterExtension private final Quorate newPod = Quorate.forEachTest();

    @TempDir private Path directory;

    @Test
    void printedChoiceRestoresTheRealCluster() throws Exception {
        try (UnmanagedEtcd etcd = etcd("original");
                UnmanagedEtcd copy = etcd("clone")) {
            Files.createDirectory(directory.resolve("store"));
            firstPod.succeed("certs", "signing-key", "--to-file", key());
            AdoptedEtcd first = AdoptedEtcd.ofPod(firstPod, etcd, directory);
            AdoptedEtcd clone = AdoptedEtcd.ofPod(clonedPod, copy, directory);
            first.put("shared", "value");
            AdoptedEtcd.copyData(etcd, copy);
            fork(first, etcd, clone, copy);

            first.put("while", "no pod runs");
            etcd.etcdctl("compaction", "--physical", Long.toString(first.put("and", "more")));
            AdoptedEtcd prod = AdoptedEtcd.ofPod(newPod, etcd, directory);
            startDaemon(newPod, etcd);
            prod.awaitArchived(prod.put("after", "the restart"));
            String status =
                    await(
                            "the advice",
                            () -> prod.status().err(),
                            text -> CHOICE.matcher(text).find());
            Map<String, String> data = prod.live();
            etcd.member(1).kill();

            assertThat(newPod.run("backup", "status", "-c", "prod").out())
                    .doesNotContain("this manager");
            newPod.run("restore", "plan", "-c", "prod", "--latest").expectRefusal(6, "--branch ");

            String choice = CHOICE.matcher(status).results().findFirst().orElseThrow().group(1);
            newPod.succeed((choice.strip() + " --yes").split(" +"));

            assertThat(prod.restored("--latest")).isEqualTo(data);
            assertThat(first.restored("--latest")).isEqualTo(data);
            assertThat(prod.conditions()).doesNotContain("HistoryForked");
        }
    }

    /// The pods take turns, so that the clone keeps the first lineage and the real cluster leaves
    /// it.
    private void fork(AdoptedEtcd real, UnmanagedEtcd etcd, AdoptedEtcd clone, UnmanagedEtcd copy)
            throws Exception {
        RunningCommand daemon = startDaemon(firstPod, etcd);
        real.awaitArchived(2);
        daemon.kill();

        daemon = startDaemon(clonedPod, copy);
        clone.put("owner", "clone");
        clone.awaitArchived(clone.put("only", "clone"));
        daemon.kill();

        real.put("owner", "production");
        daemon = startDaemon(firstPod, etcd);
        await(
                "the fork to be reported",
                real::conditions,
                types -> types.contains("HistoryForked"));
        daemon.kill();
    }

    private UnmanagedEtcd etcd(String name) throws IOException {
        return UnmanagedEtcd.start("3.6.18", directory.resolve(name), 1, Transport.PLAIN);
    }

    private String key() {
        return directory.resolve("key.pem").toString();
    }

    private RunningCommand startDaemon(Quorate pod, UnmanagedEtcd etcd) throws IOException {
        Path spec = Files.createTempFile(directory, "prod", ".yaml");
        Files.writeString(
                spec,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external: {endpoints: ["%s"]}
                  backup:
                    store: file://%s
                    archive: {flushEvery: 1s}
                    snapshots: {enabled: false}
                """
                        .formatted(etcd.urls().getFirst(), directory.resolve("store")));
        RunningCommand daemon =
                pod.start(
                        "daemon",
                        "run",
                        "--spec",
                        spec.toString(),
                        "--signing-key",
                        key(),
                        "--listen",
                        "127.0.0.1:" + TestPorts.free());
        await(
                "the pod to register the cluster",
                () -> pod.run("backup", "list", "-c", "prod").exitCode(),
                code -> code == 0);
        return daemon;
    }
}
