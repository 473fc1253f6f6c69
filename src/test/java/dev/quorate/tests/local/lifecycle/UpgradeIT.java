package dev.quorate.tests.local.lifecycle;

import static dev.quorate.tests.support.CreatedCluster.each;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Disk;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.Volume;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;

/// Tests upgrades, downgrades and changes of etcd flags while a client writes.
class UpgradeIT {
    private static final String OLD = "3.6.18";
    private static final String NEW = "3.7.5";
    private static final int REFUSED = Failure.REFUSED.exitCode();
    private static final int FAILED = Failure.FAILED.exitCode();
    private static final Path PROGRAMS = programs();

    /// Contains a version and the name of the member that this version cannot run.
    private static final Path BROKEN = PROGRAMS.resolve("broken");

    @RegisterExtension
    private static final Quorate BREAKABLE =
            Quorate.forTheClass(
                    Map.of(
                            "QUORATE_ETCD_BIN",
                            PROGRAMS.resolve(OLD) + ":" + PROGRAMS.resolve(NEW),
                            "QUORATE_CACHE",
                            PROGRAMS.resolve("cache").toString()));

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    /// Provides the real binaries, with a wrapper around etcd that fails as [#BROKEN] says.
    private static Path programs() {
        try {
            var root = Files.createTempDirectory(Path.of("target"), "breakable-etcd-").toRealPath();
            for (var version : new String[] {OLD, NEW}) {
                var real = EtcdTestBinaries.of(version).directory().toAbsolutePath();
                var directory = Files.createDirectory(root.resolve(version));
                for (var tool : new String[] {"etcdctl", "etcdutl"}) {
                    Files.createSymbolicLink(directory.resolve(tool), real.resolve(tool));
                }
                var etcd =
                        Files.writeString(
                                directory.resolve("etcd"),
                                """
                                #!/bin/bash
                                for flag; do
                                    if grep -qsxF "%s ${flag#--name=}" %s/broken; then echo 'panic: defective build' >&2; exit 2; fi
                                done
                                exec -a "$0" %s/etcd "$@"
                                """
                                        .formatted(version, root, real));
                Files.setPosixFilePermissions(etcd, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            return root;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void rollsBackMemberThatFailsToStartAndUpgradesAfterTheFix() throws Exception {
        var cluster = BREAKABLE.create("up", 3, OLD);
        var ids = each(cluster.status(), "id");
        upgrade(cluster, "3.7").expect(2);
        upgrade(cluster, "3.4.23").expectRefusal(REFUSED, "no online downgrade");
        assertThat(BREAKABLE.succeed("cluster", "upgrade", NEW, "-c", "up", "--dry-run").out())
                .contains("Would take 7 steps");

        try (var writer = RecordingWriter.to(cluster)) {
            var leader = leader(cluster);
            Files.writeString(BROKEN, NEW + " " + leader);
            upgrade(cluster, NEW)
                    .expectRefusal(
                            FAILED,
                            leader + " did not come back with etcd " + NEW,
                            "defective build");
            assertThat(each(cluster.status(), "state")).containsOnly("healthy");
            assertThat(each(cluster.status(), "version")).contains(OLD, NEW);
            assertThat(storedSpec(cluster)).contains("version: " + OLD);

            Files.delete(BROKEN);
            var done = upgrade(cluster, NEW).expect(0);

            assertThat(done.out()).contains("3/3 members run etcd " + NEW);
            assertRuns(cluster, NEW);
            assertThat(each(cluster.status(), "id")).isEqualTo(ids);
            assertThat(
                            BREAKABLE
                                    .succeed("backup", "list", "-c", "up", "-o", "json")
                                    .json()
                                    .path("items"))
                    .hasSize(3);
            writer.verifyAllPresent(cluster);
        } finally {
            cluster.remove();
        }
    }

    @Test
    void cancelsDowngradeWhoseFirstMemberFailsToStart() throws Exception {
        var cluster = BREAKABLE.create("down", 3, NEW);
        Files.writeString(BROKEN, "%1$s down-1\n%1$s down-2\n%1$s down-3\n".formatted(OLD));
        try {
            assertThat(upgrade(cluster, OLD).expect(FAILED).err())
                    .contains("Enabled the downgrade", "Canceled the downgrade");

            upgrade(cluster, NEW).expect(0);
            assertRuns(cluster, NEW);
        } finally {
            cluster.remove();
        }
    }

    @Test
    void archivesThroughTheWholeChainAndTwoDowngrades() throws Exception {
        var cluster = quorate.create("chain", 3, "3.4.23");
        quorate.start("daemon", "run", "--listen", "off");
        upgrade(cluster, NEW)
                .expectRefusal(
                        REFUSED,
                        "upgrade 3.5.37 -c chain",
                        "upgrade 3.6.18 -c chain",
                        "upgrade 3.7.5 -c chain");
        put(cluster, "created");
        awaitArchived(put(cluster, "archived"));

        try (var writer = RecordingWriter.to(cluster)) {
            var before = put(cluster, "before");
            for (var version : new String[] {"3.5.37", OLD, NEW, OLD, "3.5.37"}) {
                upgrade(cluster, version).expect(0);
                assertRuns(cluster, version);
                writer.awaitProgress();
            }
            writer.verifyAllPresent(cluster);
            awaitArchived(put(cluster, "after"));
            assertThat(
                            quorate.succeed("backup", "status", "-c", "chain", "-o", "json")
                                    .json()
                                    .path("gaps"))
                    .isEmpty();

            quorate.succeed(
                    "restore",
                    "run",
                    "-c",
                    "chain",
                    "--latest",
                    "--as",
                    "after",
                    "--local",
                    "1",
                    "--yes");
            writer.verifyAllPresent(quorate.cluster("after", "3.5.37"));
            quorate.succeed(
                    "restore",
                    "run",
                    "-c",
                    "chain",
                    "--to-revision",
                    Long.toString(before),
                    "--as",
                    "before",
                    "--local",
                    "1",
                    "--yes");
            var restored = quorate.cluster("before", "3.5.37");
            assertThat(restored.etcdctl(restored.endpoints().getFirst(), "get", "mark"))
                    .contains("before");
        }
    }

    @Test
    void refusesUpgradeWithMemberDownOrWithAuthenticationOn34() throws Exception {
        var cluster = quorate.create("old", 3, "3.4.23");
        cluster.memberProcesses().getFirst().kill();
        upgrade(cluster, "3.5.37").expectRefusal(REFUSED, "quorate member start old-");
        quorate.run("cluster", "upgrade", "3.5.37", "-c", "old", "--dry-run")
                .expectRefusal(REFUSED, "quorate member start old-");
        quorate.succeed("cluster", "apply", "-c", "old", "--yes");
        var endpoint = cluster.endpoints().getFirst();
        for (var user : new String[] {"root", "quorate"}) {
            cluster.etcdctl(endpoint, "user", "add", user, "--no-password");
        }
        cluster.etcdctl(endpoint, "role", "add", "root");
        for (var user : new String[] {"root", "quorate"}) {
            cluster.etcdctl(endpoint, "user", "grant-role", user, "root");
        }
        cluster.etcdctl(endpoint, "auth", "enable");
        upgrade(cluster, "3.5.37")
                .expectRefusal(
                        REFUSED,
                        "while authentication is enabled",
                        "quorate etcdctl -c old -- auth disable");
        assertRuns(cluster, "3.4.23");
    }

    @Test
    void repairsHalfUpgradedClusterWithEachMembersVersionAndResumes() throws Exception {
        var cluster = quorate.create("half", 3, OLD);

        try (var writer = RecordingWriter.to(cluster)) {
            var command = quorate.start("cluster", "upgrade", NEW, "-c", "half", "--yes");
            assertThat(
                            command.awaitCondition(() ->
                                    command.errors().contains("with etcd " + NEW + "\n")
                                            && command.errors().contains("Started")))
                    .isTrue();
            command.kill();
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> each(cluster.status(), "version").contains(NEW));
            var versions = each(cluster.status(), "version");
            assertThat(versions).contains(OLD);

            cluster.memberProcesses().forEach(member -> member.kill());
            quorate.start("daemon", "run", "--listen", "off");
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() ->
                            each(cluster.status(), "state").stream()
                                            .filter("healthy"::equals)
                                            .count()
                                    == 3);

            assertThat(each(cluster.status(), "version")).isEqualTo(versions);
            // Until the archiver has reconnected, the next step concerns the archive.
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .untilAsserted(() ->
                            assertThat(quorate.run("cluster", "status", "half").err())
                                    .contains("quorate cluster upgrade 3.7.5 -c half"));
            upgrade(cluster, "3.6.12").expectRefusal(REFUSED, "while some members run etcd 3.6.18");
            upgrade(cluster, NEW).expect(0);
            assertRuns(cluster, NEW);
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void refusesUpgradeWithRemovedFlagOrV2Data() throws Exception {
        var cluster = quorate.create("v2", 1, "3.5.37");
        var plain = storedSpec(cluster);
        apply(cluster, withFlag(plain, "enable-v2: true")).expect(3);
        quorate.succeed(
                "member",
                "restart",
                "-c",
                "v2",
                "--yes",
                "--override",
                "quorum-margin",
                "--reason",
                "test");
        var tls = cluster.tls();
        var client = tls.client().orElseThrow();
        var put =
                new ProcessBuilder(
                                cluster.programs().etcdctl().toString(),
                                "--endpoints=https://" + cluster.endpoints().getFirst(),
                                "--ca-file=" + tls.caFile().orElseThrow(),
                                "--cert-file=" + client.certFile(),
                                "--key-file=" + client.keyFile(),
                                "set",
                                "old",
                                "data")
                        .inheritIO();
        put.environment().put("ETCDCTL_API", "2");
        assertThat(put.start().waitFor()).isZero();
        upgrade(cluster, OLD).expectRefusal(REFUSED, "does not support flags", "enable-v2");

        apply(cluster, plain).expect(3);
        upgrade(cluster, OLD).expectRefusal(REFUSED, "--override quorum-margin");
        quorate.run(
                        "cluster",
                        "upgrade",
                        OLD,
                        "-c",
                        "v2",
                        "--yes",
                        "--override",
                        "quorum-margin",
                        "--reason",
                        "test")
                .expectRefusal(REFUSED, "check v2store");

        assertThat(storedSpec(cluster)).isEqualTo(plain);
    }

    @Test
    void rollsBackInvalidFlagAndResumesKilledChangeOfFlags() throws Exception {
        var cluster = quorate.create("flags", 3, OLD);
        // The longer retention outlasts the rollback of the flags.
        var plain = storedSpec(cluster).replace("keep: 7", "keep: 9");
        var invalid = withFlag(plain, "max-request-bytes: many");
        var valid = withFlag(plain, "max-request-bytes: 2000000");
        apply(cluster, plain.replace(OLD, NEW))
                .expectRefusal(REFUSED, "quorate cluster upgrade 3.7.5 -c flags");
        try (var writer = RecordingWriter.to(cluster)) {
            apply(cluster, invalid)
                    .expectRefusal(
                            FAILED, "did not come back with the new flags", "max-request-bytes");
            assertThat(storedSpec(cluster)).isEqualTo(plain);
            Files.writeString(cluster.directory().resolve("cluster.yaml"), invalid);
            quorate.run("cluster", "apply", "-c", "flags", "--yes").expect(FAILED);
            assertThat(storedSpec(cluster)).as("a spec that was edited in place").isEqualTo(plain);

            var follower =
                    each(cluster.status(), "name")
                            .get(each(cluster.status(), "role").indexOf("follower"));
            quorate.succeed("member", "stop", follower, "-c", "flags", "--yes");
            apply(cluster, valid).expectRefusal(REFUSED, "while voters are down");
            upgrade(cluster, NEW).expectRefusal(REFUSED, "quorate member start " + follower);
            assertThat(storedSpec(cluster)).isEqualTo(plain);
            quorate.succeed("member", "start", follower, "-c", "flags", "--yes");

            var command =
                    quorate.start("cluster", "apply", "-c", "flags", "-f", file(valid), "--yes");
            assertThat(
                            command.awaitCondition(
                                    () -> command.errors().split("Stopped", -1).length > 2))
                    .isTrue();
            command.kill();
            assertThat(storedSpec(cluster)).isEqualTo(plain);
            apply(cluster, valid).expect(0);

            assertThat(storedSpec(cluster)).contains("max-request-bytes");
            assertThat(quorate.succeed("cluster", "apply", "--dry-run", "flags").out())
                    .contains("Nothing to do");
            assertThat(cluster.memberProcesses())
                    .hasSize(3)
                    .allSatisfy(member ->
                            assertThat(
                                            Files.readString(
                                                    Path.of("/proc/" + member.pid(), "cmdline")))
                                    .contains("--max-request-bytes=2000000"));
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void refusesUpgradeWithLittleDiskSpace() throws Exception {
        var cluster = quorate.create("tight", 1, OLD);
        try (var volume = Volume.under(new Disk(cluster, "local-1"))) {
            quorate.succeed("member", "start", "-c", "tight", "--yes");
            volume.fill();
            // The only member cannot stop without an outage, which has its own override.
            quorate.run(
                            "cluster",
                            "upgrade",
                            NEW,
                            "-c",
                            "tight",
                            "--yes",
                            "--override",
                            "quorum-margin",
                            "--reason",
                            "test")
                    .expectRefusal(REFUSED, "tight-1 needs 128 MiB to start again");
        }
    }

    private static CommandRun upgrade(CreatedCluster cluster, String version) {
        return cluster.quorate().run("cluster", "upgrade", version, "-c", cluster.name(), "--yes");
    }

    private CommandRun apply(CreatedCluster cluster, String spec) throws IOException {
        return quorate.run("cluster", "apply", "-c", cluster.name(), "-f", file(spec), "--yes");
    }

    private String file(String spec) throws IOException {
        return Files.writeString(quorate.stateRoot().resolve("changed.yaml"), spec).toString();
    }

    private static String withFlag(String spec, String flag) {
        assertThat(spec).contains("    flags:\n");
        return spec.replace("    flags:\n", "    flags:\n      " + flag + "\n");
    }

    private static String storedSpec(CreatedCluster cluster) throws IOException {
        return Files.readString(cluster.directory().resolve("cluster.yaml"));
    }

    private static String leader(CreatedCluster cluster) {
        var status = cluster.status();
        return each(status, "name").get(each(status, "role").indexOf("leader"));
    }

    /// Checks the members, the spec and, since 3.6, the storage version that follows the cluster
    /// version.
    private static void assertRuns(CreatedCluster cluster, String version) throws Exception {
        assertThat(each(cluster.status(), "version")).containsExactly(version, version, version);
        assertThat(storedSpec(cluster)).contains("version: " + version);
        if (version.compareTo("3.6") > 0) {
            for (var endpoint : cluster.endpoints()) {
                assertThat(
                                cluster.quorate()
                                        .cluster(cluster.name(), version)
                                        .etcdctl(endpoint, "endpoint", "status", "-w", "json"))
                        .contains("\"storageVersion\":\"%s.0\"".formatted(version.substring(0, 3)));
            }
        }
    }

    /// Writes the key `mark` and returns the cluster's revision.
    private static long put(CreatedCluster cluster, String value) throws Exception {
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "mark", value);
        return cluster.status().path("revision").asLong();
    }

    private void awaitArchived(long revision) {
        Awaitility.await("revision %d in the recovery window".formatted(revision))
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        quorate
                                .run("backup", "status", "-c", "chain", "-o", "json")
                                .json()
                                .findValues("lastRevision")
                                .stream()
                                .anyMatch(last -> last.asLong() >= revision));
    }
}
