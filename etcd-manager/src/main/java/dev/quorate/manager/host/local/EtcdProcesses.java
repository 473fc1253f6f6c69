package dev.quorate.manager.host.local;

import dev.quorate.Await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/// The processes of etcd and its tools on data in a directory or below it, whoever started them:
/// what a run that was killed has left at work.
public record EtcdProcesses(Path directory) {
    public EtcdProcesses {
        directory = directory.toAbsolutePath().normalize();
    }

    /// Kills them.
    ///
    /// @return whether all were gone by the deadline
    public boolean end(Duration deadline) throws IOException, InterruptedException {
        var processes = new ProcessTable();
        return Await.until(
                deadline,
                () -> {
                    var left = processes.workingIn(directory);
                    left.forEach(entry -> kill(entry, processes));
                    return left.isEmpty();
                });
    }

    /// The handle is taken before the process is looked at again: see [LocalHost].
    private static void kill(ProcessTable.Entry seen, ProcessTable processes) {
        ProcessHandle.of(seen.pid())
                .filter(_ -> !processes.hasEnded(seen))
                .ifPresent(ProcessHandle::destroyForcibly);
    }
}
