package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;

/// Adopts a new etcd on other addresses under the name and the store of a lost cluster.
class EmptyReplacementIT {

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    private UnmanagedEtcd start(String name) throws IOException {
        return UnmanagedEtcd.start(
                AdoptedRelease.VERSION, directory.resolve(name), 1, UnmanagedEtcd.Transport.PLAIN);
    }

    private static CommandRun run(InProcessCli cli, String command, Object... arguments) {
        return cli.run((command.formatted(arguments) + " -c prod").split(" "));
    }

    private static String text(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    @Test
    void oneNewMemberOnAnOldAddressGetsTheRestoreCommandToo() throws Exception {
        Path kit = directory.resolve("prod.kit");
        Path store = Files.createDirectory(directory.resolve("store"));
        try (UnmanagedEtcd etcd =
                UnmanagedEtcd.start(
                        AdoptedRelease.VERSION,
                        directory.resolve("lost"),
                        1,
                        UnmanagedEtcd.Transport.PLAIN)) {
            etcd.addMember();
            etcd.addMember();
            etcd.etcdctl("put", "real", "data");
            String adopt =
                    "cluster adopt --yes --confirm prod --endpoints %s --store file://%s --recovery-kit %s"
                            .formatted(etcd.urls().getFirst(), store, kit);
            run(new InProcessCli(directory.resolve("lost-manager")), adopt).expect(0);
            etcd.members().forEach(EtcdProcess::kill);
            Directories.delete(etcd.member(1).dataDirectory());
            // The first member names only itself in --initial-cluster.
            etcd.member(1).start();
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> etcd.etcdctl(etcd.member(1), "get", "real").isEmpty());

            var laptop = new InProcessCli(quorate.stateRoot());
            assertThat(text(run(laptop, adopt).expect(3)))
                    .contains("quorate restore run -c prod --latest", "only if they are gone");
            assertThat(text(run(laptop, "cluster status")))
                    .contains("quorate restore run -c prod --latest");
        }
    }

    @Test
    void kitAloneLeadsBackToTheDataOfTheLostCluster() throws Exception {
        Path kit = directory.resolve("prod.kit");
        Path store = Files.createDirectory(directory.resolve("store"));
        try (UnmanagedEtcd lost = start("lost")) {
            lost.etcdctl("put", "real", "data");
            lost.etcdctl("put", "gone", "soon");
            lost.etcdctl("del", "gone");
            var manager = new InProcessCli(directory.resolve("lost-manager"));
            run(
                            manager,
                            "cluster adopt --yes --endpoints %s --store file://%s --recovery-kit"
                                    + " %s",
                            lost.urls().getFirst(),
                            store,
                            kit)
                    .expect(0);
            // `cluster apply` would connect to the host.
            Files.writeString(
                    manager.stateRoot().resolve("clusters/prod/cluster.yaml"),
                    "  hosts: [{name: dead, address: 192.0.2.1, ssh: {host: 127.0.0.1, port:"
                            + " 1}}]\n",
                    StandardOpenOption.APPEND);
            run(manager, "backup now").expect(0);
        }
        var laptop = new InProcessCli(quorate.stateRoot());
        try (UnmanagedEtcd fresh = start("fresh")) {
            // It has more keys and revisions than the lost cluster.
            for (int i = 0; i < 5; i++) {
                fresh.etcdctl("put", "installer" + i, "value");
            }

            CommandRun adopted =
                    run(
                            laptop,
                            "cluster adopt --confirm prod --endpoints %s --recovery-kit %s",
                            fresh.urls().getFirst(),
                            kit);

            Path file = directory.resolve("prod.db");
            String restore = "restore run -c prod --latest --to-file %s --recovery-kit " + kit;
            assertThat(text(adopted.expect(3)))
                    .contains(
                            "the backups are of another etcd cluster",
                            "does not have the data in the backups",
                            restore.formatted("prod.db"))
                    .doesNotContain("daemon install");
            assertThat(laptop.stateRoot().resolve("clusters/prod/cluster.yaml"))
                    .content()
                    .doesNotContain("192.0.2.1");
            assertThat(
                            text(
                                    run(
                                                    laptop,
                                                    "restore plan --before-delete gone"
                                                            + " --recovery-kit %s",
                                                    kit)
                                            .expect(0)))
                    .contains("Target revision 3");
            assertThat(text(run(laptop, "restore plan --to-time %s", Instant.now()).expect(8)))
                    .containsPattern("nearest available point with --to-revision \\S+@4 ");
            assertThat(text(run(laptop, "backup status")))
                    .contains("next: quorate restore run -c prod --latest");

            assertThat(text(run(laptop, "cluster status").expect(4))).contains("lost its data");
            run(
                            laptop,
                            "restore keys --latest --prefix= --to-file %s --recovery-kit" + " %s",
                            directory.resolve("keys"),
                            kit)
                    .expect(0);
            assertThat(directory.resolve("keys"))
                    .content()
                    .contains("real")
                    .doesNotContain("installer");

            laptop.run(restore.formatted(file).split(" ")).expect(0);
            fresh.restore(file);

            assertThat(fresh.etcdctl("get", "", "--prefix"))
                    .contains("real")
                    .doesNotContain("installer");
            assertThat(text(run(laptop, "backup now"))).doesNotContain("suspect");
            assertThat(text(run(laptop, "cluster status"))).doesNotContain("lost its data");
        }
    }
}
