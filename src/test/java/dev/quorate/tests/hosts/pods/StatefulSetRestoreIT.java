package dev.quorate.tests.hosts.pods;

import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.PASSWORD;
import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.TLS;
import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.WAL_VOLUME;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.HelmRelease;
import dev.quorate.tests.support.hosts.PodCluster;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Restores a StatefulSet in place, from the chart's pod and from this machine.
class StatefulSetRestoreIT {
    private static final String NAMED =
            "{cluster: {spec: {external: {statefulSet: {name: etcd}}}}}";
    private static final String RIGHTS = "{rbac: {restoreStatefulSet: true}}";
    private static final String UNDO = "restore undo -c prod --confirm prod";
    private static final Duration DEADLINE = Duration.ofMinutes(5);

    @TempDir static Path directory;

    private static PodCluster kubernetes;

    @BeforeAll
    static void start() throws Exception {
        kubernetes = PodCluster.start(directory);
    }

    @AfterEach
    void deleteNamespaces() {
        kubernetes.deleteNamespaces();
    }

    @AfterAll
    static void stop() throws Exception {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @Test
    void restoresAndUndoesFromThePodWithTlsAPasswordAndEncryption() throws Exception {
        var etcd = kubernetes.etcd("undo", TLS, PASSWORD);
        var release = HelmRelease.of(kubernetes, etcd).encrypted().with(NAMED).with(RIGHTS);
        release.install();
        release.awaitArchived(etcd.revision());
        var cluster = clusterId(etcd);
        var first = write(etcd, release::replacePod);
        long good = etcd.revision();
        etcd.etcdctl("del", "--prefix", "writer/");
        etcd.etcdctl("put", "after", "the deletion");
        release.awaitArchived(etcd.revision());

        var restored =
                succeed(
                        release,
                        "restore run -c prod --in-place --confirm prod --to-revision " + good);

        assertThat(restored.err()).contains("every member matches").doesNotContain("warning");
        assertThat(etcd.losses(first)).isEmpty();
        assertThat(etcd.etcdctl("get", "after")).isEmpty();
        assertThat(clusterId(etcd)).as("the ID from the StatefulSet's token").isEqualTo(cluster);
        assertNothingRemains(etcd);

        etcd.etcdctl("put", "restored", "and written");
        release.with("{podAnnotations: {upgraded: 'yes'}}").install();
        succeed(release, UNDO);

        assertThat(etcd.etcdctl("get", "--prefix", "", "--keys-only").strip()).isEqualTo("after");

        succeed(release, UNDO);

        assertThat(etcd.losses(first)).isEmpty();
        assertThat(etcd.etcdctl("get", "restored")).contains("and written");
        release.awaitArchived(etcd.revision());
        assertThat(succeed(release, "cluster status prod").out())
                .contains("HEALTHY")
                .doesNotContain("outside Quorate");
        assertNothingRemains(etcd);

        release.uninstall();

        assertThat(etcd.losses(first)).isEmpty();
    }

    @Test
    void resumesInAnotherPodAndReplacesASeparateLog() throws Exception {
        var etcd = kubernetes.etcd("resume", WAL_VOLUME);
        var release = HelmRelease.of(kubernetes, etcd).with(NAMED).with(RIGHTS);
        release.install();
        release.awaitArchived(etcd.revision());
        var writer = write(etcd, () -> {});
        long good = etcd.revision();
        etcd.etcdctl("del", "--prefix", "writer/");
        release.awaitArchived(etcd.revision());
        etcd.etcdctl("put", "last", "write");
        plantPodWithTheLabelOfAJob(etcd);

        // The restore waits for this pod to disappear.
        kubectl(
                etcd,
                "patch pod etcd-0 -p '{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}'");
        var killed =
                CompletableFuture.supplyAsync(() ->
                        release.run(
                                ("restore run -c prod --in-place --confirm prod --to-revision "
                                                + good)
                                        .split(" ")));
        try {
            kubectl(etcd, "wait statefulset etcd --for 'jsonpath={.spec.replicas}=0' --timeout 4m");
            release.replacePod();
        } finally {
            kubectl(etcd, "patch pod etcd-0 -p '{\"metadata\":{\"finalizers\":null}}'");
        }
        assertThat(killed.get().exitCode()).isNotZero();

        var status = release.run("cluster", "status", "prod");
        var resume =
                Pattern.compile("quorate (restore run .*?)\\s+# resume it")
                        .matcher(status.out() + status.err());
        assertThat(resume.find()).as(status.toString()).isTrue();
        assertThat(succeed(release, resume.group(1) + " --confirm prod").err())
                .contains("every member matches");

        assertThat(etcd.losses(writer)).isEmpty();
        assertNothingRemains(etcd);

        // Without their Service, the members cannot find each other after the start.
        var service =
                kubectl(
                        etcd,
                        "get service etcd -o json | jq -c 'del(.metadata.resourceVersion,"
                                + " .metadata.uid)'");
        kubectl(etcd, "delete service etcd");
        // The pods are ready and may serve, although Quorate can no longer reach them.
        release.run(UNDO.split(" ")).expectRefusal(6, "--override silent-members");
        String overridden = UNDO + " --override silent-members --reason test";
        var undo = CompletableFuture.supplyAsync(() -> release.run(overridden.split(" ")));
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(2))
                .until(() ->
                        kubectl(etcd, "get statefulset etcd -o 'jsonpath={.metadata.annotations}'")
                                .matches(".*UNDO.*started.{2}:true.*"));
        release.replacePod();
        kubernetes.workstation().succeed("kubectl create -f - <<'E'\n%s\nE".formatted(service));
        assertThat(undo.get().err())
                .containsPattern("etcd-\\d +etcd-\\d +%d +exact +selected".formatted(good + 2));
        kubectl(etcd, "wait pod -l app=etcd --for condition=Ready --timeout 4m");
        // The preflight must not record the unfinished restore, which would suspend archiving.
        assertThat(succeed(release, "dr drill -c prod").err())
                .contains("Restore in place: not checked");
        etcd.etcdctl("put", "served", "since the start");
        release.run("cluster", "status", "prod");
        release.awaitArchived(etcd.revision());

        assertThat(succeed(release, UNDO).err()).contains("The restored members keep their data");

        assertThat(
                        etcd.etcdctl("get", "--prefix", "", "--keys-only")
                                .lines()
                                .filter(key -> !key.isEmpty()))
                .containsExactly("last", "served");
        assertNothingRemains(etcd);
    }

