package dev.quorate.app.access;

import dev.quorate.manager.json.RecordFile;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The address of the dashboard, which the active daemon records for `quorate ui`.
///
/// @param url such as `http://127.0.0.1:7380`; empty if the daemon serves no dashboard
/// @param problem the reason for an empty URL
public record DashboardAddress(long pid, String url, String problem) {
    public static DashboardAddress at(String url) {
        return new DashboardAddress(ProcessHandle.current().pid(), url, "");
    }

    public static DashboardAddress none(String problem) {
        return new DashboardAddress(ProcessHandle.current().pid(), "", problem);
    }

    public void write(Path stateRoot) throws IOException {
        file(stateRoot).writeWithoutSync(this);
    }

    static Optional<DashboardAddress> of(long pid, Path stateRoot) throws IOException {
        return file(stateRoot).readIfValid().filter(address -> address.pid == pid);
    }

    private static RecordFile<DashboardAddress> file(Path stateRoot) {
        return new RecordFile<>(
                stateRoot.resolve("daemon").resolve("dashboard.json"), DashboardAddress.class);
    }
}
