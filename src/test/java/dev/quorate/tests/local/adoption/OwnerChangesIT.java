package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests that Quorate follows what the owner of an adopted cluster does, without help.
class OwnerChangesIT {
    private static final String VERSION = "3.6.18";
    private static final String NEW_LINEAGE = "restored or re-created outside Quorate";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @TempDir private Path directory;

    private UnmanagedEtcd etcd(int members, Transport transport, String... flags) throws Exception {
        return UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), members, transport, flags);
    }

    @Test
    void followsMembersAfterTheAdoptedEndpointIsRemoved() throws Exception {
        try (var etcd = etcd(3, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            var lineage = prod.lineage();

            etcd.addMember();
            etcd.removeMember(etcd.member(1));

            prod.assertArchivesWrites();
            var members = quorate.run("member", "list", "-c", "prod", "-o", "json").json();
            assertThat(members.path("items").findValuesAsString("name"))
                    .containsExactly("m2", "m3", "m4");
            assertThat(prod.status().expect(0).out()).contains("3/3 healthy");

            etcd.member(4).kill();
            etcd.awaitReady();

            assertThat(prod.status().expect(3).out())
                    .contains("m4 is unreachable", "the next failure loses quorum");
            prod.assertArchivesWrites();
            assertThat(prod.lineage()).isEqualTo(lineage);
            assertThat(prod.window().path("gaps")).isEmpty();
        }
    }

    @Test
    void usesTheEndpointsThatWorkIfAdvertisedOnesLeadElsewhere() throws Exception {
        try (var etcd = etcd(3, Transport.PLAIN);
                var other =
                        UnmanagedEtcd.start(
                                VERSION, directory.resolve("other"), 1, Transport.PLAIN)) {
            etcd.advertise(etcd.member(1), "http://127.0.0.1:" + TestPorts.free());
            etcd.advertise(etcd.member(2), other.member(1).clientUrl());
            etcd.advertise(etcd.member(3), etcd.member(1).clientUrl());
            other.etcdctl("put", "foreign", "value");
            etcd.etcdctl("put", "own", "value");

            var prod = new AdoptedEtcd(quorate, etcd, directory);

            assertThat(prod.restored("--latest")).isEqualTo(Map.of("own", "value"));
            var status = prod.status().expect(0);
            assertThat(status.out())
                    .contains("at least 2/3 healthy", "the health of m2 and m3 is unknown");
            assertThat(status.err().replaceAll("\\s+", " "))
                    .contains("belongs to cluster", "is served by member");
        }
    }

    @Test
    void staysWithTheMajorityIfTheAdoptedMemberStartsAClusterOfItsOwn() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            etcd.addMember();
            etcd.addMember();
            etcd.etcdctl("put", "own", "value");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var lineage = prod.lineage();
            var first = etcd.member(1);
            first.kill();
            etcd.member(2).kill();
            etcd.member(3).kill();
            Directories.delete(first.dataDirectory());
            // Like kubeadm's first node, it names only itself in --initial-cluster.
            first.start();
            await(
                    "a cluster of one",
                    () -> prod.status().out(),
                    text -> text.contains("1/1 healthy"));
            first.kill();
            etcd.member(2).start();
            etcd.member(3).start();
            await(
                    "the real cluster",
                    () -> prod.status().out(),
                    text -> text.contains("2/3 healthy"));
            assertThat(prod.lineage()).isEqualTo(lineage);
            quorate.succeed("backup", "now", "-c", "prod");
            assertThat(prod.restored("--latest")).containsEntry("own", "value");
        }
    }

    @Test
    void restoresInPlaceWithTheCommandsOfTheRunbook() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "backed up");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var lineage = prod.lineage();
            prod.put("key", "lost");
            var blocks =
                    Pattern.compile("(?s)```sh\n(.*?)```")
                            .matcher(quorate.succeed("dr", "runbook", "-c", "prod").out())
                            .results()
                            .map(block -> block.group(1))
                            .filter(block ->
                                    block.startsWith(
                                                    "quorate restore run -c prod --latest"
                                                            + " --to-file")
                                            || block.contains(" snapshot restore "))
                            .map(block ->
                                    block.replace(
                                                    "/root/etcd-restore.db",
                                                    directory.resolve("restore.db").toString())
                                            .replace(
                                                    "DATA=DATA_DIR",
                                                    "DATA=" + etcd.member(1).dataDirectory())
                                            .replace("flock -w 60", "flock -w 1"))
                            .toList();
            assertThat(blocks).hasSize(2);
            assertThat(shell(etcd, blocks.getFirst())).isZero();
            assertThat(shell(etcd, blocks.getLast())).as("while etcd is running").isNotZero();
            etcd.member(1).stop();
            assertThat(shell(etcd, blocks.getLast())).isZero();
            etcd.member(1).start();
            etcd.awaitReady();
            assertThat(prod.live()).isEqualTo(Map.of("key", "backed up"));
            assertThat(quorate.run("backup", "now", "-c", "prod").expect(3).err())
                    .contains(NEW_LINEAGE);
            assertThat(prod.lineage()).isNotEqualTo(lineage);
        }
    }

    private int shell(UnmanagedEtcd etcd, String script) throws Exception {
        var builder =
                new ProcessBuilder("sh", "-c", script)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("shell.log").toFile());
        builder.environment().putAll(quorate.environment());
        builder.environment()
                .put(
                        "PATH",
                        "%s:%s:%s"
                                .formatted(
                                        Quorate.binDirectory(),
                                        etcd.programs().directory(),
                                        System.getenv("PATH")));
        return builder.start().waitFor();
    }

    @Test
    void opensNewLineagesWhenTheClusterIsRecreatedOrRestored() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            for (var i = 0; i < 5; i++) {
                prod.put("/old/" + i, "value");
            }
            quorate.succeed("backup", "now", "-c", "prod");
            var daemon = prod.startDaemon();
            long last = prod.assertArchivesWrites();
            var first = prod.lineage();
            var data = prod.live();
            var snapshot = directory.resolve("old.db");
            etcd.etcdctl("snapshot", "save", snapshot.toString());

            etcd.recreate();

            var second = await("a new lineage", prod::lineage, lineage -> !lineage.equals(first));
            assertThat(second).as("the cluster ID is the same").startsWith(first.substring(0, 16));
            prod.awaitArchived(prod.put("/new", "value"));
            assertThat(prod.restored("--latest")).isEqualTo(data);
            assertThat(prod.restored("--to-revision", first + "@" + last)).isEqualTo(data);
            assertThat(prod.status().expect(4).out()).contains("lost its data");
            assertThat(quorate.succeed("cluster", "history", "prod", "-o", "wide").out())
                    .contains(NEW_LINEAGE);
            assertThat(daemon.errors()).contains(NEW_LINEAGE);

            etcd.restore(snapshot, "--initial-cluster-token=another");

            await(
                    "a third lineage",
                    () -> prod.status().words(),
                    text -> text.contains("--latest refuses"));
            quorate.run("restore", "plan", "-c", "prod", "--latest")
                    .expectRefusal(6, "--to-revision " + first + "@" + last);
            prod.acceptLostHistory();
            prod.assertArchivesWrites();
            assertThat(prod.lineage()).doesNotStartWith(first.substring(0, 16));
            quorate.succeed("backup", "verify", "-c", "prod", "--all");
        }
    }

    @Test
    void detectsAnotherHistoryAtAHigherRevisionWithoutTheDaemon() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "first history");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var first = prod.lineage();
            prod.put("key", "first history, continued");
            assertThat(quorate.succeed("backup", "now", "-c", "prod").err())
                    .doesNotContain(NEW_LINEAGE);

            etcd.recreate();
            for (var i = 0; i < 3; i++) {
                prod.put("key", "second history " + i);
            }
            var backup = quorate.run("backup", "now", "-c", "prod");

            assertThat(backup.err()).contains(NEW_LINEAGE);
            assertThat(prod.lineage()).isNotEqualTo(first);
            assertThat(prod.restored("--latest")).containsEntry("key", "first history, continued");
            prod.acceptLostHistory();
            assertThat(prod.restored("--latest")).isEqualTo(prod.live());
            assertThat(prod.restored("--to-revision", first + "@2"))
                    .containsEntry("key", "first history");
        }
    }

    @Test
    void comparesSnapshotsAcrossCompactionAndReportsALostHistory() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var old = directory.resolve("old.db");
            etcd.etcdctl("snapshot", "save", old.toString());
            etcd.etcdctl("put", "key", "first history");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var first = prod.lineage();

            etcd.restore(old);
            prod.put("other", "second history");
            etcd.etcdctl("compact", Long.toString(prod.put("key", "second history")));
            assertThat(quorate.run("backup", "now", "-c", "prod").err()).contains(NEW_LINEAGE);
            assertThat(prod.lineage()).isNotEqualTo(first);
            prod.acceptLostHistory();

            etcd.etcdctl("compact", Long.toString(prod.put("key", "overwritten")));
            assertThat(quorate.succeed("backup", "now", "-c", "prod").err())
                    .contains("continuity after revision 3 is unverified");

            etcd.recreate();
            assertThat(prod.status("-o", "wide").expect(4).words())
                    .contains("lost its data", "is unverified");
            quorate.run("backup", "now", "-c", "prod").expect(3);
            prod.status().expect(4);
            prod.acceptLostHistory();
            prod.status().expect(0);
        }
    }

    /// As on a control plane, whose API server compacts every five minutes.
    @Test
    void newManagerNoticesAFreshInstallationThatHasOvertakenAndCompacted(@TempDir Path elsewhere)
            throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            String kit = "--recovery-kit=" + directory.resolve("prod.kit");
            install(etcd, "first", 3);
            var prod = new AdoptedEtcd(quorate, etcd, directory, kit);
            var data = prod.live();
            etcd.recreate();
            install(etcd, "second", 8);
            var adopt = new ArrayList<>(List.of("cluster", "adopt", "prod", kit, "--confirm=prod"));
            adopt.addAll(etcd.adoptFlags());

            CommandRun adopted =
                    new InProcessCli(elsewhere.resolve("state")).run(adopt.toArray(String[]::new));

            assertThat(adopted.expect(3).out()).contains("does not have the data in the backups");
            assertThat(prod.restored("--latest", kit)).isEqualTo(data);
        }
    }

    /// Writes keys that stay, renews another one, and compacts.
    private static void install(UnmanagedEtcd etcd, String uid, int renewals) throws Exception {
        etcd.etcdctl("put", "/ranges", "the same in every installation");
        etcd.etcdctl("put", "/namespaces/default", uid);
        etcd.etcdctl("put", "/namespaces/system", uid);
        for (int i = 0; i < renewals; i++) {
            etcd.etcdctl("put", "/leader", uid + i);
        }
        etcd.etcdctl("compact", "--physical", Integer.toString(4 + renewals));
    }

    @Test
    void detectsALastRevisionThatReadsBackDifferently() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var daemon = prod.startDaemon();
            long last = prod.assertArchivesWrites();
            var first = prod.lineage();
            daemon.kill();
            etcd.recreate();
            while (prod.put("other", "history") <= last) {}

            prod.startDaemon();

            prod.acceptLostHistory();
            prod.assertArchivesWrites();
            assertThat(prod.lineage()).isNotEqualTo(first);
        }
    }

    @Test
    void doesNotAppendAnotherHistoryToASnapshotWithoutSegments() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            etcd.etcdctl("put", "/other", "history");
            var snapshot = directory.resolve("other.db");
            etcd.etcdctl("snapshot", "save", snapshot.toString());
            etcd.recreate();
            etcd.etcdctl("put", "/own", "history");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            var first = prod.lineage();

            etcd.restore(snapshot);

            prod.acceptLostHistory();
            prod.assertArchivesWrites();
            assertThat(prod.lineage()).isNotEqualTo(first).startsWith(first.substring(0, 16));
        }
    }

    @Test
    void archivesThroughCompactionAndRecordsAGapAfterAnOutage() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var daemon = prod.startDaemon();
            var lineage = prod.lineage();
            long previous = prod.assertArchivesWrites();
            for (var i = 0; i < 3; i++) {
                // Like kube-apiserver, compact to the revision of the previous round.
                long current = prod.put("/round", "r" + i);
                etcd.etcdctl("compact", Long.toString(previous));
                previous = current;
            }
            long archived = prod.assertArchivesWrites();
            assertThat(prod.window().path("gaps")).isEmpty();
            daemon.kill();
            prod.put("/missed", "1");
            prod.put("/missed", "2");
            etcd.etcdctl("compact", Long.toString(prod.put("/missed", "3")));

            prod.startDaemon();

            prod.assertArchivesWrites();
            var gap = prod.window().path("gaps").get(0);
            assertThat(gap.path("firstRevision").asLong()).isEqualTo(archived + 1);
            assertThat(gap.path("reasons").toString()).contains("compacted");
            assertThat(prod.lineage()).isEqualTo(lineage);
        }
    }

    @Test
    void archivesThroughCertificateRenewalAndAnUpgrade() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start("3.5.37", directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            prod.assertArchivesWrites();
            var lineage = prod.lineage();

            etcd.replaceCa();
            prod.assertArchivesWrites();
            etcd.restart(etcd.member(1), VERSION);
            prod.assertArchivesWrites();

            assertThat(prod.status().expect(0).out()).contains("(etcd 3.6.18, adopted)");
            assertThat(prod.lineage()).isEqualTo(lineage);
            assertThat(prod.window().path("gaps")).isEmpty();
            quorate.succeed("dr", "drill", "-c", "prod");
        }
    }

    @Test
    void emptyClusterWithAnotherIdIsCriticalUntilTheLossIsAccepted() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "value");
            var prod = new AdoptedEtcd(quorate, etcd, directory);

            etcd.recreateWithAnotherId();

            var status = prod.status().expect(4);

            assertThat(status.out()).contains("lost its data");
            quorate.succeed("backup", "accept-loss", "-c", "prod", "--dry-run");
            quorate.run("backup", "now", "-c", "prod").expect(3);
            for (var i = 0; i < 3; i++) {
                prod.put("new", "history");
            }
            quorate.run("backup", "now", "-c", "prod").expect(3);
            assertThat(prod.status().expect(4).err())
                    .contains("quorate backup accept-loss -c prod");
            quorate.run("backup", "accept-loss", "-c", "prod", "--yes")
                    .expectRefusal(7, "--confirm prod");
            prod.acceptLostHistory();
            prod.status().expect(0);
        }
    }

    @Test
    void emptyClusterWithAnotherIdIsCriticalUntilItIsRestored() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            for (var i = 0; i < 10; i++) {
                prod.put("key" + i, "value");
            }
            prod.assertArchivesWrites();
            var data = prod.live();

            etcd.recreateWithAnotherId();

            await(
                    "the metric",
                    prod::metrics,
                    text ->
                            Pattern.compile("reason=\"HistoryLost\".* 1(.0)?\n")
                                    .matcher(text)
                                    .find());
            prod.awaitArchived(prod.put("new", "value"));
            assertThat(prod.status().expect(4).err()).contains("--latest --to-file");
            var file = directory.resolve("prod.db");
            quorate.succeed(
                    "restore", "run", "-c", "prod", "--latest", "--to-file", file.toString());
            etcd.restore(file);

            assertThat(prod.live()).isEqualTo(data);
            prod.assertArchivesWrites();
            // The restore has discarded the writes to the empty cluster.
            await("the end of the loss", prod::status, status -> status.exitCode() == 3);
            quorate.succeed("backup", "accept-loss", "-c", "prod", "--yes");
            await(
                    "the end of the conditions",
                    prod::status,
                    status ->
                            status.exitCode() == 0
                                    && !status.out().contains("archiving is failing"));
        }
    }

    @Test
    void acceptingTheLossOfAllBackupsLeavesNoRestorePoint() throws Exception {
        try (var etcd = etcd(1, Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            quorate.succeed("backup", "accept-loss", "-c", "prod", "--dry-run");
            Directories.delete(directory.resolve("store/prod/snapshots"));

            quorate.succeed("backup", "accept-loss", "-c", "prod", "--yes");

            var status = prod.status().expect(3);
            assertThat(status.out()).contains("no restore point exists").doesNotContain("RPO");
            assertThat(status.err()).contains("quorate backup now -c prod");
            quorate.succeed("backup", "now", "-c", "prod");
            prod.status().expect(0);
        }
    }
}
