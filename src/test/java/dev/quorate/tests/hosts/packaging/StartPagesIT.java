package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Runs the commands of the pages in `docs/start`, from the package to the recovery, and causes the
/// failures that they describe. `HelmInstallIT` runs those for Helm.
class StartPagesIT {
    private static final String STATUS = "quorate cluster status -c prod";

    @TempDir private Path directory;

    @Test
    void servers() throws Exception {
        try (var hosts = TestHosts.start(6);
                var trial = new PageTrial("servers", hosts, directory)) {
            Guide page = trial.page();
            TestHost manager = hosts.host(5);
            TestHost successor = hosts.host(6);
            PageReader reader = trial.install(manager);
            PageReader elsewhere = trial.prepare(successor);

            assertThat(reader.follow(page, "Create the cluster")).contains("3/3 members healthy");
            trial.protect(reader, manager, successor, elsewhere);
            reader.follow(page, "Connect a client");
            Guide spec =
                    page.withRecipientsOf(trial.kit())
                            .with("# s3:", "s3:")
                            .with("https://minio.example.com:9000", trial.storeEndpoint());
            trial.upload(manager, spec.yaml(), "/root/prod.yaml");
            trial.prepareForProduction(reader);

            reader = reader.inNewShell();
            trial.restoreDeletedKeys(reader);
            recoverLostData(reader, page, hosts);

            hosts.host(1).kill();
            reader.await(STATUS, "2/3 healthy");
            String member = memberOn(reader, "h1");
            assertThat(reader.follow(page.with("MEMBER -c", member + " -c"), "A server has failed"))
                    .contains(hosts.host(4).address() + ":2379");

            assertThat(reader.run("quorate dr runbook -c prod").replace(" -c prod", "").lines())
                    .containsAll(page.script("The manager is lost").lines().toList());
            manager.kill();
            assertThat(elsewhere.follow(page, "The manager is lost"))
                    .contains("3/3 healthy", "Daemon installed");
            assertThat(elsewhere.run(PageTrial.GREETING)).contains("hello");
        }
    }

    private static String memberOn(PageReader reader, String host) {
        return reader.run(STATUS + " || true")
                .replaceFirst("(?s).*\n(prod-\\d+) +%s .*".formatted(host), "$1");
    }

    private static void recoverLostData(PageReader reader, Guide page, TestHosts hosts)
            throws IOException {
        reader.run("quorate etcdctl -c prod -- put /orders/1042 paid");
        reader.await("quorate backup log -c prod --prefix /orders/", "/orders/1042");

        hosts.all().subList(0, 3).parallelStream()
                .forEach(server ->
                        server.succeed(
                                "systemctl stop quorate-etcd-prod; rm -r"
                                        + " /var/lib/etcd/prod/member"));

        reader.await(STATUS, "have lost their data");
        reader.run(page.script("Quorum or all data is lost"));
        assertThat(reader.run("quorate etcdctl -c prod -- get /orders/1042")).contains("paid");
    }

