package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.PlainMember;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Tests the input, output and errors of `dr rescue`.
class RescueCommandIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path scratch;

    @Test
    void changesNoInputAndNeedsNoStateDirectory() throws Exception {
        var directory = young(Damage.DB_META, Damage.WAL_TORN).path();
        var before = fingerprints(directory);

        var run = Rescue.command(scratch, directory, "--to-file", file()).expect(3);

        assertThat(run.out().lines().findFirst().orElseThrow()).containsIgnoringCase("stop etcd");
        assertThat(run.out())
                .contains("invalid database", "no checksum", "without a trace", file().toString());
        assertThat(fingerprints(directory)).isEqualTo(before);
        assertThat(scratch.toFile().list())
                .containsExactlyInAnyOrder(
                        "rescued.db", scratch.relativize(directory).getName(0).toString());
    }

    @Test
    @Tag("journey")
    void printsCommandsThatInstallTheFileForPlainEtcd() throws Exception {
        var directory = young(Damage.DB_RESET);

        rescueAndInstall(directory.path());

        try (var member =
                PlainMember.create(
                        EtcdTestBinaries.of(VERSION), directory.path().resolveSibling(""))) {
            var served = ServedState.read(member.channel());
            var truth = directory.cluster().truth();
            assertThat(served.keys().equals(truth.keys())).as("etcd serves the true keys").isTrue();
            assertThat(served.revision()).isGreaterThan(truth.revision());
        }
    }

    @Test
    void printsCommandsThatReplaceASeparateLog() throws Exception {
        var programs = EtcdTestBinaries.of(VERSION);
        var log = scratch.resolve("log");
        ServedState truth;
        try (var member = PlainMember.create(programs, scratch, "--wal-dir=" + log)) {
            member.put("key");
            truth = ServedState.read(member.channel());
        }

        rescueAndInstall(log, scratch.resolve("data"));

        try (var member = PlainMember.create(programs, scratch, "--wal-dir=" + log)) {
            var served = ServedState.read(member.channel());
            assertThat(served.keys()).isEqualTo(truth.keys());
            assertThat(served.revision()).isGreaterThan(truth.revision());
        }
        assertThat(log).isDirectoryRecursivelyContaining("glob:**/before-*/*.wal");
    }

    /// Runs the printed commands for plain etcd, except those for systemd.
    private void rescueAndInstall(Path... directories) throws Exception {
        var arguments = new ArrayList<Object>(List.of("--to-file", file(), "-o", "json"));
        arguments.addAll(List.of(directories));
        var report = Rescue.command(scratch, arguments.toArray()).expect(0).json();
        var script =
                report.at("/procedures/etcd")
                        .valueStream()
                        .map(JsonNode::asString)
                        .filter(line -> !line.startsWith("systemctl "))
                        .collect(Collectors.joining("\n"));
        var shell = new ProcessBuilder("sh", "-ec", script).redirectErrorStream(true).start();
        var output = shell.inputReader().readAllAsString();
        assertThat(shell.waitFor()).as("%s%n%s", script, output).isZero();
    }

    @Test
    void printsTheUnitAndTheResetOfTheK3sServerThatHasTheData() throws Exception {
        assumeTrue(
                new ProcessBuilder("unshare", "-m", "test", "-d", "/etc/systemd/system")
                                .start()
                                .waitFor()
                        == 0,
                "needs root to mount the unit");
        Path units = Files.createDirectory(scratch.resolve("units"));
        Files.writeString(
                units.resolve("k3s-edge.service"), "ExecStart=/bin/k3s server -d " + scratch);
        Path data = Files.createDirectories(scratch.resolve("server/db")).resolve("etcd");
        List<String> onServer =
                List.of(
                        "unshare",
                        "-m",
                        "sh",
                        "-ec",
                        "mount --bind \"$0\" /etc/systemd/system; exec \"$@\"",
                        units.toString());
        String[] rescue = {"dr", "rescue", data.toString(), "--to-file", file().toString()};
        try (var etcd = start()) {
            etcd.etcdctl("put", "key", "value");
            Files.createSymbolicLink(data, etcd.member(1).dataDirectory());
            assertThat(quorate.startThrough(onServer, rescue).await().expect(2).err())
                    .contains("in use", "systemctl stop k3s-edge");
            etcd.member(1).kill();

            String printed = quorate.startThrough(onServer, rescue).await().expect(0).out();

            assertThat(printed)
                    .contains(
                            "systemctl stop k3s-edge",
                            "--cluster-reset-restore-path=/root/etcd-restore.db",
                            scratch + "/server")
                    .doesNotContain("systemctl stop etcd", "kubelet");
            String copy =
                    printed.replaceFirst("(?s).*quorate (restore run [^\\n]*).*", "$1")
                            .replace(" /root/", " " + scratch + "/");
            assertThat(quorate.succeed(copy.split(" ")).err()).contains("bumped to");
        }
    }

    @Test
    void onlyDiagnosesInDryRun() throws Exception {
        var directory = young(Damage.DB_ROLLBACK);
        var before = fingerprints(scratch);

        var text =
                Rescue.command(scratch, directory.path(), "--dry-run", "--to-file", file())
                        .expect(0)
                        .out();
        var report =
                Rescue.command(scratch, directory.path(), "--dry-run", "-o", "json")
                        .expect(0)
                        .json();

        assertThat(fingerprints(scratch)).isEqualTo(before);
        assertThat(report.propertyNames()).containsExactly("damage");
        assertThat(report.at("/damage/0/kind").asString()).isEqualTo("database-outdated");
        assertThat(text.lines().findFirst().orElseThrow()).containsIgnoringCase("stop etcd");
        var error = "failed to find database snapshot file";
        assertThat(text).contains(error);
        assertThat(directory.failedStart().orElseThrow()).contains(error);
    }

    @Test
    void refusesDirectoryInUseAndDirectoriesOfDifferentClusters() throws Exception {
        try (var etcd = start()) {
            var directory = etcd.member(1).dataDirectory();
            Rescue.command(scratch, directory, "--to-file", file()).expectRefusal(2, "in use");

            etcd.member(1).kill();
            Rescue.command(scratch, directory, young().path(), "--to-file", file())
                    .expectRefusal(2, "different clusters");
        }
        assertThat(file()).doesNotExist();
    }

    @Test
    void writesNoFileIfNothingIsUsable() throws Exception {
        var directory = young(Damage.DB_MISSING).path();
        for (var log : new MemberFiles(directory).logs()) {
            Files.write(log, new byte[4096]);
        }

        Rescue.command(scratch, directory, "--to-file", file()).expect(13);

        assertThat(file()).doesNotExist();
    }

    @ParameterizedTest(name = "database missing: {0}")
    @ValueSource(booleans = {false, true})
    void replaysLogWithAuthenticationEnabled(boolean missing) throws Exception {
        try (var etcd = start().enableAuth()) {
            var member = etcd.member(1);
            var database = new MemberFiles(member.dataDirectory()).database();
            member.freeze();
            var earlier = Files.copy(database, scratch.resolve("earlier.db"));
            member.thaw();
            etcd.etcdctl("user", "add", "alice:secret");
            etcd.etcdctl("role", "add", "writer");
            etcd.etcdctl("role", "grant-permission", "writer", "readwrite", "/allowed");
            etcd.etcdctl("user", "grant-role", "alice", "writer");
            etcd.etcdctl("--user=alice:secret", "put", "/allowed", "1");
            assertThatThrownBy(() -> etcd.etcdctl("--user=alice:secret", "put", "/refused", "1"))
                    .hasMessageContaining("permission denied");
            member.kill();
            Files.move(earlier, database, StandardCopyOption.REPLACE_EXISTING);
            if (missing) {
                Files.delete(database);
            }

            Rescue.command(scratch, member.dataDirectory(), "--to-file", file()).expect(0);

            etcd.restore(file());
            assertThat(etcd.etcdctl("get", "/", "--prefix")).isEqualTo("/allowed\n1\n");
            assertThat(etcd.etcdctl("--user=alice:secret", "get", "/allowed")).contains("/allowed");
            assertThatThrownBy(() -> etcd.etcdctl("--user=alice:secret", "get", "/refused"))
                    .hasMessageContaining("permission denied");
        }
    }

    private UnmanagedEtcd start() throws Exception {
        return UnmanagedEtcd.start(
                VERSION,
                scratch.resolve("etcd"),
                1,
                UnmanagedEtcd.Transport.PLAIN,
                "--heartbeat-interval=20",
                "--election-timeout=200");
    }

    private DamagedDirectory young(Damage... kinds) throws Exception {
        return DamagedDirectory.of(KilledCluster.of(Workload.YOUNG, VERSION), scratch, kinds);
    }

    private Path file() {
        return scratch.resolve("rescued.db");
    }

    /// Returns the modification time of everything below a directory, and the digest of each file.
    private static Map<Path, String> fingerprints(Path directory) throws Exception {
        var found = new TreeMap<Path, String>();
        try (var paths = Files.walk(directory)) {
            for (var path : paths.toList()) {
                var content = Files.isDirectory(path) ? new byte[0] : Files.readAllBytes(path);
                found.put(
                        path,
                        Files.getLastModifiedTime(path)
                                + " "
                                + HexFormat.of()
                                        .formatHex(
                                                MessageDigest.getInstance("SHA-256")
                                                        .digest(content)));
            }
        }
        return found;
    }
}
