package dev.quorate.tests.hosts.helm;

import static dev.quorate.tests.local.adoption.SnapshotComparison.getAll;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keys;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keysIn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.EtcdStatefulSet.Option;
import dev.quorate.tests.support.hosts.HelmRelease;
import dev.quorate.tests.support.hosts.PodCluster;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// Installs the chart on a real Kubernetes node, and runs the commands that its notes print.
class HelmInstallIT {
    @TempDir private static Path directory;

    @AutoClose private static PodCluster kubernetes;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @BeforeAll
    static void startNode() throws Exception {
        kubernetes = PodCluster.start(directory);
    }

    @AfterEach
    void deleteNamespaces() {
        kubernetes.deleteNamespaces();
    }

    @Test
    void archivesEveryWriteAcrossPodLossUpgradeAndReinstallation() throws Exception {
        var etcd = kubernetes.etcd("lifecycle", Option.TLS, Option.PASSWORD);
        var release =
                HelmRelease.of(kubernetes, etcd)
                        .encrypted()
                        .with(
                                "cluster: {spec: {external: {endpoints: ['https://etcd.%s.svc:2379']}}}"
                                        .formatted(etcd.namespace()));
        var notes = release.install();
        release.awaitArchived(etcd.revision());
        assertThat(runPrinted(notes, "helm test"))
                .contains("Succeeded", "verified against the cluster");
        assertThat(runPrinted(notes, "kubectl exec")).contains("3/3 healthy");

        try (var writer = etcd.writer()) {
            release.replacePod("--grace-period=1");
            release.awaitArchived(etcd.revision());

            var upgraded = release.with("cluster: {spec: {objectives: {rpo: 17m}}}").install();
            release.awaitArchived(etcd.revision());
            assertThat(release.run("cluster", "status", "prod").words()).contains("objective 17m");
            assertThat(printed(upgraded, "quorate restore"))
                    .isEqualTo(printed(notes, "quorate restore"));

            release.uninstall();
            writer.awaitProgress();
            assertThat(printed(release.install(), "quorate restore"))
                    .isEqualTo(printed(notes, "quorate restore"));

            writer.stop();
            release.awaitArchived(etcd.revision());
            assertThat(etcd.losses(writer)).isEmpty();
        }
        assertThat(release.succeed("dr", "drill", "-c", "prod").out())
                .containsIgnoringCase("passed");
        assertThat(release.succeed("backup", "status", "-c", "prod").out())
                .doesNotContainIgnoringCase("gap");
        release.uninstall();

        runPrinted(notes, "quorate restore");
        var password = Files.readString(etcd.credentials().login().orElseThrow().passwordFile());
        assertThat(keysIn(directory.resolve("prod.db"), directory, "--user=root:" + password))
                .isEqualTo(keys(etcd.etcdctl(getAll(0))));
        runPrinted(notes, "(umask");
        assertThat(directory.resolve("key.pem")).content().contains("PRIVATE KEY");
    }

