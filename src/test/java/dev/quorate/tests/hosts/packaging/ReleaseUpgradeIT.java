package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.ShellText;
import dev.quorate.app.BuildVersion;
import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.TestCache;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Upgrades the real package of the previous release while its daemon protects a cluster, and goes
/// back to it.
@Tag("explore")
class ReleaseUpgradeIT {
    private static final String RELEASE = "0.2.0";
    private static final String RELEASE_COMMIT = "48e599d89";

    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final String DAEMON_PID = "systemctl show quorate -P MainPID";
    private static final String KIT = "/root/prod.kit";
    private static final String KEYS =
            "AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s AWS_EC2_METADATA_DISABLED=true "
                    .formatted(MinioServer.ROOT.accessKeyId(), MinioServer.ROOT.secretAccessKey());

    @TempDir private Path directory;

    /// The cluster, with the daemon on its first node.
    private record Site(SystemdEtcd etcd, Receiver receiver) {
        TestHost manager() {
            return etcd.hosts().host(1);
        }

        /// A machine that has only the package, the kit and the store's credentials.
        TestHost newMachine() {
            return etcd.hosts().host(2);
        }
    }

    @Test
    void keepsArchivingAndTheFirstKitAcrossAnUpgradeAndADowngrade() throws Exception {
        Path released = Path.of(TestCache.program("released-package", RELEASE_COMMIT));
        Path current = Artifacts.upgradePackage();
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION);
                var s3 = new MinioServer(directory.resolve("minio"), etcd.hosts().bridgeAddress());
                var receiver = new Receiver(etcd.hosts().bridgeAddress())) {
            var site = new Site(etcd, receiver);
            protectWithTheRelease(site, released, s3);
            prepareNewMachine(site, current);
            long before = writeAndAwaitArchive(site, "before the upgrade");
            startWriter(site);

            replacePackage(site, current, BuildVersion.read());
            long after = writeAndAwaitArchive(site, "after the upgrade");
            assertArchiveContinues(site, after);
            assertProtected(site);

            assertKitRestores(site.newMachine(), before, "before the upgrade");
            assertKitRestores(site.newMachine(), after, "after the upgrade");
            assertThat(quorate(site.newMachine(), "dr drill --recovery-kit " + KIT))
                    .contains("Drill passed");

            replacePackage(site, released, RELEASE);
            long back = writeAndAwaitArchive(site, "after the downgrade");
            assertArchiveContinues(site, back);
            assertProtected(site);
            // The channel has worked all along.
            quorate(site.manager(), "daemon notify-test");
            assertThat(receiver.bodies("/hook")).isNotEmpty();

            assertKitRestores(site.manager(), after, "after the upgrade");
            // This restore starts from a snapshot of the newer version.
            assertKitRestores(site.manager(), back, "after the downgrade");
            assertKitRestores(site.newMachine(), back, "after the downgrade");
            assertThat(List.of(after - before, back - after))
                    .as("writes during each restart")
                    .allMatch(writes -> writes > 5);
        }
    }

    private static void protectWithTheRelease(Site site, Path released, MinioServer s3)
            throws IOException {
        s3.admin().createBucket(request -> request.bucket("etcd-backups"));
        TestHost manager = site.manager();
        install(manager, released);
        uploadEtcd(manager);
        quorate(
                manager,
                "cluster adopt -c prod --discover --yes --store s3://etcd-backups --s3-endpoint %s --s3-path-style --recovery-kit %s"
                        .formatted(s3.endpoint(), KIT));
        manager.succeed(
                "echo 'notifications: [{webhook: {url: \"%s\"}}]' >/var/lib/quorate/daemon.yaml"
                        .formatted(site.receiver().url("/hook")));
        quorate(manager, "daemon install --yes --recovery-kit " + KIT);
    }

    private void prepareNewMachine(Site site, Path current) throws IOException {
        Path kit =
                Files.writeString(
                        directory.resolve("prod.kit"), site.manager().succeed("cat " + KIT) + "\n");
        install(site.newMachine(), current);
        uploadEtcd(site.newMachine());
        site.newMachine().upload(kit, KIT);
        site.newMachine().succeed("chmod 600 " + KIT);
    }

    private static void uploadEtcd(TestHost host) {
        String version = AdoptedRelease.QUORATE_VERSION;
        PackageIT.uploadEtcd(host, version, "/usr/lib/quorate/etcd/" + version);
    }

    private static void install(TestHost host, Path file) {
        host.upload(file, "/root/quorate.deb");
        host.succeed("apt-get install -y --allow-downgrades /root/quorate.deb");
    }

    /// Keeps the cluster busy, so that each restart of the daemon has revisions to catch up on.
    private static void startWriter(Site site) {
        TestHost node = site.etcd().hosts().host(3);
        String loop =
                "while sleep 0.3; do %s put /busy/$((++count %% 50)) $count; done"
                        .formatted(site.etcd().etcdctl(node));
        node.succeed(
                "systemd-run --unit writer bash -c " + ShellText.quoted(loop.replace("$", "$$")));
    }

    private static void replacePackage(Site site, Path file, String version) {
        String daemon = site.manager().succeed(DAEMON_PID);

        install(site.manager(), file);

        assertThat(site.manager().succeed("quorate --version")).isEqualTo("quorate " + version);
        assertThat(site.manager().succeed(DAEMON_PID)).isNotIn(daemon, "0");
    }

    /// Returns the revision of the write.
    private static long writeAndAwaitArchive(Site site, String value) {
        TestHost node = site.manager();
        String put = "%sput /phase '%s' -w json".formatted(site.etcd().etcdctl(node), value);
        long revision = json(node.succeed(put)).at("/header/revision").asLong();
        await("revision %d is archived".formatted(revision))
                .atMost(DEADLINE)
                .until(() ->
                        json(node.run(KEYS + "quorate cluster status -c prod -o json").out())
                                        .at("/protection/archivedRevision")
                                        .asLong()
                                >= revision);
        return revision;
    }

    /// An archiver that had not resumed would have begun a second range of restorable revisions.
    private static void assertArchiveContinues(Site site, long revision) {
        JsonNode ranges =
                json(quorate(site.manager(), "backup status -c prod -o json")).required("items");
        assertThat(ranges).hasSize(1);
        assertThat(ranges.at("/0/firstRevision").asLong()).isEqualTo(1);
        assertThat(ranges.at("/0/lastRevision").asLong()).isGreaterThanOrEqualTo(revision);
    }

    /// A gap, a damaged object or an outdated kit would each make a command exit with a warning.
    private static void assertProtected(Site site) {
        TestHost manager = site.manager();
        assertThat(quorate(manager, "backup now -c prod")).contains("verified");
        quorate(manager, "backup verify -c prod --all --recovery-kit " + KIT);
        quorate(manager, "backup status -c prod");
        assertThat(json(quorate(manager, "backup status -c prod -o json")).required("gaps"))
                .isEmpty();
        assertThat(quorate(manager, "cluster status -c prod"))
                .contains("HEALTHY")
                .doesNotContain("Warning");
        assertThat(site.receiver().bodies("/hook")).as("notifications").isEmpty();
        // A notification waits for up to two minutes, but the log has its condition at once.
        assertThat(manager.succeed("journalctl -u quorate")).doesNotContain(" WARN ", " ERROR ");
    }

    private static void assertKitRestores(TestHost host, long revision, String value) {
        assertThat(
                        quorate(
                                host,
                                "restore keys --key /phase --values --to-revision %d --recovery-kit %s"
                                        .formatted(revision, KIT)))
                .contains(value);
        quorate(
                host,
                "restore run --yes --to-revision %1$d --to-file /root/%1$d.db --recovery-kit %2$s"
                        .formatted(revision, KIT));
    }

    private static String quorate(TestHost host, String arguments) {
        CommandRun run = host.run(KEYS + "quorate " + arguments);
        System.out.printf("%s$ quorate %s%n%s%s%n", host.name(), arguments, run.out(), run.err());
        return run.expect(0).out();
    }

    private static JsonNode json(String text) {
        return JsonMapper.shared().readTree(text);
    }
}
