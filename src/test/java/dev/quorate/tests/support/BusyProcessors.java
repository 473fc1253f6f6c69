package dev.quorate.tests.support;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Runs four busy processes for each processor, until it is closed or this JVM exits.
public record BusyProcessors(List<Process> processes) implements AutoCloseable {
    public static BusyProcessors start() throws IOException {
        var processes = new ArrayList<Process>();
        for (var i = 0; i < 4 * Runtime.getRuntime().availableProcessors(); i++) {
            processes.add(
                    new ProcessBuilder("sh", "-c", "while kill -0 $PPID; do :; done").start());
        }
        return new BusyProcessors(processes);
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }
}