    @Test
    void followsTheStartPage() throws Exception {
        var etcd = kubernetes.etcd("page");
        String namespace = etcd.namespace();
        Workstation shell = workstation();
        var reader = new PageReader(shell::run);
        String store = "s3://etcd-backups/" + namespace;
        String endpoint = kubernetes.minio().endpoint().toString();
        Guide page =
                Guide.read("docs/start/helm.md")
                        .with("milvus", namespace)
                        .with("my-release-etcd", "etcd")
                        .with("REGISTRY/quorate}", kubernetes.image().replace(":", ", tag: ") + "}")
                        .with("./quorate-VERSION-chart.tgz", Workstation.CHART)
                        .with("s3://etcd-backups", store)
                        .with(
                                "--store ",
                                "--s3-endpoint %s --s3-path-style --store ".formatted(endpoint))
                        .with("# s3:", "s3:")
                        .with("https://minio.example.com:9000", endpoint);
        etcd.etcdctl("put", "/app/greeting", "hello");

        reader.follow(page, "Create the keys");
        String kit = Files.readString(directory.resolve("prod.kit"));
        Files.writeString(directory.resolve("values.yaml"), page.withRecipientsOf(kit).yaml());
        reader.follow(page, "Install the chart");
        assertThat(reader.follow(page, "Check that backups work"))
                .contains("verified against the cluster", "3/3 healthy", "encrypted");
        assertThat(reader.follow(page, "Move the kit and test it")).contains("Drill passed");
        try (var receiver = new Receiver(kubernetes.minio().endpoint().getHost())) {
            reader.follow(receiver.fill(page), "Prepare for production");
            receiver.awaitTestAndHeartbeat();
        }

        Files.writeString(directory.resolve("prod.kit"), kit);
        etcd.etcdctl("del", "/app/greeting");
        long deletion = etcd.revision();
        reader.follow(page, "When something fails");
        reader.await(
                "quorate backup log -c prod --deleted /app/ --recovery-kit prod.kit",
                "/app/greeting");
        reader.follow(page.with("REVISIONS", deletion), "Keys were deleted");
        assertThat(etcd.etcdctl("get", "/app/greeting")).contains("hello");

        shell.succeed("helm test prod -n " + namespace);
        shell.succeed(
                """
                helm uninstall prod -n %1$s
                kubectl wait -n %1$s pod -l app.kubernetes.io/component=daemon --for=delete --timeout=3m
                kubectl delete -n %1$s secret signing-key store
                """
                        .formatted(namespace));
        reader.follow(page, "Kubernetes is lost");
        reader.run(page.section("Create the keys").scripts().getLast());
        reader.follow(page, "Install the chart");
        reader.follow(page, "When something fails");
        assertThat(reader.follow(page, "Quorum or all data is lost"))
                .contains("every member matches");
        assertThat(etcd.etcdctl("get", "/app/greeting")).contains("hello");
        reader.await(
                "kubectl exec -n %s deploy/prod-quorate -- quorate cluster status -c prod"
                        .formatted(namespace),
                "HEALTHY");
        shell.succeed("rm prod.kit key.pem");
    }

    @Test
    void cronJobOfTheGuideContinuesItsBackups() throws Exception {
        var etcd = kubernetes.etcd("cron");
        String store = "s3://etcd-backups/" + etcd.namespace();
        Guide guide =
                Guide.read("docs/guide/schedules.md")
                        .section("As a Kubernetes CronJob")
                        .with("kubectl create", "kubectl -n %s create".formatted(etcd.namespace()))
                        .with("--to-file key.pem", "--to-file cron.pem")
                        .with("--from-file=key.pem", "--from-file=key.pem=cron.pem")
                        .with("=ACCESS_KEY", "=" + MinioServer.ROOT.accessKeyId())
                        .with("=SECRET_KEY", "=" + MinioServer.ROOT.secretAccessKey())
                        .with("image: IMAGE", "image: " + kubernetes.image())
                        .with(
                                "BACKUP_RECIPIENT",
                                AgeIdentities.of(List.of(AgeIdentities.generate()))
                                        .recipients()
                                        .texts()
                                        .getFirst())
                        .with(
                                "store: s3://etcd-backups",
                                "store: %s\n        s3: {endpoint: '%s', pathStyle: true}"
                                        .formatted(store, kubernetes.minio().endpoint()));
        workstation().succeed(guide.scripts().getFirst());
        etcd.kubectl("apply -f " + Files.writeString(directory.resolve("cron.yaml"), guide.yaml()));

        for (String job : List.of("first", "second")) {
            etcd.kubectl("create job %s --from cronjob/quorate".formatted(job));
            etcd.kubectl("wait --for condition=complete --timeout 3m job/" + job);
            assertThat(etcd.kubectl("logs job/" + job))
                    .contains("prod: snapshot: backup")
                    .doesNotContain("warning: prod");
        }
    }

    @Test
    void restoresBitnamisChartWithAssignedUserIds() throws Exception {
        var etcd = kubernetes.etcd("bitnami", Option.BITNAMI);
        var namespace = etcd.namespace();
        var shell = kubernetes.workstation();
        var release =
                new HelmRelease(kubernetes, namespace)
                        .with(
                                "{podSecurityContext: null, cluster: {spec: {external:"
                                        + " {statefulSet: {name: etcd}}}}}");

        release.install();
        assertThat(
                        kubernetes.kubectl(
                                "-n", namespace, "get", "configmap", "prod-quorate", "-o", "yaml"))
                .contains("http://etcd-headless.%s.svc:2379".formatted(namespace));
        assertThat(
                        shell.run(
                                        "helm upgrade prod $CHART --reuse-values --set"
                                            + " cluster.spec.external.statefulSet.name=other -n "
                                                + namespace)
                                .expect(1)
                                .err())
                .contains("has no StatefulSet \"other\" (found: etcd)");
        assertThat(
                        shell.run(
                                        "helm upgrade prod $CHART --set"
                                            + " rbac.restoreStatefulSet=true,cluster.spec.external.statefulSet.name=etcd"
                                            + " -n "
                                                + namespace)
                                .expect(1)
                                .err())
                .contains("this release backs up to s3://", "--reuse-values");

        // OpenShift assigns such IDs.
        release.with(
                        "podSecurityContext: {runAsUser: 1000680000, runAsGroup: 0, fsGroup:"
                                + " 1000680000}")
                .with("rbac: {restoreStatefulSet: true}")
                .install();
        etcd.etcdctl("put", "key", "before");
        assertThat(shell.succeed("helm test prod --logs -n " + namespace))
                .contains("verified against the cluster");

        restoresUntilTheServiceResponds(etcd);
        stopsWithTheLogOfCrashingPodsAndResumes(etcd);
    }

