package dev.quorate.tests.support;

import org.awaitility.Awaitility;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A local etcd process found in `/proc`, regardless of who started it or whether Quorate tracks
/// it.
///
/// @param dataDirectory the value of its `--data-dir` flag
public record MemberProcess(ProcessHandle handle, Path dataDirectory) {
    private static final String DATA_DIRECTORY = "--data-dir=";
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /// Finds all processes with a data directory below `directory`, including guard scripts that
    /// are about to start etcd.
    public static List<MemberProcess> under(Path directory) {
        return ProcessHandle.allProcesses()
                .flatMap(handle -> of(handle).stream())
                .filter(found -> found.dataDirectory().startsWith(directory))
                .toList();
    }

    /// Sends SIGKILL to all processes before it waits for any of them.
    public static void killTogether(List<MemberProcess> processes) {
        processes.forEach(process -> process.handle().destroyForcibly());
        processes.forEach(MemberProcess::kill);
    }

    /// Finds the process that uses this data directory.
    public static Optional<MemberProcess> on(Path dataDirectory) {
        return under(dataDirectory).stream().findFirst();
    }

    private static Optional<MemberProcess> of(ProcessHandle handle) {
        return arguments(handle)
                .filter(argument -> argument.startsWith(DATA_DIRECTORY))
                // A scratch etcd reaches its files through links in its working directory.
                .map(argument -> argument.replace("=/proc/self/cwd/", "=/"))
                .map(argument -> Path.of(argument.substring(DATA_DIRECTORY.length())))
                .findFirst()
                .map(dataDirectory -> new MemberProcess(handle, dataDirectory));
    }

    private static Stream<String> arguments(ProcessHandle handle) {
        try {
            var line = Files.readAllBytes(Path.of("/proc", "" + handle.pid(), "cmdline"));
            return Stream.of(new String(line, StandardCharsets.UTF_8).split("\0"));
        } catch (IOException gone) {
            return Stream.of();
        }
    }

    public List<String> commandLine() {
        return arguments(handle).toList();
    }

    /// Returns the executable's file name, or an empty string after the process has exited.
    public String program() {
        return commandLine().stream()
                .findFirst()
                .map(file -> Path.of(file).getFileName())
                .map(Path::toString)
                .orElse("");
    }

    public long pid() {
        return handle.pid();
    }

    /// Sends SIGKILL and waits for the exit. The handle includes the start time, so a process that
    /// reuses the pid is not affected.
    public void kill() {
        if (of(handle).filter(this::equals).isPresent()) {
            handle.destroyForcibly();
        }
        // An orphaned process may remain as a zombie with an empty command line.
        Awaitility.await("exit of pid " + pid())
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> !handle.isAlive() || of(handle).isEmpty());
    }

    /// Kills all processes below a directory. Repeats because a guard script may be about to start
    /// another.
    public static void killAll(Path directory) {
        for (var found = under(directory); !found.isEmpty(); found = under(directory)) {
            found.forEach(MemberProcess::kill);
        }
    }
}
