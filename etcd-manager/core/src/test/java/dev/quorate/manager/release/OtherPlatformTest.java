package dev.quorate.manager.release;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.SimpleFileServer;

import dev.quorate.ErrorCode;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/// Installs arm64 releases on an amd64 machine.
class OtherPlatformTest {
    private static final EtcdVersion WANTED = EtcdVersion.parse("3.6.18");
    private static final char X86_64 = 62;
    private static final char AARCH64 = 183;

    @TempDir Path directory;
    TestMachine bench;

    @BeforeEach
    void makeBench() throws IOException {
        bench = new TestMachine(directory).with("HOME", directory);
    }

    @Test
    void downloadsOnceAndIgnoresBinariesOfThisMachine() throws Exception {
        bench.with("QUORATE_ETCD_BIN", TestMachine.binaries(bench.directory("own"), "3.6.18"));
        var name = "etcd-v3.6.18-linux-arm64";
        var tar = new TarWriter().directory(name + "/");
        for (var binary : EtcdBinary.values()) {
            tar.file(name + "/" + binary.fileName(), elf(AARCH64, "3.6.18"));
        }
        var archive = tar.gzipped();
        var folder = Files.createDirectories(bench.directory("mirror/v3.6.18"));
        Files.write(folder.resolve(name + ".tar.gz"), archive);
        Files.writeString(
                folder.resolve("SHA256SUMS"),
                "%s  %s.tar.gz\n".formatted(TestMachine.digest(archive), name));
        var mirror =
                SimpleFileServer.createFileServer(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        bench.directory("mirror"),
                        SimpleFileServer.OutputLevel.NONE);
        mirror.start();
        bench.with("QUORATE_ETCD_SHA256SUMS", folder.resolve("SHA256SUMS"));
        bench.with("QUORATE_ETCD_MIRROR", "http://127.0.0.1:" + mirror.getAddress().getPort());

        EtcdBinaries downloaded;
        try {
            downloaded = obtain();
        } finally {
            mirror.stop(0);
        }

        assertThat(downloaded.origin()).isEqualTo(ReleaseOrigin.OFFICIAL);
        assertThat(downloaded.directory())
                .isEqualTo(bench.cached("3.6.18").resolveSibling("linux-arm64"));
        downloaded.verify();
        assertThat(obtain()).isEqualTo(downloaded);
        assertThat(
                        bench.releases()
                                .obtain(WANTED, Platform.LINUX_AMD64, ReleaseProgress.SILENT)
                                .origin())
                .isEqualTo(ReleaseOrigin.CONFIGURED);
    }

    @Test
    void crossCompilesWithGo() throws Exception {
        executables("arm64", AARCH64, "3.6.18");
        bench.program(
                "go",
                "[ \"$1\" != build ] || /bin/cp \"%s/$GOARCH/${6##*/}\" \"$6\"\n"
                        .formatted(directory));

        assertThat(obtain().origin()).isEqualTo(ReleaseOrigin.GO_MODULES);
    }

    @Test
    void importsOnlyTheRightArchitectureAndVersion() throws Exception {
        var releases = bench.releases().forPlatform(Platform.LINUX_ARM64);
        var amd64 = executables("amd64", X86_64, "3.6.18");
        var older = executables("older", AARCH64, "3.6.14");

        assertThat(
                        InstallReleaseTest.refusal(() ->
                                        releases.importFrom(
                                                WANTED, amd64, null, ReleaseProgress.SILENT))
                                .problem())
                .endsWith("etcd is not a linux-arm64 executable");
        assertThat(
                        InstallReleaseTest.refusal(() ->
                                        releases.importFrom(
                                                WANTED, older, null, ReleaseProgress.SILENT))
                                .problem())
                .endsWith("etcd is not version 3.6.18");
        var imported =
                releases.importFrom(
                        WANTED,
                        executables("right", AARCH64, "3.6.18"),
                        null,
                        ReleaseProgress.SILENT);

        assertThat(obtain()).isEqualTo(imported);
        assertThat(bench.releases().find(WANTED)).isEmpty();
    }

    @Test
    void namesThePlatformInTheRemedy() {
        var refusal = InstallReleaseTest.refusal(this::obtain);

        assertThat(refusal.code()).isEqualTo(ErrorCode.ETCD_NOT_FOUND);
        assertThat(refusal.remedy().text())
                .contains(
                        "etcd-v3.6.18-linux-arm64.tar.gz",
                        "quorate etcd install 3.6.18 --platform linux-arm64 --from FILE");
    }

    private EtcdBinaries obtain() throws IOException, InterruptedException {
        return bench.releases().obtain(WANTED, Platform.LINUX_ARM64, ReleaseProgress.SILENT);
    }

    private Path executables(String name, char machine, String version) throws IOException {
        var folder = Files.createDirectories(bench.directory(name));
        for (var binary : EtcdBinary.values()) {
            var file =
                    Files.writeString(
                            folder.resolve(binary.fileName()), elf(machine, version), ISO_8859_1);
            assertThat(file.toFile().setExecutable(true)).isTrue();
        }
        return folder;
    }

    private static String elf(char machine, String version) {
        return "\177ELF" + "\0".repeat(14) + machine + "\0" + version;
    }
}