    @Test
    void systemd() throws Exception {
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION);
                var trial = new PageTrial("systemd", etcd.hosts(), directory)) {
            TestHosts hosts = etcd.hosts();
            Guide page = trial.page();
            TestHost node = hosts.host(1);
            PageReader reader = trial.install(node);
            node.succeed(etcd.etcdctl(node) + " put /app/greeting hello");

            reader.follow(page, "Adopt the cluster");
            trial.protect(reader, node, node, trial.withoutState(node));
            reader.follow(page, "Add the other nodes");
            trial.prepareForProduction(reader);

            followAdviceWithoutKitOrCredentials(trial, reader.inNewShell(), etcd);

            trial.upload(node, trial.kit(), "/root/prod.kit");
            node.succeed("systemctl disable --now quorate; rm -r /var/lib/quorate");
            etcd.wipe(node);
            reader.follow(page, "The node with Quorate is lost");
            reader.follow(page.with("MEMBER -c", "h1 -c"), "A member has failed");
            reader.await(STATUS, "3/3 healthy");
        }
    }

    /// Runs what commands and notifications suggest for the common faults, as they print it.
    private static void followAdviceWithoutKitOrCredentials(
            PageTrial trial, PageReader operator, SystemdEtcd etcd) {
        TestHosts hosts = etcd.hosts();
        trial.restoreDeletedKeys(operator);
        String checklist = operator.await("quorate doctor -c prod", "quorate dr drill");
        assertThat(checklist).doesNotContain("no credentials");
        operator.followAdvice(checklist, "quorate dr drill");

        etcd.wipe(hosts.host(2));
        operator.followAdvice(
                operator.await(STATUS, "quorate member replace"), "quorate member replace");

        etcd.wipe(hosts.host(2));
        etcd.wipe(hosts.host(3));
        String recover = trial.page().script("Quorum or all data is lost");
        assertThat(operator.await(STATUS, recover)).doesNotContain("--recovery-kit", "--identity");
        operator.followAdvice(trial.awaitNotification(recover), recover);
        assertThat(operator.run(PageTrial.GREETING)).contains("hello");
    }

    /// The cluster has one node. The commands for several are those that [#systemd] runs.
    @Test
    void kubeadm() throws Exception {
        for (String heading :
                List.of(
                        "Add the other nodes",
                        "A member has failed",
                        "Quorum or all data is lost")) {
            assertThat(Guide.read("docs/start/kubeadm.md").script(heading))
                    .isEqualTo(Guide.read("docs/start/systemd.md").script(heading));
        }
        try (var kubernetes = KubeadmCluster.start(1);
                var trial = new PageTrial("kubeadm", kubernetes.hosts(), directory)) {
            TestHosts hosts = kubernetes.hosts();
            Guide page = trial.page();
            TestHost node = hosts.host(1);
            PageReader reader = trial.install(node);
            kubernetes.kubectl(node, "create", "namespace", "shop");
            kubernetes.kubectl(node, "create", "secret", "generic", "db", "-n", "shop");

            reader.follow(page, "Adopt the cluster");
            trial.protect(reader, node, node, trial.withoutState(node));
            trial.prepareForProduction(reader);

            PageReader operator = reader.inNewShell();

            kubernetes.kubectl(node, "delete", "namespace", "shop");
            operator.await("quorate kube deleted -c prod", "namespace shop");
            operator.follow(page, "A namespace was deleted");
            kubernetes.kubectl(node, "get", "secret", "db", "-n", "shop");
            operator.follow(
                    page.with("REVISION --in", PageTrial.revision(reader) + " --in"),
                    "Roll back the whole cluster");
            operator.run("quorate restore undo -c prod");

            kubernetes.reinstall(node);
            trial.prepare(node);
            trial.upload(node, trial.kit(), "/root/prod.kit");
            reader.follow(page, "The node with Quorate is lost");
            kubernetes.kubectl(node, "get", "secret", "db", "-n", "shop");

            adoptWithOwnCertificate(trial, reader, node);
        }
    }

    private static void adoptWithOwnCertificate(PageTrial trial, PageReader reader, TestHost node)
            throws IOException {
        List<String> scripts =
                Guide.read("docs/guide/adopt.md")
                        .with("192.0.2.11", node.address())
                        .with("s3://etcd-backups", "s3://etcd-backups/outside" + trial.s3Options())
                        .with("prod.kit", "outside.kit")
                        .section("A client certificate for kubeadm")
                        .scripts();
        Guide.type(node, scripts.get(0)).expect(0);
        node.succeed(
                "systemctl stop quorate; rm -r /var/lib/quorate; cp /root/quorate.{crt,key}"
                        + " /etc/kubernetes/pki/etcd/ca.crt /etc/quorate");
        reader.run(scripts.get(1));
    }
}
