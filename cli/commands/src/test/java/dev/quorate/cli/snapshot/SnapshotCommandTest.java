package dev.quorate.cli.snapshot;

import static dev.quorate.backup.foreign.TestPackaging.TEXT;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.foreign.TestPackaging;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Tests how `snapshot verify` and `snapshot show` treat packed, damaged and foreign files.
class SnapshotCommandTest {

    private static final String NO_CHECKSUM = "only the structure was checked";
    private static final String VALUE = "value 7";

    @TempDir private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"plain", "gzip", "zstd", "k3s", "rke1", "k0s"})
    void verifiesEachFormat(String form) throws Exception {
        for (var content : List.of(saved(), copied())) {
            var file = write(TestPackaging.pack(form, content));

            var result = snapshot("verify", file, "-o", "json").expect(0).json();

            assertThat(result.path("revision").asLong()).isEqualTo(15);
            assertThat(result.path("keys").asLong()).isEqualTo(11);
            assertThat(result.path("bytes").asLong()).isEqualTo(content.length);
            assertThat(result.path("checksumVerified").asBoolean())
                    .isEqualTo(Arrays.equals(content, saved()));
        }
    }

    @Test
    void saysWhenOnlyTheStructureWasChecked() throws Exception {
        assertThat(snapshot("verify", write(copied())).expect(0).out()).contains(NO_CHECKSUM);
        assertThat(snapshot("verify", write(saved())).expect(0).out())
                .contains("checksum and structure")
                .doesNotContain(NO_CHECKSUM);
    }

    @Test
    void reportsWhereASnapshotIsDamaged() throws Exception {
        var intact = saved();
        var changed =
                new String(intact, ISO_8859_1)
                        .replace(VALUE, VALUE.replace('v', 'w'))
                        .getBytes(ISO_8859_1);
        var firstPageLost = intact.clone();
        Arrays.fill(firstPageLost, 0, 512, (byte) 0);
        int trailer = intact.length - 32;

        snapshot("verify", write(changed))
                .expectRefusal(13, "damaged at byte %d: checksum mismatch".formatted(trailer));
        snapshot("show", write(TestPackaging.pack("k3s", changed)))
                .expectRefusal(13, "at byte %d of the unpacked snapshot".formatted(trailer));
        snapshot("verify", write(TestPackaging.pack("k0s", firstPageLost)))
                .expectRefusal(13, "at byte 0 of the unpacked snapshot: meta page 0");
        snapshot("verify", write(Arrays.copyOf(intact, 10_000)))
                .expectRefusal(13, "damaged at byte 10000");
    }

    @Test
    void findsDamagedPagesWithoutAChecksum() throws Exception {
        var bytes = copied();
        Arrays.fill(bytes, 2 * 4096, bytes.length, (byte) 0);

        var refused =
                snapshot("verify", write(bytes), "-o", "json").expectRefusal(13, "damaged at byte");

        assertThat(refused.json().findValue("offset").asLong())
                .isBetween(2L * 4096, (long) bytes.length);
    }

    @ParameterizedTest
    @ValueSource(strings = {"gzip", "zstd", "k3s", "k0s"})
    void reportsTruncatedPackaging(String form) throws Exception {
        var whole = TestPackaging.pack(form, saved());

        snapshot("verify", write(Arrays.copyOf(whole, whole.length / 2)))
                .expectRefusal(
                        13,
                        "damaged at or before byte %d: cannot unpack".formatted(whole.length / 2));
    }

    @Test
    void checksTheCompressionChecksumAfterTheLastEntry() throws Exception {
        var bytes = TestPackaging.pack("k0s", copied());
        bytes[bytes.length - 8] ^= 1;

        snapshot("verify", write(bytes)).expectRefusal(13, "Corrupt GZIP trailer");
    }

    @Test
    void rejectsFilesThatAreNotSnapshots() throws Exception {
        var otherProgram =
                new String(copied(), ISO_8859_1)
                        .replace("key", "kex")
                        .replace("meta", "metb")
                        .getBytes(ISO_8859_1);

        for (var content :
                List.of(
                        new byte[0],
                        TEXT,
                        otherProgram,
                        TestPackaging.gzip(TEXT),
                        TestPackaging.pack("k3s", TEXT),
                        TestPackaging.pack("k0s", TEXT))) {
            snapshot("verify", write(content)).expectRefusal(2, "is not an etcd snapshot");
        }
        snapshot("verify", directory.toString()).expectRefusal(2, "has no readable etcd snapshot");
        snapshot("verify", directory.resolve("missing").toString())
                .expectRefusal(5, "does not exist");
    }

    /// Follows the printed commands until the snapshot is bare.
    @ParameterizedTest
    @CsvSource({
        "xz, xz < db",
        "age, age-keygen -o IDENTITY_FILE; age -e -i IDENTITY_FILE < db",
        "age, age-keygen -o IDENTITY_FILE; gzip < db | age -e -a -i IDENTITY_FILE",
        "xz, tar -cJ db",
        "xz, xz < db | gzip",
        "gzip, gzip db; tar -cz db.gz"
    })
    void namesAWrapperWithTheCommandThatUnpacksIt(String format, String packing) throws Exception {
        assumeTrue(shell("command -v " + format) == 0, format + " is not installed");
        Files.write(directory.resolve("db"), saved());
        assertThat(shell("(%s) > 'my backup'".formatted(packing))).isZero();
        Path file = directory.resolve("my backup");

        var result = snapshot("verify", file.toString());

        result.expectRefusal(2, "is in the %s format".formatted(format));
        while (result.err().contains("umask")) {
            assertThat(shell(result.err().replaceFirst("(?s).*next:", ""))).isZero();
            file = Path.of(file + ".unpacked");
            result = snapshot("verify", file.toString());
        }
        assertThat(result.expect(0).out()).contains("revision 15");
    }

    private int shell(String script) throws Exception {
        return new ProcessBuilder("sh", "-c", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }

    @Test
    void findsTheSnapshotInTheBackupFolderOfOpenShift() throws Exception {
        Path folder = Files.createDirectory(directory.resolve("backup"));
        Path file = Files.write(folder.resolve("snapshot_2026-01-02_030405.db"), saved());
        Files.createSymbolicLink(folder.resolve("the-latest.db"), file);
        Files.write(
                folder.resolve("static_kuberesources_2026-01-02_030405.tar.gz"),
                TestPackaging.gzip(TestPackaging.tar(List.of(Map.entry("pod.yaml", TEXT)))));

        var result = snapshot("verify", folder.toString()).expect(0);

        assertThat(result.out()).contains(file.toString(), "revision 15");
        assertThat(result.err()).contains("ignored: static_kuberesources_2026-01-02_030405.tar.gz");

        Files.write(folder.resolve("older.gz"), TestPackaging.gzip(saved()));
        snapshot("verify", folder.toString()).expectRefusal(2, "several snapshots", "older.gz");
    }

    @Test
    void namesTheWrapperOfTheOnlyCandidateInAFolder() throws Exception {
        Files.writeString(directory.resolve("snapshot.age"), "age-encryption.org/v1\n-> X25519 ");

        snapshot("verify", directory.toString()).expectRefusal(2, "snapshot.age", "age -d -i");
    }

    @Test
    void saysWhichPartsWithDataAreIgnored() throws Exception {
        byte[] tar =
                TestPackaging.tar(
                        List.of(Map.entry("db", saved()), Map.entry("empty", new byte[0])));
        byte[] twice = Arrays.copyOf(tar, 2 * tar.length);
        System.arraycopy(tar, 0, twice, tar.length, tar.length);

        assertThat(warningsAbout(tar)).doesNotContain("ignored");
        assertThat(warningsAbout(twice)).contains("the data after the end of the tar archive");
        assertThat(warningsAbout(TestPackaging.pack("k0s", saved())))
                .contains("ignored: pki/ca.key, k0s.yaml");
    }

    @Test
    void saysThatTheLogOfADataDirectoryIsIgnored() throws Exception {
        Path member = directory.resolve("etcd/member");
        Files.write(Files.createDirectories(member.resolve("snap")).resolve("db"), copied());
        Files.write(Files.createDirectories(member.resolve("wal")).resolve("0-0.wal"), TEXT);
        assertThat(shell("tar -czf etcd.tgz etcd")).isZero();

        for (String input : List.of("etcd.tgz", "etcd", "etcd/member/snap/db")) {
            assertThat(snapshot("verify", directory.resolve(input).toString()).expect(3).err())
                    .containsOnlyOnce("the write-ahead log");
        }
    }

    @Test
    void restoresNoArchiveOrFolderWhoseLogWouldBeIgnored() throws Exception {
        Path copy = Files.createDirectories(directory.resolve("copy/log"));
        Files.write(copy.resolveSibling("db"), copied());
        Files.write(copy.resolve("0-0.wal"), TEXT);
        assertThat(shell("tar -czf copy.tgz copy")).isZero();

        String advice = restore("copy.tgz").expectRefusal(6, "the write-ahead log").err();
        assertThat(shell(advice.substring(advice.indexOf("mkdir")))).isZero();
        restore("copy.tgz.unpacked").expectRefusal(6, "member/wal");
        restore("copy/db").expect(0);
    }

    @Test
    void restoresNoFileThatMayLackKeys() throws Exception {
        var builder = SnapshotBuilder.empty().put(2, 0, "key", 2, 1, "value").compacted(10, 10);
        builder.record("meta", "storageVersion", SnapshotBuilder.utf8("3.6.0"));
        Path file = Files.write(directory.resolve("db"), builder.build().array());

        restore("db").expectRefusal(6, "keys may be missing", "quorate dr rescue");
        assertThat(directory.resolve("restored.db")).doesNotExist();
        var shell = new Shell(directory.resolve("importing"));
        shell.register("dev");
        shell.run("backup", "import", file.toString(), "-c", "dev")
                .expectRefusal(6, "keys may be missing");
    }

    private Shell.Result restore(String input) {
        return new Shell(directory.resolve("restoring"))
                .run(
                        "restore",
                        "run",
                        "--yes",
                        "--from-file",
                        directory.resolve(input).toString(),
                        "--to-file",
                        directory.resolve("restored.db").toString());
    }

    private String warningsAbout(byte[] content) throws IOException {
        return snapshot("verify", write(content)).expect(0).err().replaceAll("\\s+", " ");
    }

    @Test
    void refusesToChooseAmongSeveralSnapshots() throws Exception {
        var bytes = saved();

        snapshot(
                        "verify",
                        write(
                                TestPackaging.zip(
                                        List.of(Map.entry("a", bytes), Map.entry("b", bytes)))))
                .expectRefusal(2, "several databases (a and b)");
    }

    @Test
    void neverUsesEntryNamesAsPaths() throws Exception {
        var escaped = directory.resolve("escaped");

        for (var name : List.of("../../escaped", escaped.toString())) {
            snapshot("verify", write(TestPackaging.zip(List.of(Map.entry(name, saved())))))
                    .expect(0);
        }

        assertThat(escaped).doesNotExist();
    }

    /// The name has no extension, so only the content can tell the format.
    private String write(byte[] content) throws IOException {
        return Files.write(directory.resolve("file"), content).toString();
    }

    /// Runs a `snapshot` command, and checks that it leaves no state directory and no temporary
    /// file.
    private Shell.Result snapshot(String... arguments) throws IOException {
        var stateRoot = directory.resolve("home");
        var temporary = Files.createDirectories(directory.resolve("tmp"));
        var all = new String[arguments.length + 1];
        all[0] = "snapshot";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        var run =
                new Shell(stateRoot, InstantSource.system(), Map.of("TMPDIR", temporary.toString()))
                        .run(all);
        assertThat(stateRoot).doesNotExist();
        assertThat(temporary).isEmptyDirectory();
        return run;
    }

    /// Returns a file like that of `etcdctl snapshot save`.
    private static byte[] saved() {
        return SnapshotBuilder.small().build().array();
    }

    /// Returns a file like `member/snap/db`, which has no checksum.
    private static byte[] copied() {
        return SnapshotBuilder.small().build().withoutTrailer().array();
    }
}
