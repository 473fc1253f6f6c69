package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.AzuriteServer;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;

/// Runs the playbook of `docs/start/ansible.md` against test hosts. Every run has `-vvv --diff`,
/// and is searched for secrets.
class AnsibleRoleIT {
    private static final String SECRET = MinioServer.ROOT.secretAccessKey();
    private static final String DAEMON = "systemctl show quorate -P InvocationID";
    private static final String QUORATE = "quorate ";
    private static final String DELETE_KIT = "-e quorate_keep_kit_on_host=false";
    private static final String WAITING_KIT = "/var/lib/quorate-new-kit-prod/prod.kit";

    @TempDir private Path directory;
    private Workstation controller;
    private Path kit;

    @BeforeEach
    void prepareController() throws Exception {
        controller = Workstation.withAnsible(directory);
        kit = Files.createDirectory(directory.resolve("kits")).resolve("prod.kit");
    }

    @Test
    void adoptsACluster() throws Exception {
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION);
                var s3 = startStore(etcd.hosts())) {
            TestHost node = etcd.hosts().host(1);
            String playbook = prepare(etcd.hosts(), node, s3.endpoint()).yaml();
            node.succeed(etcd.etcdctl(node) + "put /app/greeting hello");

            assertThat(play(playbook, "--check").expect(0).out()).contains("changed=3 ");
            node.succeed("test ! -e /usr/bin/quorate -a ! -e /var/lib/quorate");
            assertThat(kit).doesNotExist();

            play(playbook, "").expect(0);
            String saved = Files.readString(kit);
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(kit)))
                    .isEqualTo("rw-------");
            assertThat(node.succeed("cat " + WAITING_KIT)).isEqualTo(saved.strip());
            assertChangesNothing(playbook, node);

            play(playbook, DELETE_KIT).expect(0);
            assertNoKitOn(node, saved);
            node.succeed("test -s /var/lib/quorate/identities/prod.txt");
            assertChangesNothing(playbook, node);

            refusesToConfirmOrTakeOver(playbook, node);
            keepsBothOfTwoKits(playbook, node, saved);
            failsWhileEtcdIsNotTheOneInTheBackups(playbook, etcd);
            assertThat(kit).hasContent(saved);
        }
    }

    /// This also runs Azure's SDK on the package's runtime, and in the daemon's unit.
    @Test
    void adoptsWithAStoreInAzure() throws Exception {
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION);
                var azure =
                        AzuriteServer.start(
                                directory.resolve("azurite"), etcd.hosts().bridgeAddress())) {
            azure.container("etcd");
            TestHost node = etcd.hosts().host(1);
            String playbook =
                    prepare(etcd.hosts(), node, azure.endpoint())
                            .yaml()
                            .replace("s3://etcd-backups", "azure://acmebackups/etcd")
                            .replace("s3-endpoint", "azure-endpoint")
                            .replaceAll(" +(s3-path-style|AWS_SECRET_ACCESS_KEY):.*\n", "")
                            .replaceFirst(
                                    "AWS_ACCESS_KEY_ID:.*",
                                    "AZURE_STORAGE_KEY: \"{{ vault_azure_key }}\"");
            Files.writeString(
                    directory.resolve("inventory"),
                    "vault_azure_key=" + AzuriteServer.KEY + "\n",
                    StandardOpenOption.APPEND);

            play(playbook, "").expect(0);

            assertChangesNothing(playbook, node);
            // A new shell has only the daemon's saved key.
            assertThat(node.succeed(QUORATE + "backup now -c prod"))
                    .contains("azure://acmebackups/etcd/prod/");
            CommandRun wrongKey =
                    node.run("AZURE_STORAGE_KEY=d3Jvbmc= quorate daemon install --yes");
            assertThat(wrongKey.err()).contains("rejected the credentials");
            node.succeed(
                    "AZURE_STORAGE_CONNECTION_STRING='AccountName=other;AccountKey=b3RoZXI='"
                            + " quorate daemon install --yes");
            assertThat(node.succeed("cat /etc/quorate/store.env"))
                    .contains(AzuriteServer.KEY, "AccountName=other");
            assertThat(node.succeed("journalctl --all -u quorate"))
                    .doesNotContain(AzuriteServer.KEY);
        }
    }

    private void refusesToConfirmOrTakeOver(String playbook, TestHost node) throws IOException {
        assertThat(play(playbook.replace("discover: true", "confirm: prod"), "").expect(2).out())
                .contains("quorate_adopt cannot have the option confirm");
        assertThat(play(playbook + "          repair: false\n", "").expect(2).out())
                .contains("quorate_adopt cannot turn off the option repair");

        node.succeed("systemctl stop quorate; mv /var/lib/quorate /var/lib/lost");
        assertThat(play(playbook, "").expect(2).out()).contains("never takes over backups");
        assertThat(play(playbook.replace("prod.kit", "new.kit"), "").expect(2).out())
                .contains("already have a kit or an escrow");
        assertThat(kit.resolveSibling("new.kit")).doesNotExist();
        node.succeed("rm -rf /var/lib/quorate; mv /var/lib/lost /var/lib/quorate");
    }

    /// The host has a kit of an interrupted run, which differs from the controller's.
    private void keepsBothOfTwoKits(String playbook, TestHost node, String saved)
            throws IOException {
        String other = "# Another copy\n" + saved;
        node.upload(Files.writeString(directory.resolve("other"), other), WAITING_KIT);

        assertThat(play(playbook, DELETE_KIT).expect(2).out()).contains("Keep both files");

        assertThat(controller.succeed("cat kits/prod.kit.*")).isEqualTo(other.strip());
        assertNoKitOn(node, saved);
    }

    private void failsWhileEtcdIsNotTheOneInTheBackups(String playbook, SystemdEtcd etcd)
            throws IOException {
        etcd.nodes().forEach(etcd::wipe);
        etcd.nodes().forEach(node -> node.succeed("systemctl start --no-block etcd"));
        etcd.nodes().forEach(etcd::awaitHealthy);
        String changed = playbook + "          installation: systemd\n";

        assertThat(play(changed, "").expect(2).out())
                .contains("needs your attention (exit code 3)", "does not have the data");
        assertThat(play(changed, "").expect(2).out())
                .contains("This etcd does not have the data in the backups", "changed=0 ");

        etcd.hosts().host(1).succeed(QUORATE + "backup accept-loss -c prod --confirm prod");
        play(changed, "").expect(0);
        etcd.hosts().host(1).succeed("systemctl is-active quorate");
    }

    @Test
    void appliesASpec() throws Exception {
        try (var hosts = TestHosts.start(4);
                var s3 = startStore(hosts)) {
            TestHost manager = hosts.host(4);
            Guide page = prepare(hosts, manager, s3.endpoint());
            String playbook =
                    page.yaml().split(" +quorate_adopt:")[0] + page.section("Apply a spec").yaml();
            manager.upload(hosts.identityFile(), "/etc/quorate/id_ed25519");
            manager.upload(hosts.knownHosts(), "/etc/quorate/known_hosts");
            manager.succeed("chmod 600 /etc/quorate/id_ed25519");

            play(playbook, "").expect(0);
            String saved = Files.readString(kit);
            assertThat(manager.succeed("cat " + WAITING_KIT)).isEqualTo(saved.strip());
            assertThat(manager.succeed("stat -c %a /etc/quorate/prod.ansible.yaml"))
                    .isEqualTo("600");
            assertChangesNothing(playbook, manager);

            // The next controller is empty.
            Files.delete(kit);
            play(playbook, "").expect(0);
            assertThat(kit).hasContent(saved);
            assertThat(manager.succeed("cat " + WAITING_KIT)).isEqualTo(saved.strip());

            play(playbook, DELETE_KIT).expect(0);
            assertNoKitOn(manager, saved);
            controller.succeed("ansible-vault encrypt --vault-password-file vault-password kits/*");
            assertChangesNothing(playbook, manager);

            Files.delete(kit);
            String longer = playbook.replace("14d", "30d");
            leavesAStoppedMemberAlone(playbook, longer, manager);
            assertThat(play(longer, "--check").expect(0).out()).contains("changed=1 ");
            assertThat(storedSpec(manager)).doesNotContain("30d");
            assertThat(play(longer, "").expect(0).out()).contains("changed=1 ");
            assertThat(kit).doesNotExist();

            assertThat(play(playbook, "").expect(2).out()).contains("the role never gives");
            assertThat(storedSpec(manager))
                    .contains("30d", saved.replaceFirst("(?s).*backup-recipient: (\\w+).*", "$1"));

            try (var receiver = new Receiver(hosts.bridgeAddress())) {
                String notifying =
                        longer + receiver.fill(page).section("Prepare for production").yaml();
                play(notifying, "").expect(0);
                receiver.awaitTestAndHeartbeat();
                assertThat(play(notifying, "").expect(0).out()).contains("changed=0 ");
            }
        }
    }

    private void leavesAStoppedMemberAlone(String playbook, String changed, TestHost manager)
            throws IOException {
        String remedy = "quorate cluster apply -c prod";
        manager.succeed(QUORATE + "member stop prod-2 -c prod --yes");

        assertThat(play(playbook, "").expect(0).toString()).contains("changed=0 ", remedy);
        assertThat(play(changed, "").expect(2).out()).contains("the role never repairs", remedy);

        assertThat(manager.run(QUORATE + "member list -c prod").out())
                .containsPattern("prod-2 .* stopped");
        manager.succeed(QUORATE + "cluster apply -c prod --yes");
    }

    private static String storedSpec(TestHost manager) {
        return manager.succeed("cat /var/lib/quorate/clusters/prod/cluster.yaml");
    }

    private MinioServer startStore(TestHosts hosts) throws IOException, InterruptedException {
        var s3 = new MinioServer(directory.resolve("minio"), hosts.bridgeAddress());
        s3.admin().createBucket(request -> request.bucket("etcd-backups"));
        return s3;
    }

    /// Writes the inventory and the secrets, and returns the page with this test's addresses.
    private Guide prepare(TestHosts hosts, TestHost target, URI store) throws IOException {
        target.installPackages("python3", "python3-apt");
        String version = AdoptedRelease.QUORATE_VERSION;
        PackageIT.uploadEtcd(target, version, "/usr/lib/quorate/etcd/" + version);
        Files.writeString(directory.resolve("vault-password"), "for-the-kit\n");
        Files.writeString(
                directory.resolve("inventory"),
                """
                [etcd]
                %s
                [etcd:vars]
                ansible_user=%s
                ansible_ssh_private_key_file=%s
                ansible_ssh_args=-F /dev/null -o UserKnownHostsFile=%s
                ansible_pipelining=true
                vault_access_key=%s
                vault_secret_key=%s
                """
                        .formatted(
                                target.address(),
                                TestHosts.USER,
                                hosts.identityFile(),
                                hosts.knownHosts(),
                                MinioServer.ROOT.accessKeyId(),
                                SECRET));
        return Guide.read("docs/start/ansible.md")
                .with("quorate_VERSION_amd64.deb", Artifacts.debianPackage())
                .with("# s3", "s3")
                .with("https://minio.example.com:9000", store)
                .with("192.0.2.1", hosts.bridgeAddress());
    }

    private CommandRun play(String playbook, String options) throws IOException {
        Files.writeString(directory.resolve("quorate.yml"), playbook);
        CommandRun run =
                controller.run(
                        Guide.read("docs/start/ansible.md").script("Adopt a cluster")
                                + " -vvv --diff --vault-password-file vault-password "
                                + options);
        // Ansible transfers a file in Base64.
        String encodedKit =
                Base64.getEncoder()
                        .encodeToString("# Quorate recovery".getBytes(StandardCharsets.UTF_8));
        assertThat(run.out() + run.err())
                .doesNotContain(SECRET, AzuriteServer.KEY, "AGE-SECRET-KEY", encodedKit);
        return run;
    }

    private void assertChangesNothing(String playbook, TestHost host) throws IOException {
        String daemon = host.succeed(DAEMON);
        String saved = Files.readString(kit);

        assertThat(play(playbook, "").expect(0).out()).contains("changed=0 ");
        assertThat(play(playbook, "--check").expect(0).out()).contains("changed=0 ");

        assertThat(host.succeed(DAEMON)).isNotEmpty().isEqualTo(daemon);
        assertThat(kit).hasContent(saved);
    }

    /// Searches for the escrow's identity, which only the kit has, and for secrets in the journal.
    private static void assertNoKitOn(TestHost host, String kit) {
        String identity = kit.replaceFirst("(?s).*escrow-recipient: \\w+\n(\\S+).*", "$1");
        assertThat(identity).startsWith("AGE-SECRET-KEY");
        String places = "/etc /home /root /run /tmp /var/tmp /var/lib/quorate*";
        assertThat(host.run("grep -rlsF -D skip %s %s".formatted(identity, places)).out())
                .isEmpty();
        assertThat(host.succeed("journalctl --all -o export | tr -d '\\0' | iconv -c -t ascii"))
                .contains("quorate_daemon")
                .doesNotContain(SECRET, "AGE-SECRET-KEY");
    }
}