    private static void restoresUntilTheServiceResponds(EtcdStatefulSet etcd) throws Exception {
        var restore =
                "restore run -c prod --in-place --confirm prod -o json --to-revision "
                        + etcd.revision();
        etcd.etcdctl("put", "key", "after");
        var reported = new AtomicLong();

        Duration outage =
                etcd.serviceOutageDuring(() ->
                        reported.set(
                                Math.round(
                                        inPod(etcd, restore)
                                                .expect(0)
                                                .json()
                                                .findPath("outageSeconds")
                                                .asDouble())));

        assertAllPodsAreReady(etcd);
        assertThat(Duration.ofSeconds(reported.get())).isCloseTo(outage, Duration.ofSeconds(10));
        assertThat(etcd.etcdctl("get", "key")).contains("before");
    }

    private static void stopsWithTheLogOfCrashingPodsAndResumes(EtcdStatefulSet etcd)
            throws Exception {
        var undo = "restore undo -c prod --confirm prod";
        var files = "/var/lib/volumes/%s/data-etcd-{1,2}/fail".formatted(etcd.namespace());
        kubernetes.node().succeed("touch " + files);

        String error = inPod(etcd, undo).expect(6).err();

        assertThat(error)
                .contains(
                        "container etcd of pod etcd-1 has exited",
                        "with code 7",
                        "ERROR the start script failed",
                        "quorate restore undo");
        assertThat(
                        kubernetes
                                .workstation()
                                .succeed(error.replaceFirst("(?s).*(kubectl [^\n]*).*", "$1")))
                .contains("the start script failed");

        kubernetes.node().succeed("rm " + files);
        assertThat(inPod(etcd, undo).expect(0).err()).contains("every member matches");
        assertAllPodsAreReady(etcd);
        assertThat(etcd.etcdctl("get", "key")).contains("after");
    }

    private static void assertAllPodsAreReady(EtcdStatefulSet etcd) {
        assertThat(
                        kubernetes.kubectl(
                                "-n",
                                etcd.namespace(),
                                "get",
                                "pods",
                                "-l",
                                "app=etcd",
                                "-o",
                                "jsonpath={..containerStatuses[0].ready}"))
                .isEqualTo("true true true");
    }

    private static CommandRun inPod(EtcdStatefulSet etcd, String arguments) {
        return kubernetes
                .workstation()
                .run(
                        "kubectl exec -n %s deploy/prod-quorate -- quorate %s"
                                .formatted(etcd.namespace(), arguments));
    }

