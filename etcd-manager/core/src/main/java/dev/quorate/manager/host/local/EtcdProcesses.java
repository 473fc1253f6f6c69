package dev.quorate.manager.host.local;

import dev.quorate.Deadline;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Finds and kills the etcd, etcdctl and etcdutl processes that use data under a directory, such as
/// those left behind by a killed run.
public record EtcdProcesses(Path directory) {
    public EtcdProcesses {
        directory = directory.toAbsolutePath().normalize();
    }

    /// Kills the processes.
    ///
    /// @return whether all of them exited before the deadline
    public boolean killAll(Duration deadline) throws IOException, InterruptedException {
        var processes = new ProcessTable();
        return Deadline.after(deadline)
                .await(() -> {
                    var left = processes.workingIn(directory);
                    left.forEach(entry -> kill(entry, processes));
                    return left.isEmpty();
                });
    }

    /// Takes the handle before checking the process again, to guard against PID reuse; see
    /// [LocalHost].
    private static void kill(ProcessTable.Entry seen, ProcessTable processes) {
        // The handle comes first, because it does not follow a reused pid.
        Optional<ProcessHandle> process = ProcessHandle.of(seen.pid());
        if (process.isPresent() && !processes.hasEnded(seen)) {
            process.get().destroyForcibly();
        }
    }
}
