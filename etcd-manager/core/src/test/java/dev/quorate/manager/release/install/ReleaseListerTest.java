package dev.quorate.manager.release.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.io.Sha256;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.InstalledRelease.Pinned;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.release.TestMachine;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;

class ReleaseListerTest {
    @TempDir Path directory;
    TestMachine bench;

    @BeforeEach
    void makeBench() throws IOException {
        bench = new TestMachine(directory);
    }

    @Test
    void listsNothingAndCreatesNothingOnFreshMachine() throws Exception {
        assertThat(bench.releases().list()).isEmpty();
        assertThat(bench.cache()).doesNotExist();
    }

    @Test
    void listsReleasesInSearchOrder() throws Exception {
        var configured = bench.directory("configured");
        TestMachine.binaries(configured.resolve("3.7.5"), "3.7.5");
        TestMachine.binaries(configured.resolve("3.4.23"), "3.4.23");
        bench.with("QUORATE_ETCD_BIN", configured);
        var path = TestMachine.binaries(bench.path(), "3.5.37");
        bench.releases()
                .importFrom(
                        EtcdVersion.parse("3.6.18"),
                        TestMachine.binaries(bench.directory("brought"), "3.6.18"),
                        null,
                        ReleaseProgress.SILENT);
        bench.releases().find(EtcdVersion.parse("3.4.23"));

        assertThat(bench.releases().list())
                .extracting(r -> r.version().toString(), r -> r.origin(), r -> r.pinned())
                .containsExactly(
                        tuple("3.4.23", ReleaseOrigin.CONFIGURED, Pinned.YES),
                        tuple("3.7.5", ReleaseOrigin.CONFIGURED, Pinned.NOT_YET),
                        tuple("3.6.18", ReleaseOrigin.IMPORTED, Pinned.YES),
                        tuple("3.5.37", ReleaseOrigin.ON_PATH, Pinned.NOT_YET));
        assertThat(bench.releases().list().getLast().digest())
                .isEqualTo(Sha256.of(path.resolve("etcd")));
    }

    @Test
    void marksBinaryChangedSincePinning() throws Exception {
        var brought = TestMachine.binaries(bench.directory("brought"), "3.6.18");
        var version = EtcdVersion.parse("3.6.18");
        bench.releases().importFrom(version, brought, null, ReleaseProgress.SILENT);
        bench.releases().list();
        TestMachine.tamper(bench.cached("3.6.18").resolve("etcd"));

        assertThat(bench.releases().list())
                .singleElement()
                .extracting(InstalledRelease::pinned)
                .isEqualTo(Pinned.CHANGED);
    }

    @Test
    void doesNotRerunUnchangedBinary() throws Exception {
        Files.createDirectories(bench.cache());
        var runs = bench.directory("runs");
        TestMachine.binaries(bench.path(), "3.6.18");
        TestMachine.executable(
                bench.path().resolve("etcd"),
                "echo run >> %s; echo 'etcd Version: 3.6.18'\n".formatted(runs));

        var first = bench.releases().list();
        assertThat(bench.releases().list()).isEqualTo(first);
        assertThat(runs).hasContent("run");

        TestMachine.tamper(bench.path().resolve("etcd"));
        assertThat(bench.releases().list()).isNotEqualTo(first);
        assertThat(Files.readAllLines(runs)).hasSize(2);
    }

    @Test
    void detectsRewrittenFileOfSameSize() throws Exception {
        Files.createDirectories(bench.cache());
        TestMachine.binaries(bench.path(), "3.6.18");
        var first = bench.releases().list();
        var etcd = bench.path().resolve("etcd");
        var written = Files.getLastModifiedTime(etcd).toInstant();
        Files.writeString(etcd, Files.readString(etcd).replace("3.6.18", "3.6.15"));
        Files.setLastModifiedTime(etcd, FileTime.from(written.plusSeconds(1)));

        assertThat(first.getFirst().version()).hasToString("3.6.18");
        assertThat(bench.releases().list().getFirst().version()).hasToString("3.6.15");
    }

    @Test
    void skipsOtherProgramsAndToleratesCorruptCache() throws Exception {
        Files.createDirectories(bench.cache());
        Files.writeString(bench.cache().resolve("listing.json"), "{");
        bench.program("etcd", "echo 'another program'\n");

        assertThat(bench.releases().list()).isEmpty();
    }
}
