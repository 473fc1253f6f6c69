package dev.quorate.tests.hosts.helm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.EtcdStatefulSet.Option;
import dev.quorate.tests.support.hosts.PodCluster;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Follows the guide for a crash-looping pod, without a store and under
/// `src/test/hosts/bitnami.sh`.
class PodRepairGuideIT {
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final List<String> PODS = List.of("etcd-0", "etcd-1", "etcd-2");

    @TempDir private Path directory;

    @AutoClose private PodCluster kubernetes;

    private EtcdStatefulSet etcd;
    private Guide page;

    @BeforeEach
    void start() throws Exception {
        kubernetes = PodCluster.start(directory);
        etcd = kubernetes.etcd("scripts", Option.BITNAMI_SCRIPTS, Option.PASSWORD);
        page =
                Guide.read("docs/guide/repair-pod.md")
                        .with("milvus", etcd.namespace())
                        .with("my-release-etcd", "etcd")
                        .with("REGISTRY/quorate", kubernetes.image().replace(":", ",image.tag="))
                        .with(
                                "./quorate-VERSION-chart.tgz",
                                Workstation.CHART + " --set etcd.passwordSecret=etcd-root");
        await().atMost(DEADLINE)
                .until(() -> PODS.stream().map(this::memberIdFile).allMatch(Files::exists));
    }

    @Test
    void repairsPodsWithoutProvokingBitnamisScripts() throws Exception {
        try (RecordingWriter writer = etcd.writer()) {
            writer.awaitProgress();

            repairsAnEmptiedVolumeWithThreeCommands();
            repairsARemovedMemberWhoseDataRemains();
            replacesButDoesNotStopAMemberWithAStopHook();

            writer.awaitProgress();
            writer.stop();
            for (String pod : PODS) {
                assertThat(
                                writer.losses(
                                        kubectl(
                                                "exec %s -- etcdctl get --prefix writer/ -w json"
                                                        .formatted(pod))))
                        .as(pod)
                        .isEmpty();
            }
        }
        assertThat(quorate("cluster status").expect(0).words())
                .contains("3/3 healthy", "the cluster is not backed up");
        assertThat(kubectl("get jobs -o name")).isEmpty();
        assertThat(kubectl("get pods -l app=etcd -o 'jsonpath={..finalizers}'")).isEmpty();

        scriptStillDeletesTheDataOfARemovedMember();
        blocksNoPodForLackOfAPassword();
    }

    private void blocksNoPodForLackOfAPassword() {
        kubectl(
                "exec etcd-0 -- sh -c 'echo other | etcdctl --command-timeout 30s user passwd root"
                        + " --interactive=false'");

        quorate("dr recover-quorum --confirm prod").expectRefusal(6, "etcd rejects Quorate");

        etcd.assertNothingRemains();
    }

    private void repairsAnEmptiedVolumeWithThreeCommands() throws IOException {
        // Without member_id, the stop hook leaves the member in the cluster.
        kubernetes
                .node()
                .succeed("rm -r /var/lib/volumes/%s/data-etcd-2/data".formatted(etcd.namespace()));
        kubectl("delete pod etcd-2");
        var reader = new PageReader(kubernetes.workstation()::run);
        reader.await(
                "kubectl logs -n %s etcd-2 --tail 1".formatted(etcd.namespace()),
                "has already been bootstrapped");

        assertThat(reader.follow(page, "1. Install Quorate")).contains("NO BACKUPS");
        CommandRun status = kubernetes.workstation().run(page.script("2. Find the cause"));
        System.out.println(status);
        assertThat(status.expect(3).words()).contains("etcd-2 has lost its data", "2/3 healthy");
        assertThat(status.err()).contains("quorate member replace etcd-2");
        assertThat(reader.follow(page, "3. Replace the member")).contains("3/3 members healthy");

        assertJoinedUndisturbed("etcd-2");
    }

    private void repairsARemovedMemberWhoseDataRemains() throws Exception {
        removeMember(Files.readString(memberIdFile("etcd-1")).strip());
        await().atMost(DEADLINE)
                .until(() -> events("etcd-1").contains("failed with a stale member_id"));

        replace("etcd-1");

        assertJoinedUndisturbed("etcd-1");
    }

    private void replacesButDoesNotStopAMemberWithAStopHook() throws IOException {
        quorate("member stop etcd-0 --yes").expectRefusal(6, "stop hook");
        quorate("member restart etcd-0 --yes").expectRefusal(6, "stop hook");
        assertThat(events("etcd-0")).doesNotContain("stop hook");

        replace("etcd-0");

        assertThat(events("etcd-0"))
                .as("the pod was stopped while its member was still listed")
                .contains("removed the member in the stop hook");
        assertJoinedUndisturbed("etcd-0");
    }

    /// Shows that the repairs have avoided a real danger.
    private void scriptStillDeletesTheDataOfARemovedMember() throws Exception {
        removeMember(
                etcd.etcdctl("member", "list")
                        .replaceFirst("(?s).*\\b(\\w+), started, etcd-2,.*", "$1"));
        await().atMost(DEADLINE)
                .until(() -> events("etcd-2").contains("because the peers have rejected"));

        await().atMost(DEADLINE).until(() -> Files.exists(memberIdFile("etcd-2")));
        kubectl("delete pod etcd-2");
        await().atMost(DEADLINE)
                .until(() -> events("etcd-2").contains("because the stop hook has removed"));
        kubectl("wait pod -l app=etcd --for condition=Ready --timeout 4m");
    }

    /// Retries, because etcd refuses changes until the members have been connected for 5s.
    private void removeMember(String id) {
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> !etcd.etcdctl("member", "remove", id).isEmpty());
    }

    private void replace(String pod) {
        CommandRun run = quorate("member replace %s --yes".formatted(pod)).expect(0);
        System.out.println(run);
        assertThat(run.toString()).contains("3/3 members healthy");
    }

    /// Asserts that the script has kept Quorate's learner, and that the old data is in quarantine.
    private void assertJoinedUndisturbed(String pod) throws IOException {
        assertThat(events(pod)).doesNotContain("deleted the data");
        assertThat(kubectl("logs " + pod)).doesNotContain("event: ");
        assertThat(kubectl("get pod %s -o 'jsonpath={..restartCount}'".formatted(pod)))
                .isEqualTo("0");
        assertThat(memberIdFile(pod))
                .as("with it, the stop hook removes a slow learner")
                .doesNotExist();
        assertThat(etcd.volume("data-" + pod))
                .isDirectoryRecursivelyContaining("glob:**/quarantine-*/member/snap/db");
    }

    private Path memberIdFile(String pod) {
        return etcd.volume("data-" + pod).resolve("data/member_id");
    }

    private String events(String pod) throws IOException {
        return Files.readString(etcd.volume("data-" + pod).resolve("events"));
    }

    private CommandRun quorate(String arguments) {
        return kubernetes
                .workstation()
                .run(
                        "kubectl exec -n %s deploy/prod-quorate -- quorate %s -c prod"
                                .formatted(etcd.namespace(), arguments));
    }

    private String kubectl(String arguments) {
        return kubernetes
                .workstation()
                .succeed("kubectl -n %s %s".formatted(etcd.namespace(), arguments));
    }
}
