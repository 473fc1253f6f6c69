package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.host.local.ScratchAccount;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Tests which etcd binaries root copies on a machine that can download none, and as which user it
/// runs them.
class CopiedBinariesIT {
    private static final EtcdTestBinaries ETCD = EtcdTestBinaries.of("3.6.18");

    @TempDir private Path directory;

    @BeforeEach
    void requireRoot() {
        assumeTrue(AdoptionProgram.isRoot(), "this test needs root");
    }

    private InProcessCli machine(String binaries) {
        var none = directory.resolve("none");
        return new InProcessCli(
                directory.resolve("home"),
                InstantSource.system(),
                Map.of(
                        "QUORATE_CACHE", directory.resolve("cache").toString(),
                        "QUORATE_ETCD_BIN", binaries,
                        "QUORATE_ETCD_MIRROR", none.toUri().toString(),
                        "PATH", none.toString()));
    }

    private UnmanagedEtcd startEtcd() throws IOException {
        return UnmanagedEtcd.start(
                ETCD.version(), directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN);
    }

    private CommandRun adopt(InProcessCli machine, UnmanagedEtcd etcd) throws IOException {
        return machine.succeed(
                "cluster",
                "adopt",
                "prod",
                "--endpoints=" + etcd.urls().getFirst(),
                "--store=" + Files.createTempDirectory(directory, "store"),
                "--yes");
    }

    /// Runs a drill, and returns the user IDs of the etcd servers that it has started.
    private Set<Object> usersOfADrill(InProcessCli machine) {
        var users = new HashSet<>();
        var drill = CompletableFuture.supplyAsync(() -> machine.run("dr", "drill", "-c", "prod"));
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    for (var process : ProcessHandle.current().descendants().toList()) {
                        var info = process.info();
                        if (info.command().orElse("").endsWith("/etcd")
                                && info.commandLine()
                                        .orElse("")
                                        .contains(machine.stateRoot() + "/")) {
                            try {
                                users.add(
                                        Files.getAttribute(
                                                Path.of("/proc/" + process.pid()), "unix:uid"));
                            } catch (IOException _) {
                                // The process has exited.
                            }
                        }
                    }
                    return drill.isDone();
                });
        drill.join().expect(0);
        return users;
    }

    @Test
    void copiesFromTheServingProcessPinsTheDigestAndDrillsUnprivileged() throws Exception {
        var machine = machine("");
        try (var etcd = startEtcd()) {
            // The same name, owner and port, but another address.
            var url = "http://127.0.0.2:" + etcd.member(1).endpoint().port();
            var log = directory.resolve("impostor.log");
            var impostor =
                    new ProcessBuilder(
                                    ETCD.etcd().toString(),
                                    "--data-dir=" + directory.resolve("impostor"),
                                    "--listen-client-urls=" + url,
                                    "--advertise-client-urls=" + url,
                                    "--listen-peer-urls=http://127.0.0.1:" + TestPorts.free())
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
            try {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> Files.readString(log).contains("serving client traffic"));
                assertThat(adopt(machine, etcd).err())
                        .contains(
                                "%s of process %d on this machine"
                                        .formatted(
                                                ETCD.directory().toRealPath(),
                                                etcd.member(1).pid()),
                                "sha256:" + Sha256.of(ETCD.etcd()));
            } finally {
                impostor.destroyForcibly().waitFor();
            }

            assertThat(usersOfADrill(machine)).containsExactly(65_521);

            var again = machine.succeed("etcd", "install", "--from-cluster", "-c", "prod");

            var copy = Path.of(again.out().strip().replaceFirst(".* in ", ""));
            Files.writeString(copy.resolve("etcdutl"), "changed", StandardOpenOption.APPEND);
            assertThat(machine.run("dr", "drill", "-c", "prod").expect(13).out())
                    .contains("etcdutl (etcd 3.6.18) has changed since it was first used");
        }
    }

    /// kubeadm's images of 3.5 have only `etcd` and `etcdctl`.
    @Test
    void drillsWithTheCopyOfAMemberThatHasNoEtcdutl() throws Exception {
        var machine = machine("");
        try (var etcd =
                UnmanagedEtcd.start(
                        EtcdTestBinaries.of("3.5.37").version(),
                        directory.resolve("etcd"),
                        1,
                        UnmanagedEtcd.Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "value");
            adopt(machine, etcd);
            var again = machine.succeed("etcd", "install", "--from-cluster", "-c", "prod");

            var copy = Path.of(again.out().strip().replaceFirst(".* in ", ""));
            assertThat(copy.resolve("etcdctl")).exists();
            assertThat(copy.resolve("etcdutl")).doesNotExist();
            assertThat(usersOfADrill(machine)).containsExactly(65_521);
        }
    }

    @Test
    void rescueTellsRootToRunACopyUnprivileged() throws Exception {
        var machine = machine("");
        try (var etcd = startEtcd()) {
            etcd.etcdctl("put", "key", "rescued");
            adopt(machine, etcd);
            etcd.member(1).stop();
            var data = etcd.member(1).dataDirectory();
            var commands =
                    machine.succeed(
                                    "dr",
                                    "rescue",
                                    data.toString(),
                                    "--to-file=" + directory.resolve("rescued.db"),
                                    "-o",
                                    "json")
                            .json()
                            .at("/procedures/etcd")
                            .valueStream()
                            .map(line -> line.asString())
                            .filter(line -> !line.startsWith("systemctl "))
                            .collect(Collectors.joining("\n"));

            assertThat(commands)
                    .contains("--reuid=65521")
                    .doesNotContain("etcdutl snapshot restore");
            Workstation.withoutTools(directory).succeed(commands);

            etcd.member(1).start();
            etcd.awaitReady();
            assertThat(etcd.etcdctl("get", "key")).contains("rescued");
            assertThat(data).isDirectoryContaining("glob:**/member.before-*");
        }
    }

    @Test
    void drillRunsAReleaseUnprivilegedAndNeverCopies() throws Exception {
        try (var etcd = startEtcd()) {
            var withRelease = machine(ETCD.directory().toString());
            assertThat(adopt(withRelease, etcd).err()).doesNotContain("Copied");
            assertThat(usersOfADrill(withRelease)).containsExactly(65_520);

            var refused = machine("").run("dr", "drill", "-c", "prod");
            assertThat(refused.exitCode()).isNotZero();
            assertThat(refused.err()).contains("quorate etcd install -c prod --from-cluster");
            assertThat(directory.resolve("cache/copied")).doesNotExist();
        }
    }

    @Test
    void scratchAccountReadsOnlyItsInputsAndCannotReturnALink() throws Exception {
        var account = new ScratchAccount(65_521);
        var secret = Files.writeString(directory.resolve("key.pem"), "secret");
        var input = Files.writeString(directory.resolve("input"), "snapshot");
        var output = Files.createDirectory(directory.resolve("output"));
        var script =
                "cat \"$1\"; cat \"$2/../key.pem\" || cat %1$s; ln -s %1$s \"$2/db\""
                        .formatted(secret);
        var program = List.of("/bin/sh", "-c", script, "sh", input.toString(), output.toString());

        var process =
                new ProcessBuilder(
                                account.command(
                                        program, directory.resolve("view"), List.of(input), output))
                        .start();

        assertThat(process.getInputStream()).hasContent("snapshot");
        assertThat(process.waitFor()).isZero();
        assertThatThrownBy(() -> account.reclaim(output)).hasMessageContaining("has left a link");
        DurableFiles.deleteTree(directory.resolve("view"));
    }
}
