package dev.quorate.tests.local.snapshots;

import static dev.quorate.tests.local.snapshots.SnapshotFiles.KEYS;
import static dev.quorate.tests.local.snapshots.SnapshotFiles.REVISION;
import static dev.quorate.tests.local.snapshots.SnapshotFiles.VALUE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.foreign.TestPackaging;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.PlainMember;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Verifies, restores and imports snapshot files that etcd's own tools wrote.
class SnapshotFileIT {
    private static final String OLD = "3.4.23";
    private static final String NEW = "3.6.18";
    private static final String NO_CHECKSUM = "only the structure was checked";

    @TempDir private static Path fixtures;
    private static SnapshotFiles old;
    private static SnapshotFiles current;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @BeforeAll
    static void takeSnapshots() throws Exception {
        old = SnapshotFiles.of(OLD, fixtures.resolve(OLD));
        current = SnapshotFiles.of(NEW, fixtures.resolve(NEW));
    }

    private static SnapshotFiles files(String version) {
        return version.equals(OLD) ? old : current;
    }

    /// Runs a `snapshot` command, and checks that it leaves no state directory and no temporary
    /// file.
    private CommandRun snapshot(String... arguments) throws IOException {
        var stateRoot = directory.resolve("home");
        var temporary = Files.createDirectories(directory.resolve("tmp"));
        var all = new String[arguments.length + 1];
        all[0] = "snapshot";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        var run =
                new InProcessCli(
                                stateRoot,
                                InstantSource.system(),
                                Map.of("TMPDIR", temporary.toString()))
                        .run(all);
        assertThat(stateRoot).doesNotExist();
        assertThat(temporary).isEmptyDirectory();
        return run;
    }

    /// The name has no extension, so only the content can tell the format.
    private String write(byte[] content) throws IOException {
        return Files.write(directory.resolve("file"), content).toString();
    }

    private String packed(String form, Path snapshot) throws IOException {
        return write(TestPackaging.pack(form, Files.readAllBytes(snapshot)));
    }

