package dev.quorate.tests.hosts.kubeadm;

import static dev.quorate.tests.local.adoption.SnapshotComparison.getAll;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keys;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keysIn;
import static dev.quorate.tests.local.adoption.SnapshotComparison.revision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.regex.Pattern;

/// Protects a kubeadm cluster as the guide describes, on a node that has no Java, no etcd tools and
/// no access to the internet.
@Tag("smoke")
class KubeadmIT {
    private static final String KEYS =
            "export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s; "
                    .formatted(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    @Test
    void protectsAndRestoresAKubeadmCluster() throws Exception {
        try (var kubernetes = KubeadmCluster.start(1);
                var s3 =
                        S3Server.start(
                                directory.resolve("s3"), kubernetes.hosts().bridgeAddress())) {
            var node = kubernetes.hosts().host(1);
            s3.createBucket("etcd-backups");
            assertThat(node.run("type -P java etcd etcdctl etcdutl").out()).isEmpty();
            DebianPackage.installFiles(node);

            var adopted =
                    run(
                                    node,
                                    "quorate cluster adopt prod --discover --store s3://etcd-backups --s3-endpoint %s --s3-path-style --no-encryption --yes"
                                            .formatted(s3.endpoint()))
                            .expect(0);
            assertThat(adopted.out())
                    .contains("Hosts      h1 (this machine)")
                    .containsPattern(
                            "Copied etcd .* of process \\d+ on this machine\n +etcd +sha256:");
            run(node, "quorate daemon install --yes").expect(0);
            node.succeed(
                    "systemd-analyze security --offline=true --threshold=40"
                            + " /etc/systemd/system/quorate.service");
            adoptsOverSsh(kubernetes.hosts());
            // Otherwise the daemon's first snapshot could include the objects, and the archive
            // would go untested.
            await("the archiver to start")
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() ->
                            node.run(KEYS + "quorate backup status -c prod -o json")
                                    .json()
                                    .at("/archive/archivedRevision")
                                    .isNumber());

            kubernetes.kubectl(node, "create", "namespace", "shop");
            kubernetes.kubectl(
                    node, "-n", "shop", "create", "configmap", "prices", "--from-literal=tea=3");
            kubernetes.kubectl(
                    node,
                    "-n",
                    "shop",
                    "create",
                    "secret",
                    "generic",
                    "token",
                    "--from-literal=key=k");
            var revision =
                    revision(kubernetes.etcdctl(node, "endpoint", "status", "--write-out=json"));
            var expected = keys(kubernetes.etcdctl(node, getAll(revision)));
            kubernetes.kubectl(node, "-n", "shop", "delete", "configmap", "prices");
            var deleted =
                    revision(kubernetes.etcdctl(node, "endpoint", "status", "--write-out=json"));
            await("the archive to reach revision " + deleted)
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() ->
                            node.run(
                                                    KEYS
                                                            + "quorate restore plan -c prod"
                                                            + " --to-file /root/plan.db"
                                                            + " --to-revision "
                                                            + deleted)
                                            .exitCode()
                                    == 0);
            assertThat(run(node, "quorate cluster status prod").expect(0).out())
                    .contains("adopted", "1/1 healthy")
                    .doesNotContain("daemon is not running");

            var restored =
                    run(
                                    node,
                                    "quorate restore run -c prod --to-revision %d --to-file /var/lib/at-revision.db --yes"
                                            .formatted(revision))
                            .expect(0);
            assertThat(restored.out()).contains("archive segment");
            assertThat(keysIn(node.varLib("at-revision.db"), directory))
                    .hasSizeGreaterThan(100)
                    .isEqualTo(expected);

            // The command that adoption printed must be enough on a machine that has no state.
            var printed =
                    adopted.out()
                            .lines()
                            .map(String::strip)
                            .filter(line -> line.startsWith("quorate restore run"))
                            .findFirst()
                            .orElseThrow();
            var recovered =
                    run(
                                    node,
                                    "mkdir /var/lib/other; cd /var/lib/other; export"
                                            + " QUORATE_HOME=$PWD/state; "
                                            + printed)
                            .expect(0);
            var file =
                    Pattern.compile("--to-file (\\S+)")
                            .matcher(printed)
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group(1);
            var latest =
                    Pattern.compile("revision (\\d+)")
                            .matcher(recovered.out())
                            .results()
                            .mapToLong(match -> Long.parseLong(match.group(1)))
                            .findFirst()
                            .orElseThrow();
            assertThat(latest).isGreaterThanOrEqualTo(deleted);
            assertThat(keysIn(node.varLib("other").resolve(file), directory))
                    .isEqualTo(keys(kubernetes.etcdctl(node, getAll(latest))));

            assertThat(drillInTheDaemonsSandbox(node)).containsIgnoringCase("passed");
            assertThat(run(node, "quorate dr runbook -c prod").expect(0).out())
                    .contains(
                            "kubeadm",
                            "/etc/kubernetes/manifests",
                            "/root/etcdutl-copy",
                            "setpriv",
                            "snapshot restore");

            // The node is the spec's only host, and has `local: true`.
            assertThat(
                            run(
                                            node,
                                            "quorate restore run -c prod --to-revision %d --in-place --confirm prod"
                                                    .formatted(revision))
                                    .expect(0)
                                    .out())
                    .contains("every member matches the source");
            assertThat(kubernetes.kubectl(node, "-n", "shop", "get", "configmaps", "-o", "name"))
                    .contains("configmap/prices");
        }
    }

    /// Runs a drill with the settings of the daemon's unit, under which root must change user.
    private static String drillInTheDaemonsSandbox(TestHost node) {
        return run(
                        node,
                        """
                        cd /etc/systemd/system
                        sed -e '/^Restart/d; /^Watchdog/d; s/^Type=.*/Type=oneshot/' \
                            -e 's|^ExecStart=.*|ExecStart=quorate dr drill -c prod|' \
                            -e '/^ExecStart/a StandardOutput=file:/root/drill.log' quorate.service >drill.service
                        systemctl start drill; code=$?; cat /root/drill.log; exit $code\
                        """)
                .expect(0)
                .out();
    }

    private void adoptsOverSsh(TestHosts hosts) throws IOException {
        var login = TestHosts.USER + "@" + hosts.host(1).address();
        quorate.succeed("host", "trust", "--ssh", login, "--yes");
        var adopted =
                quorate.succeed(
                        "cluster",
                        "adopt",
                        "remote",
                        "--ssh",
                        login,
                        "--ssh-key",
                        hosts.identityFile().toString(),
                        "--store=file://" + Files.createDirectories(directory.resolve("store")),
                        "--yes");
        assertThat(adopted.err())
                .contains(
                        "(kubeadm static pod) on",
                        "https://%s:2379".formatted(hosts.host(1).address()));
        assertThat(adopted.out()).contains("verified: hashkv");
        var ownCache =
                new InProcessCli(
                        quorate.stateRoot(),
                        InstantSource.system(),
                        Map.of("QUORATE_CACHE", directory.resolve("cache").toString()));
        assertThat(ownCache.succeed("etcd", "install", "--from-cluster", "-c", "remote").err())
                .contains("of process %s on h1".formatted(hosts.host(1).succeed("pgrep -x etcd")));
    }

    /// Also prints the command and its output, which the guides quote.
    private static CommandRun run(TestHost node, String command) {
        var run = node.run(KEYS + "(" + command + ") 2>&1");
        System.out.printf("$ %s%n%s%n", command, run.out());
        return run;
    }
}
