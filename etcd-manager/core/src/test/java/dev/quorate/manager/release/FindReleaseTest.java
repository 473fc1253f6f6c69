package dev.quorate.manager.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class FindReleaseTest {
    private static final EtcdVersion WANTED = EtcdVersion.parse("3.6.18");

    @TempDir Path directory;
    TestMachine bench;

    @BeforeEach
    void makeBench() throws IOException {
        bench = new TestMachine(directory);
    }

    @Test
    void searchesConfiguredDirectoriesThenCacheThenPath() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        assertThat(bench.releases().find(WANTED))
                .hasValueSatisfying(b -> assertThat(b.origin()).isEqualTo(ReleaseOrigin.ON_PATH));

        var elsewhere = TestMachine.binaries(bench.directory("elsewhere"), "3.6.18");
        bench.releases().importFrom(WANTED, elsewhere, null, ReleaseProgress.SILENT);
        assertThat(bench.releases().find(WANTED))
                .hasValueSatisfying(
                        b -> assertThat(b.directory()).isEqualTo(bench.cached("3.6.18")));

        bench.with("QUORATE_ETCD_BIN", bench.directory("none") + ":" + elsewhere);
        assertThat(bench.releases().find(WANTED))
                .hasValueSatisfying(b -> assertThat(b.directory()).isEqualTo(elsewhere));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.6.18", "v3.6.18"})
    void searchesSubdirectoryNamedAfterVersion(String name) throws Exception {
        var configured = bench.directory("configured");
        var holder = TestMachine.binaries(configured.resolve(name), "3.6.18");
        TestMachine.binaries(configured.resolve("3.5.37"), "3.5.37");
        bench.with("QUORATE_ETCD_BIN", configured);

        assertThat(bench.releases().find(WANTED))
                .hasValueSatisfying(b -> assertThat(b.directory()).isEqualTo(holder));
    }

    @Test
    void findsABundledReleaseForAnyPatchOfItsMinorVersion() throws Exception {
        TestMachine.binaries(bench.directory("bundled/3.5.37"), "3.5.37");
        TestMachine.binaries(bench.directory("bundled/3.6.18"), "3.6.18");
        bench.with("QUORATE_BUNDLED_ETCD", bench.directory("bundled"));

        EtcdBinaries found = bench.releases().findMinor(EtcdVersion.parse("3.5.16")).orElseThrow();

        assertThat(found.origin()).isEqualTo(ReleaseOrigin.BUNDLED);
        assertThat(found.directory()).isEqualTo(bench.directory("bundled/3.5.37"));
        assertThat(bench.releases().findMinor(EtcdVersion.parse("3.7.5"))).isEmpty();
    }

    @Test
    void skipsWrongVersionRegardlessOfDirectoryName() throws Exception {
        TestMachine.binaries(bench.directory("configured").resolve("3.6.18"), "3.6.15");
        bench.with("QUORATE_ETCD_BIN", bench.directory("configured"));
        TestMachine.binaries(bench.path(), "3.6.18");

        assertThat(bench.releases().find(WANTED))
                .hasValueSatisfying(b -> assertThat(b.origin()).isEqualTo(ReleaseOrigin.ON_PATH));
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcdctl", "etcdutl"})
    void skipsEtcdWithMissingOrMismatchedTools(String tool) throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        Files.delete(bench.path().resolve(tool));
        assertThat(bench.releases().find(WANTED)).isEmpty();

        var binary = EtcdBinary.named(tool).orElseThrow();
        TestMachine.executable(bench.path().resolve(tool), TestMachine.script(binary, "3.6.15"));
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void doesNotRequireEtcdutlBefore35() throws Exception {
        TestMachine.binaries(bench.path(), "3.4.23");

        var found = bench.releases().find(EtcdVersion.parse("3.4.23")).orElseThrow();

        assertThat(found.directory().resolve("etcdutl")).doesNotExist();
        assertThat(found.restoreTool()).isEqualTo(EtcdBinary.ETCDCTL);
        found.verify();
    }

    @Test
    void skipsBinaryThatCannotRun() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        Files.write(bench.path().resolve("etcd"), new byte[] {0x7f, 'E', 'L', 'F', 9, 9, 9, 9});

        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void removesEtcdVariablesFromProbeEnvironment() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        TestMachine.executable(
                bench.path().resolve("etcd"),
                "echo \"etcd Version: ${ETCD_NAME:-3.6.18}\"; echo \"$ETCD_UNSUPPORTED_ARCH\"\n");
        bench.with("ETCD_NAME", "leaked");

        assertThat(bench.releases().find(WANTED)).isPresent();
    }

    @Test
    void pinsBinariesAndReportsChangeWithBothDigests() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        var first = bench.releases().find(WANTED).orElseThrow();
        assertThat(first.verified(EtcdBinary.ETCD)).isEqualTo(bench.path().resolve("etcd"));

        TestMachine.tamper(bench.path().resolve("etcd"));
        var again = bench.releases().find(WANTED).orElseThrow();
        var refusal =
                catchThrowableOfType(
                        OperatorException.class, () -> again.verified(EtcdBinary.ETCD));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal)
                .hasMessageContaining(first.digest(EtcdBinary.ETCD).hex())
                .hasMessageContaining(Sha256.of(bench.path().resolve("etcd")).hex());
        assertThat(refusal.remedy().text())
                .contains("quorate etcd install 3.6.18")
                .contains("--from " + bench.path());
    }

    @Test
    void doesNotRunChangedBinaryToProbeVersion() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        assertThat(bench.releases().find(WANTED)).isPresent();

        var ran = bench.directory("ran");
        TestMachine.executable(bench.path().resolve("etcd"), "echo > " + ran + "\n");

        assertThat(bench.releases().find(WANTED)).isPresent();
        assertThat(ran).doesNotExist();
    }

    @Test
    void importPinsChangedDirectory() throws Exception {
        var own = TestMachine.binaries(bench.directory("own"), "3.6.18");
        bench.with("QUORATE_ETCD_BIN", own);
        bench.releases().find(WANTED);
        TestMachine.tamper(own.resolve("etcdctl"));

        bench.releases().importFrom(WANTED, own, null, ReleaseProgress.SILENT);

        var found = bench.releases().find(WANTED).orElseThrow();
        assertThat(found.directory()).isEqualTo(own);
        found.verify();
    }

    @Test
    void reportsMissingBinary() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        var found = bench.releases().find(WANTED).orElseThrow();
        Files.delete(found.etcdctl());

        var refusal = catchThrowableOfType(OperatorException.class, found::verify);

        assertThat(refusal.code()).isEqualTo(ErrorCode.ETCD_NOT_FOUND);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{",
                "{\"format\": 1}",
                "{\"format\": 1, \"pins\": [{\"etcd\": \"ETCD\", \"version\": \"3.6.18\","
                        + " \"sha256\": {}, \"pinnedAt\": \"\"}]}",
                "{\"format\": 1, \"pins\": [{\"etcd\": \"ETCD\", \"version\": \"3.6.18\","
                        + " \"sha256\": {\"etcd\": \"12\"}, \"pinnedAt\": \"\"}]}"
            })
    void doesNotPinAgainWhenPinFileIsCorrupt(String content) throws Exception {
        TestMachine.binaries(bench.path(), "3.6.18");
        Files.createDirectories(bench.cache());
        Files.writeString(
                bench.cache().resolve("pins.json"),
                content.replace("ETCD", bench.path().resolve("etcd").toRealPath().toString()));

        var refusal =
                catchThrowableOfType(OperatorException.class, () -> bench.releases().find(WANTED));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CHECKSUM_MISMATCH);
    }

    @Test
    void findsAnotherPatchOfTheMinorVersionOnThePath() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.14");

        assertThat(bench.releases().findMinor(WANTED))
                .hasValueSatisfying(b -> assertThat(b.version()).hasToString("3.6.14"));
        assertThat(bench.releases().findMinor(EtcdVersion.parse("3.5.37"))).isEmpty();
    }

    @Test
    void ignoresRelativePaths() throws Exception {
        bench.with("PATH", ":.:relative:" + bench.path()).with("QUORATE_ETCD_BIN", "relative");

        assertThat(bench.machine().directories("PATH")).containsExactly(bench.path());
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }
}
