package dev.quorate.io;

import dev.quorate.Deadline;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Starts every child process, so that [Shutdown] can end those that belong to the command.
public final class ChildProcesses {
    /// A host script removes its own temporary files on SIGTERM.
    private static final Duration GRACE = Duration.ofSeconds(2);

    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    private ChildProcesses() {}

    /// Starts a program that ends with this process, together with its descendants.
    public static Process start(ProcessBuilder program) throws IOException {
        RUNNING.removeIf(earlier -> !earlier.isAlive());
        Shutdown.blockIfExiting();
        Process process = program.start();
        RUNNING.add(process);
        // The hook may have listed the processes during the start.
        if (Shutdown.isExiting()) {
            process.destroyForcibly();
            Shutdown.blockIfExiting();
        }
        return process;
    }

    /// Starts a program that the hook never ends, such as a member of a cluster.
    public static Process startDetached(ProcessBuilder program) throws IOException {
        Shutdown.blockIfExiting();
        return program.start();
    }

    static void endAll() {
        var processes = new ArrayList<ProcessHandle>();
        for (Process child : RUNNING) {
            if (child.isAlive()) {
                processes.add(child.toHandle());
                child.descendants().forEach(processes::add);
            }
        }
        processes.forEach(ProcessHandle::destroy);
        awaitExit(processes);
        processes.forEach(ProcessHandle::destroyForcibly);
    }

    private static void awaitExit(List<ProcessHandle> processes) {
        try {
            // An orphan stays a zombie until init reaps it, and then has no command.
            var _ =
                    Deadline.after(GRACE)
                            .await(() ->
                                    processes.stream()
                                            .allMatch(each -> each.info().command().isEmpty()));
        } catch (IOException | InterruptedException _) {
            // SIGKILL follows.
        }
    }
}
