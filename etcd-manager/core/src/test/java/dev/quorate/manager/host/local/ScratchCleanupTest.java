package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.NoticeListener;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

class ScratchCleanupTest {
    /// A process in another container, of which only the lock tells whether it runs.
    private static final ScratchOwner FOREIGN = new ScratchOwner(1, 1, "1", "00000000-0000-0000");

    @TempDir private Path root;
    private Path state;
    private Path temporary;
    private Path data;
    private final List<ProcessHandle> started = new ArrayList<>();

    /// A command that starts a tool and a member, and then creates scratch files without end.
    static final class Command {
        private Command() {}

        public static void main(String[] args) throws IOException {
            ScratchCleanup.install(Path.of(args[0]), Path.of(args[1]), new NoWarnings());
            var scratch = new ScratchDirectory(Path.of(args[2]));
            Files.writeString(scratch.newFile(), "secret");
            Process tool = ChildProcesses.start(new ProcessBuilder("sleep", "600"));
            Process member = ChildProcesses.startDetached(new ProcessBuilder("sleep", "600"));
            Path work = scratch.named("work");
            System.out.println(tool.pid() + "\n" + member.pid());
            while (true) {
                try {
                    DurableFiles.replace(DurableFiles.directory(work).resolve("db"), new byte[1]);
                } catch (IOException _) {
                    // It tries again, as a command might.
                }
            }
        }
    }

    private static final class NoWarnings implements NoticeListener {
        @Override
        public void warning(String message) {
            throw new AssertionError(message);
        }
    }

    private record Running(Process command, ProcessHandle tool, ProcessHandle member) {}

    @BeforeEach
    void createDirectories() throws IOException {
        state = root.resolve("state");
        temporary = Files.createDirectory(root.resolve("tmp"));
        data = Files.createDirectory(root.resolve("data"));
    }

    @AfterEach
    void killProcesses() {
        started.forEach(ProcessHandle::destroyForcibly);
    }

    private Running start() throws IOException {
        Process command =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Command.class.getName(),
                                state.toString(),
                                temporary.toString(),
                                data.toString())
                        .start();
        started.add(command.toHandle());
        for (String pid : command.inputReader().lines().limit(2).toList()) {
            started.add(ProcessHandle.of(Long.parseLong(pid)).orElseThrow());
        }
        return new Running(command, started.get(1), started.get(2));
    }

    private void sweep() {
        new ScratchCleanup(state, temporary, new NoWarnings()).sweep();
    }

    private Path index(Path directory) throws IOException {
        return Files.writeString(
                ScratchIndex.file(temporary, FOREIGN),
                directory + "\0" + directory.toRealPath() + "\0");
    }

    private static Path foreignName(Path directory) {
        return directory.resolve("snapshot-" + FOREIGN.id() + "-" + UUID.randomUUID());
    }

    @Test
    void hookEndsToolsAndDeletesFilesButLeavesMembers() throws Exception {
        Path output = Files.createFile(data.resolve("restored.db"));
        Running running = start();

        running.command().toHandle().destroy();

        assertThat(running.command().waitFor(1, TimeUnit.MINUTES)).isTrue();
        assertThat(running.command().errorReader().readAllAsString()).isEmpty();
        assertThat(data.toFile().listFiles()).containsExactly(output.toFile());
        assertThat(temporary).isEmptyDirectory();
        assertThat(ProcessStart.of(running.tool().pid())).isEmpty();
        assertThat(ProcessStart.of(running.member().pid())).isPresent();
    }

    @Test
    void sweepWithoutAStateDeletesFilesOnlyAfterTheirProcessIsKilled() throws Exception {
        Running running = start();
        Path index = temporary.toFile().listFiles()[0].toPath();
        // The link shares the lock of the running command, and the copy has none.
        Files.createLink(ScratchIndex.file(temporary, FOREIGN), index);
        Path foreign = Files.createFile(foreignName(data));
        Files.copy(index, Files.createDirectory(state).resolve(index.getFileName()));

        sweep();
        assertThat(foreign).exists();
        assertThat(data.toFile().list((_, name) -> name.startsWith("snapshot-"))).hasSize(2);

        running.command().destroyForcibly().waitFor();
        sweep();
        assertThat(data).isEmptyDirectory();
        assertThat(temporary).isEmptyDirectory();
        assertThat(state).isEmptyDirectory();
    }

    @Test
    void sweepDeletesOnlyTheNamesOfTheKilledProcessAndFollowsNoLink() throws IOException {
        Path other = Files.createDirectory(root.resolve("other"));
        Path target = Files.createFile(other.resolve("kept"));
        Files.createSymbolicLink(foreignName(data), other);
        Files.createSymbolicLink(Files.createDirectory(foreignName(data)).resolve("link"), other);
        Path own = Files.createFile(new ScratchDirectory(data).newFile());
        Path output = Files.createFile(data.resolve("snapshot-2027.db"));
        index(data);

        sweep();

        assertThat(target).exists();
        assertThat(data.toFile().listFiles()).containsOnly(own.toFile(), output.toFile());
    }

    @Test
    void sweepIgnoresADirectoryOrAnIndexThatHasBecomeALink() throws IOException {
        index(data);
        Path moved = Files.move(data, root.resolve("moved"));
        Files.createSymbolicLink(data, moved);
        Path file = Files.createFile(foreignName(moved));
        sweep();

        Path elsewhere = Files.move(index(moved), root.resolve("index"));
        Files.createSymbolicLink(ScratchIndex.file(temporary, FOREIGN), elsewhere);
        sweep();

        assertThat(file).exists();
    }

    @Test
    void sweepIgnoresTheFilesAndTheIndexOfAnotherUser() throws IOException {
        assumeTrue(Files.getAttribute(root, "unix:uid").equals(0), "needs root");
        Path theirs = Files.setAttribute(Files.createFile(foreignName(data)), "unix:uid", 4242);
        index(data);
        sweep();

        Path ours = Files.createFile(foreignName(data));
        Files.setAttribute(index(data), "unix:uid", 4242);
        sweep();

        assertThat(theirs).exists();
        assertThat(ours).exists();
    }
}
