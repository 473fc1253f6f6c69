package dev.quorate.tests.hosts.pods;

import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.TLS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.observe.NodeView;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.PlainMember;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.RunningCommand;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Repairs the pod `etcd-2` of a plain StatefulSet with TLS, under a writer that accounts for every
/// write.
@Execution(ExecutionMode.SAME_THREAD)
@SuppressWarnings("NullAway.Init")
class StatefulSetRepairIT {
    private static final String REPLACE = "member replace etcd-2";

    @TempDir static Path directory;
    @AutoClose private static PodCluster kubernetes;
    private static EtcdStatefulSet etcd;

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();
    @RegisterExtension private final Quorate other = Quorate.offlineForEachTest();
    @TempDir private Path files;
    @AutoClose private RecordingWriter writer;

    @BeforeAll
    static void startPods() throws Exception {
        kubernetes = PodCluster.start(directory);
        etcd = kubernetes.etcd("repair", TLS);
    }

    @BeforeEach
    void register() throws IOException {
        etcd.register(quorate, files, kubernetes.kubeconfig());
        // A write to a pod that has a cluster of its own is not a write to this cluster.
        writer =
                RecordingWriter.to(
                        List.of(etcd.endpoints().get(0), etcd.endpoints().get(1)),
                        etcd.credentials());
        writer.awaitProgress();
    }

    @AfterEach
    void checkEveryWriteOnTheRepairedMember() throws Exception {
        writer.awaitProgress();
        writer.stop();
        assertThat(run("cluster status").out()).contains("3/3 healthy");
        String stored =
                etcd.kubectl(
                        "exec etcd-2 -- etcdctl --cacert /tls/ca.crt --cert /tls/tls.crt --key"
                            + " /tls/tls.key --endpoints https://127.0.0.1:2379 --command-timeout"
                            + " 30s get --prefix writer/ -w json");
        assertThat(writer.losses(stored)).isEmpty();
        assertThat(
                        etcd.kubectl(
                                "get statefulset etcd -o"
                                    + " 'jsonpath={.spec.replicas}{.metadata.annotations.quorate\\.dev/restore}'"))
                .isEqualTo("3");
        etcd.assertNothingRemains();
    }

    @Test
    void repairsReplacedClaimOnlyWithItsRightsAndOutsideARollout() throws Exception {
        etcd.kubectl("delete pvc data-etcd-2 --wait=false");
        etcd.kubectl("delete pod etcd-2");
        kubernetes.kubectl("delete", "pv", etcd.namespace() + "-data-etcd-2");
        onVolume("cd ..; rm -r data-etcd-2");
        kubernetes.volume(etcd.namespace(), "data-etcd-2");
        awaitStatus("etcd-2 has lost its data", "quorate " + REPLACE);
        String members = memberList();

        etcd.register(other, files, withoutPatch());
        other.run("member", "replace", "etcd-2", "-c", "prod", "--yes")
                .expectRefusal(6, "may not patch pods");
        // The rollout begins with the last pod, which does not get ready.
        etcd.kubectl("rollout restart statefulset etcd");
        awaitStatus("rollout");
        CommandRun refused = run(REPLACE + " --yes").expectRefusal(6, "a rollout is in progress");
        assertThat(memberList()).isEqualTo(members);
        etcd.assertNothingRemains();

        runPrinted(refused, "kubectl .* patch statefulset .*");
        run(REPLACE + " --yes").expect(0);
    }

    @Test
    void quarantinesACorruptDatabaseAndResumesWithoutState() throws Exception {
        whileBlocked(
                "dd if=/dev/urandom of=data/member/snap/db bs=4K seek=2 count=64 conv=notrunc;"
                        + " touch data/member/damaged");
        awaitStatus("corrupt", "quorate " + REPLACE);

        RunningCommand killed = quorate.start("member", "replace", "etcd-2", "-c", "prod", "--yes");
        assertThat(killed.awaitCondition(() -> killed.errors().contains("✔ Added")))
                .as(killed.errors())
                .isTrue();
        killed.kill();
        etcd.register(other, files, kubernetes.kubeconfig());
        other.succeed("member", "replace", "etcd-2", "-c", "prod", "--yes");

        assertThat(onVolume("ls quarantine-*/member/damaged").lines()).hasSize(1);
    }