    /// Such an undo stops the members before it chooses its source. They run the newest etcd, whose
    /// tools the pod can only find in its image.
    @Test
    void undoesAnUnfinishedRestoreInAnotherPod() throws Exception {
        var etcd = kubernetes.etcd("unfinished", EtcdStatefulSet.Option.NEWEST);
        assertThat(etcd.etcdctl("endpoint", "status")).contains(EtcdTestBinaries.NEWEST);
        var release = HelmRelease.of(kubernetes, etcd).with(NAMED).with(RIGHTS);
        release.install();
        long before = etcd.revision();
        release.awaitArchived(before);
        etcd.etcdctl("put", "last", "write");
        // The restore waits for this pod to disappear.
        kubectl(
                etcd,
                "patch pod etcd-0 -p '{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}'");
        String restore = "restore run -c prod --in-place --confirm prod --to-revision " + before;
        var killed = CompletableFuture.supplyAsync(() -> release.run(restore.split(" ")));
        try {
            kubectl(etcd, "wait statefulset etcd --for 'jsonpath={.spec.replicas}=0' --timeout 4m");
            release.replacePod();
        } finally {
            kubectl(etcd, "patch pod etcd-0 -p '{\"metadata\":{\"finalizers\":null}}'");
        }
        assertThat(killed.get().exitCode()).isNotZero();

        assertThat(succeed(release, UNDO).err()).contains("Stopped etcd", "every member matches");

        assertThat(etcd.etcdctl("get", "last")).contains("write");
        assertNothingRemains(etcd);
    }

