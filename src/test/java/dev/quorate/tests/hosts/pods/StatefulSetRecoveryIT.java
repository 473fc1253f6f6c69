package dev.quorate.tests.hosts.pods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.app.wiring.Ports;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.PodCluster;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;

/// Recovers the quorum of a StatefulSet that has no backup, from the volume of one pod.
@Execution(ExecutionMode.SAME_THREAD)
@SuppressWarnings("NullAway.Init")
class StatefulSetRecoveryIT {
    private static final String RECOVER = "dr recover-quorum";
    private static final String CONFIRMED = RECOVER + " --confirm prod";
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    @TempDir static Path directory;
    @AutoClose private static PodCluster kubernetes;

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();
    @RegisterExtension private final Quorate withoutState = Quorate.offlineForEachTest();
    @TempDir private Path files;
    @AutoClose private RecordingWriter writer;

    private EtcdStatefulSet etcd;

    @BeforeAll
    static void startNode() throws Exception {
        kubernetes = PodCluster.start(directory);
    }

    @BeforeEach
    void startPods() throws IOException {
        etcd = kubernetes.etcd("recovery");
        etcd.register(quorate, files, kubernetes.kubeconfig());
        writer = etcd.writer();
    }

    /// A blocked pod would keep the namespace.
    @AfterEach
    void deleteNamespace() {
        etcd.kubectl("delete statefulset etcd --wait=false");
        blocked().forEach(this::release);
        kubernetes.deleteNamespaces();
    }

    @Test
    void recoversFromTheSurvivorWhileTwoEmptiedPodsServeWithItsClusterId() throws Exception {
        run(quorate, "member replace etcd-2 --yes").expect(0);
        run(quorate, CONFIRMED).expectRefusal(6, "has quorum");
        block("etcd-0");
        writer.awaitProgress();
        List.of("etcd-1", "etcd-2").forEach(this::block);
        writer.stop();
        List.of("etcd-0", "etcd-1").forEach(this::emptyAndRelease);
        await().atMost(DEADLINE).untilAsserted(() -> etcd.etcdctl("put", "only-in-empty", "1"));
        release("etcd-2");
        awaitRunning("etcd-2");

        assertThat(run(quorate, RECOVER + " --dry-run").expect(0).toString())
                .containsIgnoringWhitespaces("Would first block pod etcd-2", "from etcd-2");
        run(quorate, RECOVER).expectRefusal(7, "not interactive");
        assertThat(blocked()).isEmpty();

        assertThat(answering("prod", "no").toString())
                .containsIgnoringWhitespaces(
                        "cluster that has started empty on etcd-0, etcd-1 are lost",
                        "canceled",
                        "keeps pod etcd-2 blocked",
                        "can destroy its data");
        assertThat(blocked()).containsExactly("etcd-2");
        run(quorate, "cluster status");
        run(quorate, "member replace etcd-2 --yes").expectRefusal(6, "only copy", RECOVER);
        run(quorate, "member start etcd-2 --yes").expectRefusal(6, "only copy", RECOVER);

        etcd.register(withoutState, files, kubernetes.kubeconfig());
        assertThat(run(withoutState, CONFIRMED).expect(0).toString())
                .containsIgnoringWhitespaces("(3 members)", "started empty");

        assertThat(etcd.losses(writer)).isEmpty();
        assertThat(etcd.etcdctl("get", "only-in-empty")).isBlank();
        etcd.assertNothingRemains();
    }

