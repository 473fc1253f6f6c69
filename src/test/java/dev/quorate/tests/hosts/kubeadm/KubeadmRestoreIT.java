package dev.quorate.tests.hosts.kubeadm;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// Restores three kubeadm nodes in place over SSH, while the daemon runs.
@Execution(ExecutionMode.SAME_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public class KubeadmRestoreIT {
    private static final String MANIFESTS = "/etc/kubernetes/manifests";
    private static final String UNDO = "restore undo -c prod --confirm prod";
    private static final String LATEST = "restore run -c prod --latest --in-place --confirm prod";
    private static final Duration DEADLINE = Duration.ofMinutes(15);

    @RegisterExtension
    private static final Quorate QUORATE = Quorate.forTheClass(AdoptedRelease.OFFLINE);

    @SuppressWarnings("NullAway.Init")
    private static KubeadmCluster kubernetes;

    private final List<TestHost> nodes = kubernetes.hosts().all();
    private final TestHost first = nodes.getFirst();

    @BeforeAll
    static void start() throws Exception {
        kubernetes = KubeadmCluster.start(3);
        adopt(QUORATE, kubernetes.hosts());
        QUORATE.start("daemon", "run", "--listen", "127.0.0.1:" + TestPorts.free());
    }

    /// Adopts the cluster as `prod`, with all of its nodes as hosts.
    public static void adopt(Quorate quorate, TestHosts hosts) throws IOException {
        var stateRoot = quorate.stateRoot();
        for (var file : List.of("ca.crt", "healthcheck-client.crt", "healthcheck-client.key")) {
            var text = hosts.host(1).succeed("cat /etc/kubernetes/pki/etcd/" + file);
            Files.writeString(
                    Files.createFile(stateRoot.resolve(file), DurableFiles.OWNER_FILE),
                    text + "\n");
        }
        var spec =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external:
                    endpoints: ["https://%1$s:2379"]
                    tls:
                      caFile: %2$s/ca.crt
                      certFile: %2$s/healthcheck-client.crt
                      keyFile: %2$s/healthcheck-client.key
                    installation: kubeadm
                  ssh: {user: %3$s, identityFile: %4$s, knownHosts: %5$s}
                  hosts: [%6$s]
                  backup: {store: "%7$s"}
                """
                        .formatted(
                                hosts.host(1).address(),
                                stateRoot,
                                TestHosts.USER,
                                hosts.identityFile(),
                                hosts.knownHosts(),
                                hosts.all().stream()
                                        .map(at ->
                                                "{name: %s, address: %s}"
                                                        .formatted(at.name(), at.address()))
                                        .collect(Collectors.joining(", ")),
                                quorate.localStore());
        var file = Files.writeString(stateRoot.resolve("prod.yaml"), spec);
        quorate.succeed("cluster", "create", "-f", file.toString(), "--yes");
    }

    @AfterAll
    static void stop() throws Exception {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @Test
    @Order(2)
    void restoresAndUndoesWhileAClientWatches() throws Exception {
        awaitStreaming();
        long target = create("earlier");
        long later = create("later");
        awaitArchived(later);
        var lineage = status().path("lineage").asString();
        var gaps = json("backup status -c prod").path("gaps");
        // Only a new list shows this client that the object is gone: no event says so.
        first.succeed(
                "systemd-run -u watcher -r kubectl --kubeconfig /etc/kubernetes/admin.conf -v 6"
                        + " wait --for=delete configmap/later --timeout 30m");
        await(
                "the watch",
                () -> first.succeed("journalctl -u watcher"),
                log -> log.contains("watch=true"));

        var restored = run(restoreTo(target)).expect(0);

        assertThat(restored.out())
                .contains("Restored revision " + target, "it was unavailable for");
        assertThat(restored.err())
                .contains("every member matches the source")
                .containsSubsequence("every API server is ready", "serves clients again");
        assertServes("earlier", "later");
        assertThat(
                        kubernetes.kubectl(
                                first,
                                "get",
                                "--raw",
                                "/api/v1/namespaces/default/configmaps?watch=1&timeoutSeconds=30&resourceVersion="
                                        + later))
                .contains("\"code\":410");
        await(
                "the client to list again",
                () -> first.succeed("journalctl -u watcher"),
                log -> log.contains("configmap/later condition met"));
        var all =
                nodes.stream()
                        .map(node -> "%s=https://%s:2380".formatted(node.name(), node.address()))
                        .collect(Collectors.joining(","));
        for (var node : nodes) {
            assertThat(node.succeed("cat " + MANIFESTS + "/etcd.yaml"))
                    .contains("--initial-cluster=" + all + "\n")
                    .containsOnlyOnce("--initial-cluster-state=existing");
            assertThat(node.succeed("ls /var/lib/etcd/quarantine-*/member/snap/db")).isNotEmpty();
        }
        long discarded = create("discarded");
        awaitArchived(discarded);
        assertThat(status().path("lineage").asString()).isNotEqualTo(lineage);
        assertThat(json("backup status -c prod").path("gaps")).isEqualTo(gaps);
        assertThat(run("cluster status prod").toString()).doesNotContain("outside Quorate");
        assertThat(run("cluster history -c prod").expect(0).out())
                .contains("restore", "3/3 API servers ready");

        run(UNDO).expect(0);

        assertServes("later", "discarded");
        assertThat(create("after-undo")).isGreaterThan(discarded);
    }

    @Test
    @Order(1)
    void refusesBeforeChangingAnything() throws Exception {
        var last = nodes.getLast();
        var processes = "pidof etcd kube-apiserver kubelet";
        var before = first.succeed(processes);

        // The running member keeps its own mount.
        last.succeed("mount -t tmpfs -o size=1m full /var/lib/etcd");
        var full = run(LATEST);
        last.succeed("umount /var/lib/etcd");
        full.expectRefusal(6, "not enough space in /var/lib/etcd on node h3");
        assertThat(first.succeed("ls /var/lib/etcd")).doesNotContain("staged");

        last.succeed("cd /etc/kubernetes/pki; cp etcd/ca.crt etcd-ca.crt; cp ca.crt etcd/ca.crt");
        var foreign = run(LATEST);
        last.succeed("cd /etc/kubernetes/pki; mv etcd-ca.crt etcd/ca.crt");
        foreign.expectRefusal(6, "node h3 belongs to another cluster");

        var file = QUORATE.stateRoot().resolve("clusters/prod/cluster.yaml");
        var spec = Files.readString(file);
        Files.writeString(
                file,
                spec.replace("address: " + last.address(), "address: " + last.address() + "0"));
        var unreachable = run(LATEST);
        Files.writeString(file, spec);
        unreachable.expectRefusal(15, "h3", "etcd still responds");

        // This comes last, because the kubelet restarts a pod when either of its manifests is
        // removed.
        var member = last.succeed("pidof etcd");
        last.succeed("cp %1$s/etcd.yaml %1$s/etcd.yaml.bak".formatted(MANIFESTS));
        var stray = run(LATEST);
        last.succeed("rm %s/etcd.yaml.bak".formatted(MANIFESTS));
        stray.expectRefusal(6, "etcd.yaml.bak on node h3", "Nothing was changed");
        await(
                "etcd to restart",
                () -> last.succeed("pidof etcd || true"),
                pid -> !pid.isEmpty() && !pid.equals(member));

        assertThat(first.succeed(processes)).isEqualTo(before);
    }

    @Test
    @Order(5)
    void resumesAfterAKillAndAReboot() throws Exception {
        awaitStreaming();
        long target = create("before-kill");
        awaitArchived(create("after-kill"));
        var command = restoreTo(target);

        killAfter(command, "Stopped etcd");
        var rebooted = nodes.get(1);
        rebooted.kill();
        rebooted.start();

        assertThat(rebooted.succeed("ls " + MANIFESTS)).isEmpty();
        assertThat(run("cluster status prod").toString())
                .containsIgnoringWhitespaces(
                        "restore has not finished",
                        "quorate " + command.replace(" --confirm prod", ""));
        run("backup now -c prod").expectRefusal(6, "has not finished");
        run("cluster forget prod --yes").expectRefusal(6, "has not finished");

        killAfter(command, "Started etcd");
        assertThat(run(command).expect(0).err()).contains("This resumes").doesNotContain("Stopped");
        assertServes("before-kill", "after-kill");
    }

    @Test
    @Order(3)
    void undoesAnUnfinishedRestoreWithoutLosingWrites() throws Exception {
        awaitStreaming();
        long target = create("target");
        awaitArchived(target);
        // As if the last restore had been run from another state directory.
        nodes.forEach(
                node -> node.succeed("echo unknown >/var/lib/etcd/member/quorate-incarnation"));
        // This keeps the restore from stopping the first API server.
        var command = QUORATE.start(restoreTo(target).split(" "));
        assertThat(
                        command.awaitCondition(() ->
                                !first.succeed(
                                                "ls -d /var/lib/etcd/quorate-staged-*/member ||"
                                                        + " true")
                                        .isEmpty()))
                .isTrue();
        first.succeed("systemd-run -u blocker flock /run/quorate-restore.lock sleep infinity");
        assertThat(
                        command.awaitCondition(
                                () -> nodes.getLast().run("pidof kube-apiserver").exitCode() != 0))
                .isTrue();
        command.kill();
        first.succeed("kill $(pgrep -f '^flock -w 120'); systemctl stop blocker");
        long unarchived = create("unarchived");

        first.succeed(
                "systemd-run -u writer --setenv KUBECONFIG=/etc/kubernetes/admin.conf sh -c 'while"
                        + " sleep 1; do kubectl create configmap written-$(date +%s) -o name"
                        + " >>/root/written; done'");

        run(UNDO).expect(0);

        var written = first.succeed("systemctl stop writer; cat /root/written").lines().toList();
        assertThat(kubernetes.kubectl(first, "get", "configmaps", "-o", "name").lines().toList())
                .containsAll(written);
        assertThat(written).isNotEmpty();
        assertServes("unarchived", "none");
        assertThat(create("after-unfinished")).isGreaterThan(unarchived);
    }

    @Test
    @Order(4)
    void restoresWhileEtcdIsDown() throws Exception {
        awaitStreaming();
        awaitArchived(create("archived"));
        for (var node : nodes) {
            node.succeed(
                    "pid=$(pidof etcd); kill -STOP $pid; for file in"
                        + " /var/lib/etcd/member/{snap/db,wal/*.wal}; do head -c 65536 /dev/urandom"
                        + " >$file; done; kill -9 $pid");
        }
        run("cluster status prod").expect(10);

        run(LATEST).expect(0);

        assertServes("archived", "none");
    }

    @Test
    @Order(6)
    void restoresAfterTheFirstNodeHasBootstrappedAClusterOfItsOwn() throws Exception {
        awaitStreaming();
        long target = create("before-loss");
        awaitArchived(target);
        for (var node : nodes) {
            node.succeed(
                    "systemctl stop kubelet; kill -9 $(pidof etcd kube-apiserver); rm -rf"
                            + " /var/lib/etcd/member");
        }
        // These are the flags that kubeadm writes.
        first.succeed(
                "sed -i '/initial-cluster-state/d; /--initial-cluster=/s/,.*//' %s/etcd.yaml"
                        .formatted(MANIFESTS));
        nodes.forEach(node -> node.succeed("systemctl start kubelet"));
        await(
                "the new cluster",
                () -> run("cluster status prod").out(),
                out -> out.contains("1/1 healthy"));

        var file = QUORATE.stateRoot().resolve("clusters/prod/cluster.yaml");
        var spec = Files.readString(file);
        Files.writeString(file, spec.replaceAll(" *- name: h[23]\n.*\n", ""));
        var alone = run(restoreTo(target));
        Files.writeString(file, spec);
        alone.expectRefusal(6, "vanished from the member list");

        run(restoreTo(target)).expect(0);

        assertServes("before-loss", "none");
    }

    @Test
    @Order(7)
    void recognizesAFinishedRestoreWhileANodeIsDown() throws Exception {
        nodes.getLast().kill();
        var state = ManagerState.open(QUORATE.stateRoot()).cluster("prod").orElseThrow();
        var finished = state.record();
        assertThat(finished.inPlace()).isPresent();
        assertThat(finished.state()).isEqualTo(ClusterRecord.State.ACTIVE);

        // As on a manager that was recovered from an escrow.
        state.write(finished.in(ClusterRecord.State.RESTORING));

        Awaitility.await().atMost(DEADLINE).until(() -> state.record().equals(finished));
    }

    private static String restoreTo(long revision) {
        return "restore run -c prod --to-revision %d --in-place --confirm prod".formatted(revision);
    }

    /// Also prints the command and its output, which the guide quotes.
    private static CommandRun run(String command) throws IOException, InterruptedException {
        var run = QUORATE.start(command.split(" ")).await(DEADLINE);
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }

    private static void killAfter(String command, String progress) throws IOException {
        var running = QUORATE.start(command.split(" "));
        assertThat(running.awaitCondition(() -> running.errors().contains(progress)))
                .as(running.errors())
                .isTrue();
        running.kill();
    }

    private static JsonNode json(String command) {
        return QUORATE.run((command + " -o json").split(" ")).json();
    }

    private static JsonNode status() {
        return json("cluster status prod");
    }

    private static void awaitStreaming() {
        await(
                "the archiver to stream",
                () -> json("backup status -c prod").path("archive"),
                status -> status.path("archiver").path("state").asString().equals("streaming"));
    }

    private static void awaitArchived(long revision) {
        await(
                "revision %d in the store".formatted(revision),
                () ->
                        QUORATE.run(
                                "restore",
                                "plan",
                                "-c",
                                "prod",
                                "--to-revision",
                                Long.toString(revision)),
                plan -> plan.exitCode() == 0);
    }

    /// Creates a ConfigMap and returns its revision. A write times out during a leader election.
    private long create(String name) {
        var command =
                "export KUBECONFIG=/etc/kubernetes/admin.conf; kubectl create configmap %1$s >&2; kubectl get configmap %1$s -o jsonpath={.metadata.resourceVersion}"
                        .formatted(name);
        return Long.parseLong(
                await("ConfigMap " + name, () -> first.run(command), run -> run.exitCode() == 0)
                        .out()
                        .strip());
    }

    /// Does not wait, because a restore ends only when every API server is ready.
    private void assertServes(String present, String absent) {
        for (var node : nodes) {
            assertThat(kubernetes.kubectl(node, "get", "configmaps", "-o", "name").lines())
                    .contains("configmap/" + present)
                    .doesNotContain("configmap/" + absent);
            assertThat(node.succeed("ls -A " + MANIFESTS).lines())
                    .containsExactly(
                            "etcd.yaml",
                            "kube-apiserver.yaml",
                            "kube-controller-manager.yaml",
                            "kube-scheduler.yaml");
        }
    }
}