    @Test
    void verifiesSavedAndCopiedFiles() throws Exception {
        for (var version : List.of(OLD, NEW)) {
            for (var file : List.of(files(version).saved(), files(version).copied())) {
                var result = snapshot("verify", file.toString(), "-o", "json").expect(0).json();

                assertThat(result.path("revision").asLong()).isEqualTo(REVISION);
                assertThat(result.path("keys").asLong()).isEqualTo(KEYS);
                assertThat(result.path("bytes").asLong()).isEqualTo(Files.size(file));
                assertThat(result.path("etcdVersion").asString())
                        .isEqualTo(version.substring(0, 3));
                assertThat(result.path("checksumVerified").asBoolean())
                        .isEqualTo(file.equals(files(version).saved()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLD, NEW})
    void showsContentsAndUsersButNoValues(String version) throws Exception {
        var shown = snapshot("show", packed("k0s", files(version).withAuth())).expect(0).out();

        assertThat(shown)
                .contains(
                        "(gzip, tar, entry etcd-snapshot.db)",
                        "Auth       enabled",
                        "1 user",
                        "/app/")
                .doesNotContain(VALUE);
    }

    @ParameterizedTest
    @CsvSource({OLD + ",plain", NEW + ",zstd"})
    void turnsADatabaseCopyIntoAFileThatEtcdRestores(String version, String form) throws Exception {
        var file = packed(form, files(version).copied());
        var before = Files.readAllBytes(Path.of(file));
        var restored = directory.resolve("restored.db");

        var run =
                quorate.succeed(
                        "restore", "run", "--from-file", file, "--to-file", restored.toString());

        assertThat(run.err()).contains(NO_CHECKSUM, "etcd " + version.substring(0, 3));
        assertThat(Path.of(file)).hasBinaryContent(before);
        assertThat(quorate.stateRoot().resolve("scratch")).isEmptyDirectory();
        try (var member =
                PlainMember.restore(
                        EtcdTestBinaries.of(version), directory.resolve("member"), restored)) {
            assertThat(member.keyValues(0))
                    .hasSize(KEYS)
                    .allMatch(pair -> pair.getValue().toStringUtf8().equals(VALUE));
            assertThat(member.put("next")).isGreaterThan(1_000_000_000L + REVISION);
        }
    }

    @Test
    void restoresNothingFromADamagedFile() throws Exception {
        var file =
                write(
                        TestPackaging.gzip(
                                Arrays.copyOf(Files.readAllBytes(current.saved()), 10_000)));

        quorate.run("restore", "run", "--from-file", file, "--as", "copy", "--local", "1", "--yes")
                .expectRefusal(13, "damaged");
        quorate.run("restore", "run", "--from-file", file, "-c", "prod", "--to-file", "out.db")
                .expectRefusal(2, "cannot be used with -c");

        assertThat(quorate.stateRoot().resolve("clusters")).doesNotExist();
        assertThat(quorate.stateRoot().resolve("scratch")).isEmptyDirectory();
    }

    @Test
    void restoresFileIntoNewCluster() throws Exception {
        quorate.succeed(
                "restore",
                "run",
                "--from-file",
                packed("k3s", current.saved()),
                "--as",
                "copy",
                "--local",
                "1",
                "--yes");

        var cluster = quorate.cluster("copy", NEW);
        assertThat(cluster.etcdctl(cluster.endpoints().getFirst(), "get", "/app/1"))
                .contains(VALUE);
        quorate.succeed("backup", "now", "-c", "copy");
        quorate.succeed("backup", "verify", "--all", "-c", "copy");
    }

    @ParameterizedTest
    @ValueSource(strings = {OLD, NEW})
    void restoresAFileWithAuthenticationEnabled(String version) throws Exception {
        var file = packed("gzip", files(version).withAuth());
        String[] restore = {
            "restore",
            "run",
            "--from-file",
            file,
            "--as",
            "copy",
            "--local",
            "1",
            "--etcd-version",
            version,
            "--yes"
        };
        var root = "root:" + SnapshotFiles.PASSWORD;

        quorate.succeed(restore);

        var cluster = quorate.cluster("copy", version);
        var endpoint = cluster.endpoints().getFirst();
        assertThat(cluster.etcdctl(endpoint, "--user", root, "get", "/app/1")).contains(VALUE);
    }

    @Test
    void importedBackupIsHeldAndUsedOnlyByName() throws Exception {
        var cluster = quorate.create("prod", 1, NEW);
        var own = quorate.succeed("backup", "now", "-c", "prod", "-o", "json").json();
        cluster.memberProcesses().forEach(MemberProcess::kill);
        var file = packed("k0s", current.copied());
        // The file is newer than the cluster's backup, and has a higher revision.
        Files.setLastModifiedTime(Path.of(file), FileTime.from(Instant.now()));

        var run = quorate.succeed("backup", "import", file, "-c", "prod", "-o", "json");

        var id = run.json().path("id").asString();
        var ownId = own.path("id").asString();
        assertThat(run.err()).contains(NO_CHECKSUM);
        assertThat(id).isGreaterThan(ownId);
        assertThat(run.json().path("lineage")).isNotEqualTo(own.path("lineage"));
        assertThat(backups())
                .filteredOn(backup -> backup.path("held").asBoolean())
                .extracting(backup -> backup.path("id").asString())
                .containsExactly(id);
        var latest = plan("--latest").expect(0).json();
        assertThat(latest.path("base").path("id").asString()).isEqualTo(ownId);
        assertThat(latest.path("lost").path("laterLineages")).isEmpty();
        plan("--to-revision", Long.toString(REVISION)).expect(8);
        assertThat(plan("--to-time", "now").out()).doesNotContain(id);
        assertThat(plan("--to-backup", id).expect(0).json().path("contents").path("keys").asLong())
                .isEqualTo(KEYS);
        assertThat(cluster.status().path("protection").path("lastSnapshotId").asString())
                .isEqualTo(ownId);
        assertThat(quorate.succeed("backup", "verify", "-c", "prod").out())
                .contains(ownId)
                .doesNotContain(id);
        quorate.succeed("backup", "verify", "--all", "-c", "prod");

        quorate.succeed("backup", "prune", "-c", "prod", "--yes");
        assertThat(backups()).hasSize(2);
        quorate.succeed("backup", "release", id, "-c", "prod", "--yes");
        quorate.succeed("backup", "prune", "-c", "prod", "--yes");
        assertThat(backups())
                .extracting(backup -> backup.path("id").asString())
                .containsExactly(ownId);
    }

    @Test
    void importCanBeRepeatedAndCompletesAnInterruptedOne() throws Exception {
        quorate.create("prod", 1, NEW).memberProcesses().forEach(MemberProcess::kill);
        String[] command = {
            "backup", "import", packed("plain", old.saved()), "-c", "prod", "-o", "json"
        };
        var first = quorate.succeed(command).json();
        var folder = Path.of(first.path("location").asString().substring("file://".length()));

        Files.delete(folder.resolve("hold.json"));
        assertThat(quorate.succeed(command).json().path("created").asBoolean()).isFalse();
        assertThat(folder.resolve("hold.json")).exists();

        for (var lost : List.of("manifest.json", "data.zst")) {
            Files.delete(folder.resolve(lost));
            assertThat(quorate.succeed(command).json().path("created").asBoolean()).isTrue();
        }

        var time = Files.getLastModifiedTime(Path.of(command[2]));
        Files.setLastModifiedTime(Path.of(packed("plain", current.saved())), time);
        quorate.run(command).expectRefusal(6, "same time and revision");

        assertThat(backups()).hasSize(1);
        quorate.succeed("backup", "verify", "--all", "-c", "prod");
        plan("--latest").expectRefusal(8, "--to-backup " + first.path("id").asString());
        assertThat(cluster().path("protection").hasNonNull("lastSnapshotId")).isFalse();
    }

    @Test
    void importIsEncryptedLikeTheClustersOwnBackups() throws Exception {
        var identity = directory.resolve("identity");
        assertThat(new ProcessBuilder("age-keygen", "-o", identity.toString()).start().waitFor())
                .isZero();
        var recipient =
                Pattern.compile("age1\\w+")
                        .matcher(Files.readString(identity))
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group();
        var spec = quorate.create("prod", 1, NEW).directory().resolve("cluster.yaml");
        Files.writeString(
                spec,
                Files.readString(spec)
                        .replace(
                                "  backup:\n",
                                "  backup:\n    encryption: {recipients: [%s]}\n"
                                        .formatted(recipient)));
        var id =
                quorate.succeed(
                                "backup",
                                "import",
                                current.saved().toString(),
                                "-c",
                                "prod",
                                "-o",
                                "json")
                        .json()
                        .path("id")
                        .asString();
        var exported = directory.resolve("exported.db");
        quorate.run(
                        "restore",
                        "run",
                        "-c",
                        "prod",
                        "--to-backup",
                        id,
                        "--to-file",
                        exported.toString())
                .expect(12);
        quorate.succeed(
                "restore",
                "run",
                "-c",
                "prod",
                "--to-backup",
                id,
                "--to-file",
                exported.toString(),
                "--identity",
                identity.toString());
        assertThat(
                        snapshot("verify", exported.toString(), "-o", "json")
                                .expect(0)
                                .json()
                                .path("keys")
                                .asLong())
                .isEqualTo(KEYS);
    }

    private JsonNode cluster() {
        return quorate.cluster("prod", NEW).status();
    }

    private List<JsonNode> backups() {
        return quorate.succeed("backup", "list", "-c", "prod", "-o", "json")
                .json()
                .path("items")
                .valueStream()
                .toList();
    }

    private CommandRun plan(String... target) {
        var arguments =
                new ArrayList<>(
                        List.of(
                                "restore",
                                "plan",
                                "-c",
                                "prod",
                                "--to-file",
                                directory.resolve("out.db").toString(),
                                "-o",
                                "json"));
        arguments.addAll(List.of(target));
        return quorate.run(arguments.toArray(String[]::new));
    }
}