    /// The daemon has no API rights, so it learns of the restore only from the store.
    @Test
    void restoresFromAWorkstationWhileEtcdIsDown() throws Exception {
        var etcd = kubernetes.etcd("down", TLS, PASSWORD);
        var release = HelmRelease.of(kubernetes, etcd).with(NAMED);
        release.install();
        release.awaitArchived(etcd.revision());
        var writer = write(etcd, () -> {});
        release.awaitArchived(etcd.revision());
        release.run("restore", "undo", "-c", "prod")
                .expectRefusal(2, "rbac.restoreStatefulSet=true");
        kubectl(etcd, "scale statefulset etcd --replicas 0");
        kubectl(etcd, "wait pod -l app=etcd --for delete --timeout 3m");
        kubernetes
                .node()
                .succeed(
                        "rm -r /var/lib/volumes/%s/data-etcd-[01]/data"
                                .formatted(etcd.namespace()));

        kubectl(etcd, "scale deployment prod-quorate --replicas 0");
        kubectl(etcd, "wait pod -l app.kubernetes.io/component=daemon --for delete --timeout 3m");

        var shell = adoptHere(etcd);
        kubectl(etcd, "scale deployment prod-quorate --replicas 1");
        kubectl(etcd, "rollout status deployment prod-quorate --timeout 5m");
        kubectl(etcd, "scale statefulset etcd --replicas 1");
        shell.run("quorate restore run -c prod --latest --in-place --confirm prod")
                .expectRefusal(6, "PVC data-etcd-1 may belong to a member");
        kubectl(etcd, "scale statefulset etcd --replicas 0");
        // As in etcd's own example, the pods set no user. Bitnami's scripts leave these files.
        kubernetes.kubectl(
                "label", "namespace", etcd.namespace(), "pod-security.kubernetes.io/enforce-");
        kubectl(
                etcd,
                "patch statefulset etcd -p"
                    + " '{\"spec\":{\"template\":{\"spec\":{\"securityContext\":null,\"containers\":[{\"name\":\"etcd\",\"securityContext\":null}]}}}}'");
        var volume = etcd.volume("data-etcd-2");
        Files.createFile(volume.resolve("data/member_id"));
        Files.createFile(volume.resolve("member_removal.log"));

        assertThat(
                        shell.run("quorate restore run -c prod --latest --in-place --confirm prod")
                                .expect(0)
                                .err())
                .contains("every member matches")
                .doesNotContainPattern("warning: (?!the backup is uploaded unencrypted)");

        assertThat(etcd.losses(writer)).isEmpty();
        assertThat(volume.resolve("data/member_id")).doesNotExist();
        assertThat(volume.resolve("member_removal.log")).doesNotExist();
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() ->
                        assertThat(shell.run("quorate cluster status prod").out())
                                .contains("3/3 healthy"));
        assertNothingRemains(etcd);
        etcd.etcdctl("put", "archived", "by the pod");
        release.awaitArchived(etcd.revision());
        assertThat(succeed(release, "cluster status prod").out()).doesNotContain("outside Quorate");
        assertThat(
                        shell.succeed(
                                "quorate backup list -c prod -o json | jq '[.. | .lineage? |"
                                        + " strings] | unique | length'"))
                .isEqualTo("2");

        etcd.etcdctl("del", "archived");
        shell.succeed(
                "quorate restore keys -c prod --key archived --to-revision %d --into prod --yes"
                        .formatted(etcd.revision() - 1));