    @Test
    void leavesOutAPodOnADeadNodeOnlyWithTheOverride() throws Exception {
        moveLastPodToDeadNode();
        writer.awaitProgress();
        block("etcd-1");
        writer.stop();
        emptyAndRelease("etcd-1");
        awaitRunning("etcd-1");

        run(quorate, CONFIRMED)
                .expectRefusal(
                        15,
                        "does not confirm that pod etcd-2 has stopped",
                        "--override unreachable-hosts");
        assertThat(blocked()).containsExactly("etcd-0", "etcd-1", "etcd-2");
        run(quorate, "member start etcd-0 --yes").expectRefusal(6, "can destroy its data");

        assertThat(
                        run(quorate, CONFIRMED + " --override unreachable-hosts --reason off")
                                .expect(0)
                                .toString())
                .containsIgnoringWhitespaces("(2 members)", "member replace etcd-2");
        assertThat(etcd.losses(writer)).isEmpty();
        assertThat(blocked()).containsExactly("etcd-2");

        // The volume is back, with a log that is longer than that of the new cluster.
        assertThat(run(quorate, "cluster status").toString())
                .contains("quorate member replace etcd-2")
                .doesNotContain("recover-quorum");
        run(quorate, "member replace etcd-2 --yes").expect(0);
        assertThat(run(quorate, "cluster status").out()).contains("3/3 healthy");
        etcd.assertNothingRemains();
    }

    /// Replaces `etcd-2` with a pod on a node that has no kubelet. Without the finalizer,
    /// Kubernetes would delete that pod, because the node does not exist.
    private void moveLastPodToDeadNode() throws IOException {
        etcd.kubectl(
                """
                get pod etcd-2 -o json | jq '.metadata |= {name, labels, finalizers: ["%s"]} | del(.status)
                    | .spec += {nodeName: "dead", terminationGracePeriodSeconds: 1}' >%s\
                """
                        .formatted(NodeView.PodView.FINALIZER, files.resolve("pod.json")));
        etcd.kubectl("scale statefulset etcd --replicas 2");
        etcd.kubectl("wait --for delete pod/etcd-2 --timeout 2m");
        etcd.kubectl("create -f " + files.resolve("pod.json"));
        etcd.kubectl("scale statefulset etcd --replicas 3");
        etcd.kubectl("delete pod etcd-2 --wait=false");
    }

    private void block(String pod) {
        etcd.kubectl(
                "patch pod %s -p '{\"metadata\":{\"finalizers\":[\"%s\"]}}'"
                        .formatted(pod, NodeView.PodView.FINALIZER));
        etcd.kubectl("delete pod --wait=false " + pod);
        await().atMost(DEADLINE).until(() -> phase(pod).matches("Failed|Succeeded"));
    }

    private void awaitRunning(String pod) {
        await().atMost(DEADLINE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(phase(pod)).isEqualTo("Running"));
    }

    private String phase(String pod) {
        return etcd.kubectl("get pod %s -o 'jsonpath={.status.phase}'".formatted(pod));
    }

    private void emptyAndRelease(String pod) {
        kubernetes
                .node()
                .succeed("rm -r /var/lib/volumes/%s/data-%s/data".formatted(etcd.namespace(), pod));
        release(pod);
    }

    private void release(String pod) {
        kubernetes
                .workstation()
                .succeed(NodeView.PodView.release("kubectl -n " + etcd.namespace(), pod).text());
    }

    private List<String> blocked() {
        return etcd.kubectl(
                        "get pods -l app=etcd -o 'jsonpath={range"
                            + " .items[?(@.metadata.finalizers)]}{.metadata.name}{\"\\n\"}{end}'")
                .lines()
                .toList();
    }

    /// Runs the recovery on a terminal.
    private CommandRun answering(String... answers) {
        var remaining = new ArrayDeque<>(List.of(answers));
        InstantSource clock = InstantSource.system();
        return printed(
                new InProcessCli(quorate.stateRoot(), clock, AdoptedRelease.OFFLINE)
                        .execute(
                                _ -> remaining.remove(),
                                all -> Ports.system(all, clock),
                                (RECOVER + " -c prod").split(" ")));
    }

    private static CommandRun run(Quorate manager, String command) {
        return printed(manager.run((command + " -c prod").split(" ")));
    }

    /// Prints a command and its output, which the guide quotes.
    private static CommandRun printed(CommandRun run) {
        System.out.printf("$ quorate %s%n%s%s%n", run.command(), run.err(), run.out());
        return run;
    }
}
