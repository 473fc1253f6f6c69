package dev.quorate.manager.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

public class InstallReleaseTest {
    private static final EtcdVersion WANTED = EtcdVersion.parse("3.6.18");

    @TempDir Path directory;
    TestMachine bench;

    @BeforeEach
    void makeBench() throws IOException {
        bench = new TestMachine(directory);
    }

    @Test
    void installsOfficialArchiveAndRecordsSource() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));

        var installed = bench.releases().install(WANTED, ReleaseProgress.SILENT);

        assertThat(installed.directory()).isEqualTo(bench.cached("3.6.18"));
        assertThat(installed.origin()).isEqualTo(ReleaseOrigin.OFFICIAL);
        installed.verify();
        assertThat(names(installed.directory()))
                .containsExactly("etcd", "etcdctl", "etcdutl", "release.json");
        assertThat(installed.directory().resolve("release.json"))
                .content()
                .contains("\"version\" : \"3.6.18\"", "\"os\" : \"linux\"", "\"arch\" : \"amd64\"")
                .contains("\"source\" : \"official\"", TestMachine.digest(archive))
                .contains("\"installedAt\" : \"2026-03-01T12:00:00Z\"")
                .contains("\"etcd\" : \"" + Sha256.of(installed.etcd()) + "\"");
        assertThat(names(installed.directory().resolveSibling("")))
                .containsExactly(".linux-amd64.lock", "linux-amd64");
    }

    @Test
    void rejectsChecksumMismatchWithoutTryingOtherSources() throws Exception {
        bench.mirror("3.6.18", TestMachine.archive("3.6.18"), "1".repeat(64));
        bench.program("go", "echo > " + bench.directory("asked") + "\n");

        var refusal = refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal)
                .hasMessageContaining("1".repeat(64))
                .hasMessageContaining(TestMachine.digest(TestMachine.archive("3.6.18")));
        assertThat(bench.directory("asked")).doesNotExist();
        assertThat(names(bench.cached("3.6.18").resolveSibling("")))
                .containsExactly(".linux-amd64.lock");
    }

    @Test
    void mirrorCannotReplaceAKnownRelease() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        bench.without("QUORATE_ETCD_SHA256SUMS");

        var refusal = refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal).hasMessageContaining("pinned digests");
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void mirrorWithoutTlsNeedsAPinnedDigest() throws Exception {
        var unknown = EtcdVersion.parse("3.6.99");
        var archive = TestMachine.archive("3.6.99");
        var files = bench.mirror("3.6.99", archive, TestMachine.digest(archive));
        bench.without("QUORATE_ETCD_SHA256SUMS").with("QUORATE_ETCD_MIRROR", "http://127.0.0.1:1");

        assertThat(refusal(() -> bench.releases().install(unknown, ReleaseProgress.SILENT)))
                .hasMessageContaining("has no TLS, and no digest of etcd-v3.6.99");

        bench.with("QUORATE_ETCD_MIRROR", files.toUri());
        bench.releases().install(unknown, ReleaseProgress.SILENT).verify();
    }

    @Test
    void downloadFollowsTheProxyVariablesAndNamesTheProxy() {
        String proxy = "127.0.0.1:" + TestPorts.free();
        bench.with("QUORATE_ETCD_MIRROR", "http://127.0.0.1:" + TestPorts.free())
                .with("http_proxy", "http://ops:s3cret@" + proxy)
                .without("QUORATE_ETCD_SHA256SUMS");

        assertThat(refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT)))
                .hasMessageContaining(
                        "through the proxy http://%s (from http_proxy)".formatted(proxy))
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void rejectsArchiveOfOtherVersion() throws Exception {
        var archive = TestMachine.archive("3.6.15");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));

        var refusal = refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal)
                .hasMessageContaining("official release: etcd is version 3.6.15, not 3.6.18");
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "not an address",
                "ftp://host/x",
                "relative/x",
                "file:x",
                "https://h/?q",
                "https://ops:hunter@127.0.0.1:1",
                "https://ops:hunter^@127.0.0.1:1"
            })
    void rejectsInvalidMirrorUrl(String mirror) {
        bench.with("QUORATE_ETCD_MIRROR", mirror);

        var refusal = refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal.failure()).isEqualTo(Failure.BAD_INPUT);
        assertThat(refusal)
                .hasMessageContaining("QUORATE_ETCD_MIRROR is not")
                .hasMessageNotContaining(mirror)
                .hasNoCause();
    }

    @Test
    void reportsErrorOfEverySource() throws Exception {
        TestMachine.binaries(bench.path(), "3.6.15");
        bench.with("QUORATE_ETCD_BIN", bench.directory("empty"));

        var refusal = refusal(() -> bench.releases().obtain(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal.failure()).isEqualTo(Failure.NOT_FOUND);
        assertThat(refusal.problem().lines())
                .containsExactly(
                        "cannot find or install etcd 3.6.18 for linux-amd64:",
                        "  QUORATE_ETCD_BIN: no etcd 3.6.18 in " + bench.directory("empty"),
                        "  cache: no etcd 3.6.18 in " + bench.cache().resolve("etcd"),
                        "  PATH: %s is version 3.6.15, not 3.6.18"
                                .formatted(bench.path().resolve("etcd")),
                        "  PATH: no etcd 3.6.18",
                        "  official release: %s does not exist"
                                .formatted(
                                        bench.directory(
                                                "no-mirror/v3.6.18/etcd-v3.6.18-linux-amd64.tar.gz")),
                        "  Go modules: go not found in PATH",
                        "  Debian packages: tried only by `quorate etcd install 3.6.18`");
        assertThat(refusal.remedy().text())
                .contains("etcd-v3.6.18-linux-amd64.tar.gz")
                .contains("quorate etcd install 3.6.18 --from FILE");
    }

    @Test
    void refusesVersionWithDataLossBug() {
        var refusal =
                refusal(() ->
                        bench.releases()
                                .install(EtcdVersion.parse("3.5.2"), ReleaseProgress.SILENT));

        assertThat(refusal.failure()).isEqualTo(Failure.REFUSED);
        assertThat(refusal.remedy().text()).contains("quorate etcd install 3.5.37");
        assertThat(bench.cache()).doesNotExist();
    }

    @Test
    void doesNotDownloadUnmodifiedInstalledRelease() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        var mirror = bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        var first = bench.releases().install(WANTED, ReleaseProgress.SILENT);
        DurableFiles.deleteTree(mirror);

        assertThat(bench.releases().install(WANTED, ReleaseProgress.SILENT)).isEqualTo(first);
    }

    @Test
    void installsNothingWhenConfiguredDirectoryHasVersion() throws Exception {
        var own = TestMachine.binaries(bench.directory("own"), "3.6.18");
        bench.with("QUORATE_ETCD_BIN", own);

        var there = bench.releases().install(WANTED, ReleaseProgress.SILENT);

        assertThat(there.directory()).isEqualTo(own);
        assertThat(bench.cached("3.6.18")).doesNotExist();

        TestMachine.tamper(own.resolve("etcd"));
        var refusal = refusal(() -> bench.releases().install(WANTED, ReleaseProgress.SILENT));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CHECKSUM_MISMATCH);
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "etcdutl", "release.json"})
    void reinstallsModifiedRelease(String file) throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        bench.releases().install(WANTED, ReleaseProgress.SILENT);
        Files.writeString(bench.cached("3.6.18").resolve(file), "#!/bin/sh\necho changed\n");

        bench.releases().install(WANTED, ReleaseProgress.SILENT).verify();

        assertThat(names(bench.cached("3.6.18").resolveSibling("")))
                .containsExactly(".linux-amd64.lock", "linux-amd64");
    }

    @Test
    void ignoresReleaseForOtherPlatform() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        bench.releases().install(WANTED, ReleaseProgress.SILENT);
        var record = bench.cached("3.6.18").resolve("release.json");
        Files.writeString(record, Files.readString(record).replace("amd64", "arm64"));

        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void deletesOnlyLeftoversOfInterruptedInstallation() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        var versions = Files.createDirectories(bench.cached("3.6.18").resolveSibling(""));
        Files.createDirectories(versions.resolve(".partial-linux-amd64/release"));
        Files.writeString(versions.resolve(".partial-linux-amd64/release/etcd"), "half");
        Files.createDirectory(versions.resolve("linux-arm64"));

        bench.releases().install(WANTED, ReleaseProgress.SILENT);

        assertThat(names(versions))
                .containsExactly(".linux-amd64.lock", "linux-amd64", "linux-arm64");
    }

    @Test
    void reportsPhasesAndBytes() throws Exception {
        var archive = TestMachine.archive("3.6.18");
        bench.mirror("3.6.18", archive, TestMachine.digest(archive));
        var reports = new ArrayList<String>();

        bench.releases()
                .install(
                        WANTED,
                        new ReleaseProgress() {
                            @Override
                            public void phase(String text) {
                                reports.add(text);
                            }

                            @Override
                            public void bytes(long done, long total) {
                                reports.add(done + "/" + total);
                            }
                        });

        assertThat(reports)
                .contains(
                        "Downloading etcd-v3.6.18-linux-amd64.tar.gz",
                        archive.length + "/" + archive.length);
    }

    public static OperatorException refusal(ThrowingCallable call) {
        return catchThrowableOfType(OperatorException.class, call);
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
