package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Sends signals to commands that have decrypted data on the disk.
class InterruptedCommandIT {
    private static final String VERSION = "3.6.18";
    private static final String SECRET = "plain-text-password";

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();
    @TempDir private static Path shared;
    private static CreatedCluster cluster;
    private static Path kit;

    /// A machine that has only the kit.
    @TempDir private Path workstation;

    @BeforeAll
    static void createEncryptedBackup() throws Exception {
        kit = shared.resolve("dev.kit");
        Path store = Files.createDirectory(shared.resolve("store"));
        succeed(
                "cluster create -c dev --local 1 --etcd-version %s --store file://%s --recovery-kit %s"
                        .formatted(VERSION, store, kit));
        cluster = QUORATE.cluster("dev", VERSION);
        // Together, these are more than a pipe holds.
        for (int i = 0; i < 3; i++) {
            cluster.etcdctl(
                    cluster.endpoints().getFirst(), "put", "/secrets/" + i, SECRET.repeat(5000));
        }
        succeed("backup now -c dev");
        assertThat(filesWithSecret(store)).isEmpty();
    }

    @AfterEach
    void killScratchMembers() {
        MemberProcess.killAll(workstation);
    }

    @ParameterizedTest
    @CsvSource({"INT, 130", "TERM, 143", "HUP, 129", "KILL, 137"})
    void drillLeavesNeitherItsEtcdNorItsData(String signal, int exitCode) throws Exception {
        RunningCommand drill = onWorkstation("dr drill --recovery-kit " + kit);
        MemberProcess etcd = freezeScratchEtcd(drill, workstation);
        succeedOnWorkstation("version");
        assertThat(filesWithSecret(workstation)).as("files of the running drill").isNotEmpty();

        signal(signal, drill.pid());
        assertThat(drill.await().expect(exitCode).out())
                .doesNotContain("Drill passed", "Drill FAILED");
        if (signal.equals("KILL")) {
            assertThat(ProcessStart.of(etcd.pid())).isPresent();
            succeedOnWorkstation("version");
        }

        assertThat(MemberProcess.under(workstation)).isEmpty();
        assertThat(filesWithSecret(workstation)).isEmpty();
    }

    @Test
    void interruptedDrillIsNotRecordedAsFailed() throws Exception {
        RunningCommand drill = start("dr drill -c dev --recovery-kit " + kit);
        freezeScratchEtcd(drill, QUORATE.stateRoot().resolve("drills"));

        signal("INT", drill.pid());

        assertThat(drill.await().expect(130).err()).doesNotContain("error");
        assertThat(QUORATE.run("dr", "status", "-c", "dev", "-o", "json").json().path("items"))
                .isEmpty();
        assertThat(cluster.memberProcesses()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"INT, 130", "KILL, 137"})
    void restoreKeysLeavesNoSnapshot(String signal, int exitCode) throws Exception {
        // The command waits with its snapshot, because nothing reads its output.
        String pipe = workstation.resolve("pipe").toString();
        RunningCommand keys =
                onWorkstation(
                        "restore keys --latest --prefix /secrets/ --values -o json --recovery-kit "
                                + kit,
                        "sh",
                        "-c",
                        "mkfifo \"$0\" && exec \"$@\" 1<>\"$0\"",
                        pipe);
        assertThat(keys.awaitCondition(() -> !filesWithSecret(workstation).isEmpty())).isTrue();

        signal(signal, keys.pid());
        keys.await().expect(exitCode);
        if (signal.equals("KILL")) {
            succeedOnWorkstation("version");
        }

        assertThat(filesWithSecret(workstation)).isEmpty();
    }

