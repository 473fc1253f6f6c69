package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;

/// Loses all nodes but not the manager, which then meets an empty etcd: first on other hosts, and
/// then on the same ones.
class SurvivingManagerIT {
    private static final String VERSION = "3.5.37";
    private static final String RESTORE = "restore run -c prod --latest --in-place";

    @RegisterExtension final Quorate manager = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    @Test
    void restoresIntoTheEmptyClusterAndAnUndoMakesItNoLatestPoint() throws Exception {
        try (SystemdEtcd fresh = SystemdEtcd.start(Style.YAML_TLS, VERSION)) {
            try (SystemdEtcd old = SystemdEtcd.start(Style.KUBESPRAY, VERSION)) {
                etcdctl(old, "put config old");
                old.adopt(
                        manager,
                        "--store",
                        "file://" + Files.createDirectory(directory.resolve("store")));
            }
            etcdctl(fresh, "put installer value");
            String logins =
                    fresh.nodes().stream()
                            .map(node -> TestHosts.USER + "@" + node.address())
                            .collect(Collectors.joining(","));
            run("host trust --yes --ssh " + logins).expect(0);

            CommandRun adopted =
                    run(
                            "cluster adopt prod --confirm prod --ssh %s --ssh-key %s"
                                    .formatted(logins, fresh.hosts().identityFile()));

            assertThat(adopted.expect(3).err()).contains("next:  quorate " + RESTORE);
            restore(fresh, "1 key at revision 2");
            undo(fresh);
            run(RESTORE + " --confirm prod").expect(0);

            // The installer's cluster ID is in the backups now.
            fresh.hosts().concurrently(fresh::wipe);
            fresh.hosts()
                    .concurrently(node ->
                            node.succeed(
                                    "rm -rf %s /srv/log/*; systemctl start %s"
                                            .formatted(fresh.style().data, fresh.style().unit)));
            fresh.nodes().forEach(fresh::awaitHealthy);

            restore(fresh, "0 keys at revision 1");
        }
    }

    private void restore(SystemdEtcd etcd, String presentData) {
        assertThat(run("cluster status -c prod").expect(4).err())
                .contains("Next: quorate " + RESTORE);

        assertThat(run(RESTORE + " --confirm prod").expect(0).toString())
                .contains("all present data of cluster prod: " + presentData);

        assertThat(etcdctl(etcd, "get --prefix '' --print-value-only")).isEqualTo("old");
        run("cluster status -c prod").expect(0);
    }

    private void undo(SystemdEtcd etcd) {
        run("restore undo -c prod --confirm prod").expect(0);

        assertThat(etcdctl(etcd, "get config")).isEmpty();
        assertThat(run("cluster status -c prod").expect(4).err())
                .contains("Next: quorate " + RESTORE);
    }

    private CommandRun run(String command) {
        return manager.run(command.split(" "));
    }

    private static String etcdctl(SystemdEtcd etcd, String arguments) {
        TestHost node = etcd.hosts().host(1);
        return node.succeed(etcd.etcdctl(node) + arguments);
    }
}