    @Test
    void keepsRunningAndFailsTheTestWhileEtcdAndTheStoreAreUnreachable() throws Exception {
        var namespace = kubernetes.namespace("outage");
        var shell = workstation();
        var fingerprint =
                shell.succeed("quorate certs signing-key --to-file own.pem")
                        .replaceAll("(?s).*(SHA256:\\S+).*", "$1");
        kubernetes.volume(namespace, "state");
        shell.succeed(
                """
                kubectl -n %1$s create secret generic own-key --from-file=key.pem=own.pem
                kubectl -n %1$s create -f - <<<'{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "state"},
                  "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}'
                """
                        .formatted(namespace));
        var release =
                new HelmRelease(kubernetes, namespace)
                        .with(
                                """
                                signingKey: {existingSecret: own-key}
                                persistence: {existingClaim: state}
                                cluster: {spec: {external: {endpoints: ["http://127.0.0.1:2379"]}, backup: {s3: {endpoint: "http://127.0.0.1:9000"}}}}
                                """);

        var notes = release.install();
        var invalid =
                shell.run(
                        "helm upgrade prod $CHART --reuse-values --set"
                                + " 'cluster.spec.backup.snapshots.cron=61 * * * *' -n "
                                + namespace);

        assertThat(invalid.expect(1).err())
                .contains("invalid value: cluster.spec.backup.snapshots.cron: minute 61");
        assertThat(notes).contains("--trust " + fingerprint);
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() ->
                        assertThat(release.log())
                                .contains(
                                        "127.0.0.1:2379", "127.0.0.1:9000", "Connection refused"));
        // Each condition is logged once, and the volume keeps it.
        release.replacePod();
        assertThat(release.run("cluster", "status", "prod", "-o", "wide").expect(10).out())
                .contains("127.0.0.1:2379", "127.0.0.1:9000");
        assertThat(
                        release.run("restore", "run", "-c", "prod", "--latest", "--in-place")
                                .expect(6)
                                .toString())
                .contains(
                        "cluster.spec.external.statefulSet.name=NAME",
                        "rbac.restoreStatefulSet=true")
                .doesNotContain("systemctl", "STOP_ETCD");
        assertThat(shell.run(printed(notes, "helm test")).expect(1).out())
                .contains("Connection refused");
        assertThat(
                        kubernetes.kubectl(
                                "-n", namespace, "get", "pods", "-o", "jsonpath={..restartCount}"))
                .matches("0( 0)*");
        var offline =
                shell.succeed(
                        "helm get values prod -n %1$s --revision 1 -o yaml | helm install prod $CHART -n %1$s --dry-run=client -f -"
                                .formatted(namespace));
        assertThat(runPrinted(offline, "kubectl get secret")).isEqualTo(fingerprint);
    }

    @Test
    void restoresADeletedNamespaceFromTheControlPlane() throws Exception {
        var namespace = kubernetes.namespace("control-plane");
        kubernetes.kubectl(
                "label",
                "--overwrite",
                "namespace",
                namespace,
                "pod-security.kubernetes.io/enforce=privileged");
        var release =
                new HelmRelease(kubernetes, namespace)
                        .encrypted()
                        .with("{mode: controlPlane, rbac: {restoreObjects: true}}");
        var notes = release.install();
        try {
            release.awaitArchived(1);
            assertThat(runPrinted(notes, "helm test")).contains("Succeeded");
            var shop = kubernetes.namespace("shop");
            var contents =
                    "kubectl -n %s get secret/db role/reader rolebinding/reader -o 'jsonpath={..data} {..rules} {..subjects}'"
                            .formatted(shop);
            var before =
                    workstation()
                            .succeed(
                                    """
                                    kubectl -n %1$s create secret generic db --from-literal=password=tea >&2
                                    kubectl -n %1$s create role reader --verb=list --resource=pods >&2
                                    kubectl -n %1$s create rolebinding reader --role=reader --user=alice >&2
                                    """
                                                    .formatted(shop)
                                            + contents);
            kubernetes.kubectl("delete", "namespace", shop);
            release.awaitArchived(
                    Long.parseLong(
                            kubernetes
                                    .kubectl("get", "--raw", "/api/v1/namespaces?limit=1")
                                    .replaceAll("(?s).*?\"resourceVersion\":\"(\\d+)\".*", "$1")));

            release.succeed("kube", "restore", "-c", "prod", "--namespace", shop, "--yes");

            assertThat(workstation().succeed(contents))
                    .isEqualTo(before)
                    .contains("password", "pods", "alice");
            assertThat(
                            kubernetes
                                    .kubectl(
                                            "-n",
                                            namespace,
                                            "exec",
                                            "deploy/prod-quorate",
                                            "--",
                                            "ls",
                                            "/etc/quorate/etcd-tls")
                                    .lines())
                    .containsExactly("ca.crt", "healthcheck-client.crt", "healthcheck-client.key");
        } finally {
            // Deleting the namespace would leave the ClusterRole.
            release.uninstall();
        }
    }

    /// Returns a shell that also has Quorate, with an empty state directory.
    private Workstation workstation() {
        return kubernetes
                .workstation()
                .with(quorate.environment())
                .with(Map.of("PATH", Quorate.binDirectory().toString()));
    }

    private static String printed(String notes, String start) {
        return notes.substring(notes.indexOf("NOTES:"))
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    private String runPrinted(String notes, String start) {
        return workstation().succeed(printed(notes, start));
    }
}
