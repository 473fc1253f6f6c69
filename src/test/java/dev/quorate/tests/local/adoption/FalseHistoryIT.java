package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.Relay;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Tests the three ways in which IDs, revisions and signatures fit while the data differs.
class FalseHistoryIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @RegisterExtension private final Quorate otherMachine = Quorate.forEachTest();

    @TempDir private Path directory;

    private UnmanagedEtcd etcd(String name, String version) throws IOException {
        return UnmanagedEtcd.start(version, directory.resolve(name), 1, Transport.PLAIN);
    }

    private static String text(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    private List<String> backups() {
        return quorate.run("backup", "list", "-c", "prod", "-o", "json")
                .json()
                .path("items")
                .findValuesAsString("id");
    }

    @Test
    void keepsTheBackupsOfAClonedNodeApart() throws Exception {
        try (var etcd = etcd("original", VERSION);
                var copy = etcd("clone", VERSION)) {
            etcd.etcdctl("put", "shared", "value");
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var clone = prod.cloneTo(otherMachine, copy);
            prod.startDaemon();
            var cloneDaemon = clone.startDaemon();

            prod.awaitArchived(prod.put("owner", "production"));
            clone.put("owner", "clone");
            clone.awaitArchived(clone.put("only", "clone"));
            assertThat(prod.restored("--latest")).isEqualTo(prod.live());

            for (var side : List.of(prod, clone)) {
                await(
                        "the fork to be reported",
                        side::conditions,
                        types -> types.contains("HistoryForked"));
            }
            await(
                    "both sides to have left the lineage",
                    prod::window,
                    window ->
                            window.path("items").findValuesAsString("lineage").stream()
                                            .distinct()
                                            .count()
                                    == 3);
            prod.assertArchivesWrites();
            clone.assertArchivesWrites();
            var branch = prod.lineage();
            assertThat(text(prod.status().expect(4)))
                    .contains("pid " + cloneDaemon.pid(), "quorate backup choose-branch " + branch);
            quorate.run("backup", "prune", "-c", "prod", "--yes").expectRefusal(6, "branches");
            assertThat(text(quorate.run("backup", "verify", "-c", "prod", "--all").expect(13)))
                    .contains("forked", "--to-backup " + backups().getFirst());
            assertThat(
                            text(
                                    quorate.succeed(
                                            "restore",
                                            "plan",
                                            "-c",
                                            "prod",
                                            "--to-backup",
                                            backups().getLast())))
                    .contains("may hold the data of a clone");
            assertThat(text(quorate.succeed("restore", "plan", "-c", "prod", "--latest")))
                    .contains("matches the running cluster", "Data loss none: ");
            assertThat(
                            text(
                                    quorate.succeed(
                                            "restore",
                                            "plan",
                                            "-c",
                                            "prod",
                                            "--latest",
                                            "--branch",
                                            clone.lineage())))
                    .contains("has different data");

            prod.put("ahead", "of the clone");
            prod.assertArchivesWrites();
            assertThat(
                            text(
                                    quorate.succeed(
                                            "restore",
                                            "plan",
                                            "-c",
                                            "prod",
                                            "--latest",
                                            "--branch",
                                            clone.lineage())))
                    .contains("has different data")
                    .doesNotContain("up to the running cluster's revision");

            var data = prod.live();
            etcd.member(1).kill();
            quorate.run("restore", "plan", "-c", "prod", "--latest")
                    .expectRefusal(
                            6,
                            "--branch " + branch + "  # this manager",
                            "--branch " + clone.lineage());
            quorate.succeed("backup", "choose-branch", branch, "-c", "prod", "--yes");

            assertThat(prod.restored("--latest")).isEqualTo(data);
            assertThat(prod.restored("--latest", "--branch", clone.lineage()))
                    .isEqualTo(clone.live());
            assertThat(prod.conditions()).doesNotContain("HistoryForked");
            otherMachine
                    .run("backup", "prune", "-c", "prod", "--yes")
                    .expectRefusal(6, "another branch");
            quorate.succeed("backup", "prune", "-c", "prod", "--yes");
            quorate.succeed("backup", "verify", "-c", "prod", "--all");
        }
    }

    @Test
    void backsUpAnEmptiedFirstNodeAsAnotherLineage() throws Exception {
        try (var etcd = etcd("etcd", VERSION)) {
            etcd.addMember();
            etcd.addMember();
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            prod.put("real", "value");
            prod.assertArchivesWrites();
            var lineage = prod.lineage();
            var data = prod.live();
            var first = etcd.member(1);
            etcd.removeMember(first);
            etcd.member(2).kill();
            Directories.delete(first.dataDirectory());

            // Like kubeadm's first node, it names only itself in --initial-cluster.
            first.start();
            try {
                await(
                        "the minority to be reported",
                        prod::conditions,
                        types -> types.contains("MinorityServing"));
                assertThat(quorate.succeed("dr", "runbook", "-c", "prod").out())
                        .contains("only a minority of the known members");
                quorate.run("backup", "status", "-c", "prod").expect(3);
                etcd.etcdctl(first, "put", "foreign", "value");
                prod.awaitArchived(2);
                assertThat(prod.restored("--latest")).isEqualTo(data);
                assertThat(prod.restored("--latest", "--branch", prod.lineage()))
                        .containsOnlyKeys("foreign");

                etcd.member(2).start();
                etcd.awaitReady();
                prod.assertArchivesWrites();
            } finally {
                first.kill();
            }

            assertThat(prod.lineage()).isEqualTo(lineage);
            assertThat(prod.conditions())
                    .doesNotContain("MinorityServing", "HistoryLost", "HistoryForked");
            quorate.succeed("backup", "verify", "-c", "prod", "--all");
            quorate.succeed("dr", "drill", "-c", "prod");
        }
    }

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void refusesAWrongValueFromTheWatch(String version) throws Exception {
        var identity = directory.resolve("identity");
        AgeKeys.generate(identity);
        var decrypt = "--identity=" + identity;
        try (var etcd = etcd("etcd", version);
                var relay = Relay.to(etcd.member(1).endpoint())) {
            var prod =
                    new AdoptedEtcd(
                            quorate, etcd, directory, "--recipient", AgeKeys.recipientOf(identity));
            prod.edit(etcd.member(1).clientUrl(), "http://" + relay.endpoint());
            prod.startDaemon();
            long matched = writeLeasesAndDeletions(etcd, prod);
            quorate.succeed("backup", "now", "-c", "prod");
            await(
                    "the confirmation",
                    prod::window,
                    window -> window.at("/items/0/confirmedRevision").asLong() == matched);

            relay.replaceOnce("the right value", "the WRONG value");
            var wrong = "--to-revision=" + prod.put("key", "the right value");
            long last = prod.put("later", "value");
            prod.awaitArchived(last);
            assertThat(text(quorate.succeed("restore", "plan", "-c", "prod", "--latest", decrypt)))
                    .contains(
                            "from the archive alone",
                            "only revision numbers were compared, not keys or values");
            etcd.etcdctl("compaction", "--physical", Long.toString(last));
            assertThat(text(quorate.run("backup", "now", "-c", "prod").expect(3)))
                    .contains("the archive differs from a snapshot");

            assertThat(prod.conditions()).contains("ArchiveMismatch");
            prod.awaitArchived(prod.put("in the new chain", "value"));
            assertThat(prod.restored("--latest", decrypt)).isEqualTo(prod.live());
            quorate.run("dr", "drill", "-c", "prod", wrong, decrypt)
                    .expectRefusal(13, "--allow-mismatch");
            assertThat(prod.restored(wrong, decrypt, "--allow-mismatch"))
                    .containsEntry("key", "the WRONG value");
            var fingerprint =
                    Pattern.compile("SHA256:[\\w+/]{43}")
                            .matcher(quorate.succeed("dr", "runbook", "-c", "prod").out())
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group();
            var store = "--store=file://" + directory.resolve("store");
            var file = "--to-file=" + directory.resolve("restored.db");
            otherMachine
                    .run(
                            "restore",
                            "run",
                            "-c",
                            "prod",
                            store,
                            "--trust",
                            fingerprint,
                            decrypt,
                            file,
                            wrong,
                            "--yes")
                    .expectRefusal(13, "may be wrong");
            assertThat(
                            text(
                                    otherMachine.succeed(
                                            "restore",
                                            "run",
                                            "-c",
                                            "prod",
                                            store,
                                            "--trust",
                                            fingerprint,
                                            decrypt,
                                            file,
                                            "--to-revision=" + (matched - 1),
                                            "--yes")))
                    .contains("segment")
                    .doesNotContain("from the archive alone");

            quorate.succeed("backup", "now", "-c", "prod");
            assertThat(prod.conditions()).contains("ArchiveMismatch");
            quorate.succeed("backup", "accept-loss", "-c", "prod", "--yes");
            assertThat(prod.conditions()).doesNotContain("ArchiveMismatch");
            assertThat(prod.restored(wrong, decrypt)).isEmpty();
        }
    }

    private static long writeLeasesAndDeletions(UnmanagedEtcd etcd, AdoptedEtcd prod)
            throws Exception {
        var lease = etcd.etcdctl("lease", "grant", "600").split(" ", -1)[1];
        etcd.etcdctl("put", "leased", "", "--lease", lease);
        prod.put("gone/1", "value");
        prod.put("gone/2", "value");
        etcd.etcdctl("del", "gone/", "--prefix");
        prod.put("key", "first");
        long last = prod.put("key", "second");
        prod.awaitArchived(last);
        etcd.etcdctl("compaction", "--physical", Long.toString(last));
        return last;
    }
}
