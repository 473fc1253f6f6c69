package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Follows the guides for a fresh installation and for a planned move. The two clusters have other
/// addresses, CAs, units and data directories.
@Execution(ExecutionMode.SAME_THREAD)
class FreshInstallationIT {
    private static final String VERSION = "3.5.37";

    @RegisterExtension final Quorate manager = Quorate.offlineForEachTest();
    @RegisterExtension final Quorate secondMachine = Quorate.offlineForEachTest();
    @RegisterExtension final Quorate thirdMachine = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    @AutoClose private SystemdEtcd old;
    @AutoClose private SystemdEtcd fresh;

    private String store;
    private String lease;

    @BeforeEach
    void start() throws Exception {
        old = SystemdEtcd.start(Style.KUBESPRAY, VERSION);
        fresh = SystemdEtcd.start(Style.YAML_TLS, VERSION);
        store = "file://" + Files.createDirectory(directory.resolve("store"));
        lease = etcdctl(old, "lease grant 3600").split(" ")[1];
        etcdctl(old, "put leader pg1 --lease " + lease);
        etcdctl(old, "put config old");
        old.adopt(
                manager,
                "--store",
                store,
                "--recovery-kit",
                directory.resolve("prod.kit").toString());
    }

    @Test
    void kitAloneRestoresUnderAnotherNameAndUnderTheOldOne() throws Exception {
        old.close();
        Guide page = page("fresh-installation.md");

        String output = reader(secondMachine).follow(page, "Under another name");

        assertThat(output)
                .contains(
                        "all present data of cluster new: 0 keys at revision 1",
                        "the backups of cluster prod");
        assertServes(fresh, "old");
        secondMachine.succeed("cluster", "status", "-c", "new");
        secondMachine.succeed(
                "restore",
                "undo",
                "--recovery-kit",
                directory.resolve("new.kit").toString(),
                "--confirm",
                "new");
        assertThat(etcdctl(fresh, "get config")).isEmpty();

        reinstall(fresh);
        List<String> commands = page.script("Under the old name").lines().toList();
        PageReader reader = reader(thirdMachine);

        assertThat(reader.type(commands.getFirst(), "y", "prod").expect(3).out())
                .contains(commands.getLast());
        reader.run(commands.getLast());

        assertServes(fresh, "old");
        assertThat(thirdMachine.succeed("cluster", "status", "-c", "prod").toString())
                .doesNotContain("outside Quorate");
    }

    @Test
    void movesAndGoesBackWithTheNewWrites() throws Exception {
        Guide page = page("move.md");
        PageReader reader = reader(manager);
        assertThat(reader.follow(page, "1. Prepare")).contains("Cluster prod is still running");
        etcdctl(old, "put config last");

        String backup =
                reader.follow(page, "2. Stop the clients, and back up")
                        .replaceFirst("(?s).*?(\\d{8}T[\\d.]+Z-\\d+).*", "$1");
        String stop = page.script("3. Stop the old cluster");
        old.hosts().concurrently(node -> node.succeed(stop));
        assertThat(
                        reader.follow(
                                page.with("--to-backup ID", "--to-backup " + backup),
                                "4. Restore that backup"))
                .doesNotContain("still running");

        assertServes(fresh, "last");
        etcdctl(fresh, "put config moved");
        List<String> back = page.section("Go back").scripts();
        reader.run(back.getFirst());
        fresh.hosts().concurrently(node -> node.succeed(stop.replace("etcd", fresh.style().unit)));
        reader.run(back.getLast());

        assertServes(old, "moved");
    }

    private Guide page(String name) throws IOException {
        String logins =
                fresh.nodes().stream()
                        .map(node -> TestHosts.USER + "@" + node.address())
                        .collect(Collectors.joining(","));
        return Guide.read("docs/guide/" + name)
                .with(
                        "ops@192.0.2.21,ops@192.0.2.22,ops@192.0.2.23",
                        logins + " --ssh-key " + fresh.hosts().identityFile())
                .with("s3://etcd-backups", store);
    }

    private PageReader reader(Quorate machine) {
        return new PageReader(
                Workstation.withoutTools(directory)
                                .with(machine.environment())
                                .with(
                                        Map.of(
                                                "PATH",
                                                Quorate.binDirectory()
                                                        + ":"
                                                        + System.getenv("PATH")))
                        ::run);
    }

    /// Leaves the hosts as their installer does.
    private static void reinstall(SystemdEtcd etcd) {
        etcd.hosts().concurrently(etcd::wipe);
        etcd.hosts()
                .concurrently(node ->
                        node.succeed(
                                "rm -rf %s /srv/log/* /var/lib/quorate*; systemctl start %s"
                                        .formatted(etcd.style().data, etcd.style().unit)));
        etcd.nodes().forEach(etcd::awaitHealthy);
    }

    private void assertServes(SystemdEtcd etcd, String value) {
        for (TestHost node : etcd.nodes()) {
            etcd.awaitHealthy(node);
            assertThat(node.succeed(etcd.etcdctl(node) + "get config --print-value-only"))
                    .isEqualTo(value);
        }
        assertThat(etcdctl(etcd, "lease timetolive --keys " + lease))
                .contains("TTL(3600s)", "[leader]");
    }

    private static String etcdctl(SystemdEtcd etcd, String arguments) {
        TestHost node = etcd.hosts().host(1);
        return node.succeed(etcd.etcdctl(node) + arguments);
    }
}
