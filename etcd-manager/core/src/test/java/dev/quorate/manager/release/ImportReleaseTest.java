package dev.quorate.manager.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

class ImportReleaseTest {
    private static final EtcdVersion WANTED = EtcdVersion.parse("3.6.18");

    @TempDir Path directory;
    TestMachine bench;

    @BeforeEach
    void makeBench() throws IOException {
        bench = new TestMachine(directory);
    }

    @Test
    void importsArchiveWithMatchingDigest() throws Exception {
        var archive = Files.write(bench.directory("any-name"), TestMachine.archive("3.6.18"));

        var digest = Sha256.of(archive).hex().toUpperCase(Locale.ROOT);
        var imported = imported(archive, digest);

        assertThat(imported.origin()).isEqualTo(ReleaseOrigin.IMPORTED);
        assertThat(imported.detail()).isEqualTo(archive + " sha256:" + Sha256.of(archive));
        imported.verify();
        assertThat(bench.releases().find(WANTED)).contains(imported);
    }

    @Test
    void importsDirectoryWithMatchingEtcdDigest() throws Exception {
        var unpacked = TestMachine.binaries(bench.directory("unpacked"), "3.6.18");

        imported(unpacked, Sha256.of(unpacked.resolve("etcd")).hex()).verify();

        assertThat(bench.cached("3.6.18").resolve("etcdutl")).isExecutable();
    }

    @Test
    void runsNothingOnDigestMismatch() throws Exception {
        var unpacked = TestMachine.binaries(bench.directory("unpacked"), "3.6.18");
        var ran = bench.directory("ran");
        TestMachine.executable(unpacked.resolve("etcd"), "echo > " + ran + "\n");

        var refusal = refused(unpacked, "2".repeat(64));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal)
                .hasMessageContaining("2".repeat(64))
                .hasMessageContaining(Sha256.of(unpacked.resolve("etcd")).hex());
        assertThat(ran).doesNotExist();
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void rejectsMissingSource() {
        var refusal = refused(bench.directory("nowhere"), null);

        assertThat(refusal.failure()).isEqualTo(Failure.NOT_FOUND);
        assertThat(refusal).hasMessageContaining(bench.directory("nowhere").toString());
    }

    @Test
    void rejectsMalformedDigest() throws Exception {
        var archive = Files.write(bench.directory("archive"), TestMachine.archive("3.6.18"));

        assertThat(refused(archive, "abc").failure()).isEqualTo(Failure.BAD_INPUT);
        assertThat(bench.cache()).doesNotExist();
    }

    @Test
    void rejectsWrongVersionAndInvalidFilesWithReason() throws Exception {
        var older = Files.write(bench.directory("older"), TestMachine.archive("3.5.37"));
        var text = Files.writeString(bench.directory("text"), "a page that says 404");
        var empty = Files.createDirectory(bench.directory("empty"));

        assertThat(refused(older, null))
                .hasMessageContaining("import: etcd is version 3.5.37, not 3.6.18");
        assertThat(refused(text, null)).hasMessageContaining("not a valid .tar.gz archive");
        assertThat(refused(empty, null)).hasMessageContaining("has no executable etcd");
        assertThat(refused(empty, null).failure()).isEqualTo(Failure.BAD_INPUT);
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void keepsInstalledReleaseWhenImportFails() throws Exception {
        var before = imported(TestMachine.binaries(bench.directory("good"), "3.6.18"), null);

        refused(Files.writeString(bench.directory("bad"), "no archive"), null);

        before.verify();
        assertThat(bench.releases().find(WANTED)).contains(before);
    }

    @Test
    void replacesInstalledRelease() throws Exception {
        var first = imported(TestMachine.binaries(bench.directory("first"), "3.6.18"), null);
        var other = TestMachine.binaries(bench.directory("other"), "3.6.18");
        TestMachine.tamper(other.resolve("etcd"));

        var second = imported(other, null);

        second.verify();
        assertThat(second.digest(EtcdBinary.ETCD)).isNotEqualTo(first.digest(EtcdBinary.ETCD));
    }

    private EtcdBinaries imported(Path from, @Nullable String sha256) throws Exception {
        return bench.releases().importFrom(WANTED, from, sha256, ReleaseProgress.SILENT);
    }

    private OperatorException refused(Path from, @Nullable String sha256) {
        return catchThrowableOfType(OperatorException.class, () -> imported(from, sha256));
    }
}