        assertThat(etcd.etcdctl("get", "archived")).contains("by the pod");
    }

    @Test
    void refusesBeforeAnyChangeAndRepairsAMemberWithTheRunbook() throws Exception {
        var etcd = kubernetes.etcd("refuse");
        var release = HelmRelease.of(kubernetes, etcd).with(NAMED).with(RIGHTS);
        release.install();
        release.awaitArchived(etcd.revision());
        var writer = write(etcd, () -> {});

        var runbook = succeed(release, "dr runbook -c prod").out();
        var repair =
                Pattern.compile("(?ms)^```sh\n(.*?)^```")
                        .matcher(
                                runbook.substring(
                                        runbook.indexOf("### Replace a member without Quorate"),
                                        runbook.indexOf("## Data was deleted")))
                        .results()
                        .map(block -> block.group(1))
                        .collect(Collectors.joining());
        kubernetes
                .node()
                .succeed(
                        "rm -r /var/lib/volumes/%s/data-etcd-2/data/member/wal"
                                .formatted(etcd.namespace()));
        kubectl(etcd, "delete pod etcd-2");
        kubectl(
                etcd,
                "wait pod etcd-2 --for create --for"
                    + " 'jsonpath={.status.containerStatuses[0].lastState.terminated.reason}=Error'"
                    + " --timeout 3m");
        // A new pod has never seen this member respond.
        release.replacePod();
        assertThat(release.run("cluster", "status", "prod").expect(3).out())
                .contains("DEGRADED", "2/3 healthy")
                .doesNotContain("at least");
        kubernetes
                .workstation()
                .succeed(repair.replace("FAILED_POD", "etcd-2").replace("HEALTHY_POD", "etcd-0"));

        assertThat(
                        writer.losses(
                                kubectl(
                                        etcd,
                                        "exec etcd-2 -- etcdctl get --prefix writer/ -w json")))
                .isEmpty();
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() ->
                        assertThat(release.run("cluster", "status", "prod").out())
                                .contains("3/3 healthy"));

        // Replacing the object keeps the pods, and OnDelete keeps them after a change of the
        // template.
        var original =
                kubectl(
                        etcd,
                        "get statefulset etcd -o json | jq -c 'del(.status,"
                            + " .metadata.resourceVersion, .metadata.uid) | .spec.updateStrategy ="
                            + " {type: \"OnDelete\"}'");
        var owner = kubectl(etcd, "get service etcd -o 'jsonpath={.metadata.uid}'");
        var container = ".spec.template.spec.containers[0]";
        var refusals =
                Map.of(
                        ".spec.persistentVolumeClaimRetentionPolicy.whenScaled = \"Delete\"",
                        "would delete their volumes",
                        ".spec.podManagementPolicy = \"OrderedReady\"",
                        "only its first pod would start",
                        ".metadata.ownerReferences = [{apiVersion: \"v1\", kind: \"Service\", name: \"etcd\", uid: \"%s\"}]"
                                .formatted(owner),
                        "its owner, Service etcd",
                        container + ".env += [{name: \"ETCD_DISASTER_RECOVERY\", value: \"yes\"}]",
                        "could replace the restored data",
                        container + ".command[2] = \"--data-dir=/var/lib/etcd/other\"",
                        "data is not in /var/lib/etcd/other");
        for (var refusal : refusals.entrySet()) {
            recreate(etcd, original, refusal.getKey());

            var refused =
                    release.run("restore run -c prod --latest --in-place --confirm prod".split(" "))
                            .expectRefusal(6, refusal.getValue());

            assertThat(
                            kubectl(
                                    etcd,
                                    "get statefulset etcd -o"
                                        + " 'jsonpath={.spec.replicas}{.metadata.annotations.quorate\\.dev/restore}'"))
                    .isEqualTo("3");
            assertNothingRemains(etcd);
            var remedy = Pattern.compile("kubectl -n \\S+ (patch|set) .*").matcher(refused.err());
            if (remedy.find()) {
                kubernetes.workstation().succeed(remedy.group());
                succeed(release, "restore run -c prod --latest --in-place --dry-run");
            }
        }
        // With OrderedReady, the controller neither creates nor deletes a pod while an earlier one
        // is not ready. The simulation has no model of that.
        recreate(
                etcd,
                original,
                ".spec.podManagementPolicy = \"OrderedReady\" | del(%s.readinessProbe)"
                        .formatted(container));
        assertThat(etcd.losses(writer)).isEmpty();

        etcd.etcdctl("put", "last", "write");
        release.awaitArchived(etcd.revision());
        kubernetes
                .node()
                .succeed(
                        "rm -r /var/lib/volumes/%s/data-etcd-[01]/data"
                                .formatted(etcd.namespace()));
        kubectl(etcd, "delete pod etcd-0 etcd-1");

        assertThat(succeed(release, "restore run -c prod --latest --in-place --confirm prod").err())
                .contains("every member matches");

        assertThat(etcd.losses(writer)).isEmpty();
        assertThat(etcd.etcdctl("get", "last")).contains("write");
    }

    /// Replaces the StatefulSet, and keeps its pods.
    ///
    /// @param change a jq filter for the original object
    private static void recreate(EtcdStatefulSet etcd, String original, String change) {
        kubectl(etcd, "delete statefulset etcd --cascade=orphan");
        kubernetes
                .workstation()
                .succeed("jq '%s' <<'E' | kubectl create -f -\n%s\nE".formatted(change, original));
    }

    /// Registers the release's cluster on this machine, as the guide describes.
    private static Workstation adoptHere(EtcdStatefulSet etcd) throws IOException {
        var shell =
                kubernetes
                        .workstation()
                        .with(
                                Map.of(
                                        "PATH", Quorate.binDirectory().toString(),
                                        "QUORATE_HOME",
                                                directory.resolve(etcd.namespace()).toString()));
        String command =
                Guide.read("docs/reference/helm.md")
                        .with("milvus", etcd.namespace())
                        .script("Restore from outside the cluster");
        CommandRun registered = shell.run(command).expect(0);
        assertThat(registered.toString())
                .contains("StatefulSet %s/etcd".formatted(etcd.namespace()))
                .doesNotContain("PRIVATE KEY");
        return shell;
    }

    /// Returns a stopped writer that wrote before, during and after an action.
    private static RecordingWriter write(EtcdStatefulSet etcd, Runnable action) throws Exception {
        try (var writer = etcd.writer()) {
            writer.awaitProgress();
            action.run();
            writer.awaitProgress();
            writer.stop();
            return writer;
        }
    }

    private static CommandRun succeed(HelmRelease release, String arguments) {
        return release.succeed(arguments.split(" "));
    }

    private static String kubectl(EtcdStatefulSet etcd, String arguments) {
        return kubernetes
                .workstation()
                .succeed("kubectl -n %s %s".formatted(etcd.namespace(), arguments));
    }

    /// The pod is listed before the Job's own, and has no volume, so a restore that used it would
    /// fail.
    private static void plantPodWithTheLabelOfAJob(EtcdStatefulSet etcd) {
        kubectl(
                etcd,
                """
                create -f - <<END
                apiVersion: v1
                kind: Pod
                metadata: {name: a-foreign-pod, labels: {job-name: quorate-restore-etcd-0}}
                spec:
                  terminationGracePeriodSeconds: 0
                  securityContext: {runAsNonRoot: true, runAsUser: 1001, seccompProfile: {type: RuntimeDefault}}
                  containers: [{name: volume, image: "%s", command: [sleep, 1h],
                    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]
                END
                """
                        .formatted(kubernetes.image()));
    }

    private static String clusterId(EtcdStatefulSet etcd) throws Exception {
        return etcd.etcdctl("get", "any", "-w", "fields").lines().findFirst().orElseThrow();
    }

    private static void assertNothingRemains(EtcdStatefulSet etcd) {
        assertThat(kubectl(etcd, "get jobs -o name")).isEmpty();
        kubectl(etcd, "wait pod -l quorate.dev/restore --for delete --timeout 2m");
        assertThat(
                        kubernetes
                                .node()
                                .succeed(
                                        "find /var/lib/volumes/%s -name 'quorate-staged-*'"
                                                .formatted(etcd.namespace())))
                .isEmpty();
    }
}