    @Test
    void restoreIntoANewClusterKeepsItsMemberAndNamesItsCheckpoint() throws Exception {
        String command =
                "restore run -c dev --latest --as copy --local 1 --yes --recovery-kit " + kit;
        CreatedCluster copy = QUORATE.cluster("copy", VERSION);
        RunningCommand restore = start(command);
        assertThat(
                        restore.awaitCondition(() ->
                                copy.memberProcesses().stream()
                                        .anyMatch(InterruptedCommandIT::isEtcd)))
                .isTrue();
        long member = copy.memberProcesses().getFirst().pid();
        signal("STOP", member);

        signal("TERM", restore.pid());

        Path checkpoint = checkpointIn(restore.await().expect(143).err());
        assertThat(checkpoint).exists();
        assertThat(ProcessStart.of(member)).isPresent();
        signal("CONT", member);
        succeed(command);
    }

    @Test
    void restoreInPlaceKeepsOnlyTheCheckpointThatItNames() throws Exception {
        String command =
                "restore run -c dev --latest --in-place --confirm dev --recovery-kit " + kit;
        long old = cluster.memberProcesses().getFirst().pid();
        RunningCommand restore = start(command);
        assertThat(restore.awaitCondition(() -> ProcessStart.of(old).isEmpty())).isTrue();

        signal("INT", restore.pid());

        Path checkpoint = checkpointIn(restore.await().expect(130).err());
        succeedInSubprocess("version");
        assertThat(filesWithSecret(cluster.directory())).containsExactly(checkpoint);
        succeed(command);
        assertThat(checkpoint).doesNotExist();
    }

    private static Path checkpointIn(String errors) {
        assertThat(errors).contains("error: interrupted", "The checkpoint /");
        return Path.of(errors.replaceFirst("(?s).*The checkpoint (\\S+).*", "$1"));
    }

    /// Stops the drill's etcd, for which the drill then waits.
    private static MemberProcess freezeScratchEtcd(RunningCommand drill, Path directory)
            throws Exception {
        assertThat(
                        drill.awaitCondition(() ->
                                MemberProcess.under(directory).stream()
                                        .anyMatch(InterruptedCommandIT::isEtcd)))
                .isTrue();
        MemberProcess etcd = MemberProcess.under(directory).getFirst();
        signal("STOP", etcd.pid());
        return etcd;
    }

    private static boolean isEtcd(MemberProcess process) {
        return process.program().equals("etcd");
    }

    private static void succeed(String command) {
        QUORATE.succeed(command.split(" "));
    }

    private static void succeedInSubprocess(String command) throws Exception {
        start(command).await().expect(0);
    }

    private void succeedOnWorkstation(String command) throws Exception {
        onWorkstation(command).await().expect(0);
    }

    private RunningCommand onWorkstation(String command, String... wrapper) throws IOException {
        var words = new ArrayList<String>();
        words.add("QUORATE_HOME=" + workstation.resolve("state"));
        words.add("TMPDIR=" + workstation);
        words.addAll(List.of(wrapper));
        return start(command, words.toArray(String[]::new));
    }

    private static RunningCommand start(String command, String... envArguments) throws IOException {
        // A process in the background of a shell would otherwise ignore SIGINT.
        var wrapper = new ArrayList<>(List.of("env", "--default-signal"));
        wrapper.addAll(List.of(envArguments));
        return QUORATE.startThrough(wrapper, command.split(" "));
    }

    private static void signal(String signal, long pid) throws Exception {
        assertThat(
                        new ProcessBuilder("sh", "-c", "kill -s %s %d".formatted(signal, pid))
                                .start()
                                .waitFor())
                .isZero();
    }

    /// Files may vanish during the search.
    private static List<Path> filesWithSecret(Path directory) {
        var found = new ArrayList<Path>();
        for (File entry : Objects.requireNonNullElse(directory.toFile().listFiles(), new File[0])) {
            Path path = entry.toPath();
            if (Files.isSymbolicLink(path)) {
                continue;
            }
            if (entry.isDirectory()) {
                found.addAll(filesWithSecret(path));
            } else if (entry.isFile() && hasSecret(path)) {
                found.add(path);
            }
        }
        return found;
    }

    private static boolean hasSecret(Path file) {
        try {
            return Files.readString(file, ISO_8859_1).contains(SECRET);
        } catch (IOException _) {
            return false;
        }
    }
}