    @Test
    void rejoinsARemovedMemberThatKeptItsData() throws Exception {
        String id =
                memberList()
                        .lines()
                        .filter(line -> line.contains(", etcd-2,"))
                        .findFirst()
                        .orElseThrow()
                        .split(",", 2)[0];
        // etcd refuses changes until the members have been connected for 5s.
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> !etcd.etcdctl("member", "remove", id).isEmpty());
        awaitStatus("removed", "quorate " + REPLACE);

        run(REPLACE + " --yes").expect(0);

        assertThat(memberList()).doesNotContain(id);
    }

    @Test
    void saysThatThePodsOwnClusterHasAcceptedWrites() throws Exception {
        Path own = files.resolve("own");
        try (var alone = PlainMember.create(AdoptedRelease.binaries(), own)) {
            alone.put("only here");
        }
        Path volume = etcd.volume("data-etcd-2");
        whileBlocked(
                "rm -r data/member",
                () -> {
                    kubernetes
                            .workstation()
                            .succeed("cp -r %s/data/member %s/data".formatted(own, volume));
                    onVolume("chown -R 1001:1001 data");
                });
        awaitStatus("separate cluster", "quorate " + REPLACE);

        // The Service may lead a new Quorate to just this pod.
        etcd.register(
                other,
                files,
                kubernetes.kubeconfig(),
                "etcd-2.etcd.%s.svc.cluster.local".formatted(etcd.namespace()));
        assertThat(other.succeed("member", "replace", "etcd-2", "-c", "prod", "--yes").err())
                .containsIgnoringWhitespaces("has accepted writes up to revision 2");
    }

    private void whileBlocked(String command) {
        whileBlocked(command, () -> {});
    }

    /// Changes the volume, and releases the pod as an operator does when Quorate is gone.
    private void whileBlocked(String command, Runnable then) {
        run("member stop etcd-2 --yes").expect(0);
        onVolume(command);
        then.run();
        kubernetes
                .workstation()
                .succeed(
                        NodeView.PodView.release("kubectl -n " + etcd.namespace(), "etcd-2")
                                .text());
    }

    private static String onVolume(String command) {
        return kubernetes
                .node()
                .succeed(
                        "cd /var/lib/volumes/%s/data-etcd-2; %s"
                                .formatted(etcd.namespace(), command));
    }

    private static String memberList() throws IOException, InterruptedException {
        return etcd.etcdctl("member", "list");
    }

    /// Returns the kubeconfig of an account that may do everything but patch.
    private Path withoutPatch() throws IOException {
        etcd.kubectl("create serviceaccount limited");
        etcd.kubectl(
                "create role limited --verb get,list,create,delete --resource"
                        + " statefulsets,pods,pods/exec,pods/log,pods/portforward,pvc,jobs");
        etcd.kubectl(
                "create rolebinding limited --role limited --serviceaccount %s:limited"
                        .formatted(etcd.namespace()));
        Path file = Files.copy(kubernetes.kubeconfig(), files.resolve("limited.conf"));
        String config = "--kubeconfig=" + file;
        kubernetes.kubectl(
                config,
                "config",
                "set-credentials",
                "limited",
                "--token=" + etcd.kubectl("create token limited"));
        kubernetes.kubectl(config, "config", "set-context", "--current", "--user=limited");
        return file;
    }

    private static void runPrinted(CommandRun run, String pattern) {
        Matcher command = Pattern.compile(pattern).matcher(run.err());
        assertThat(command.find()).as(run.toString()).isTrue();
        kubernetes.workstation().succeed(command.group());
    }

    private void awaitStatus(String... texts) {
        await().atMost(Duration.ofMinutes(4))
                .pollInterval(Duration.ofSeconds(3))
                .pollInSameThread()
                .untilAsserted(() -> {
                    CommandRun status = run("cluster status");
                    assertThat(status.out() + status.err()).containsIgnoringWhitespaces(texts);
                });
    }

    /// Also prints the command and its output, which the guide quotes.
    private CommandRun run(String command) {
        CommandRun run = quorate.run((command + " -c prod").split(" "));
        System.out.printf("$ quorate %s -c prod%n%s%s%n", command, run.err(), run.out());
        return run;
    }
}
