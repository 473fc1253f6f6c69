package dev.quorate.app.status;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The conditions that the daemon has reported as begun and not yet as ended. They are stored for
/// `daemon status`, and so that a restarted daemon does not report them again.
public record ActiveConditions(int format, List<Condition> conditions) {
    private static final int FORMAT = 1;

    /// Returns an empty list if no daemon has run or the file is corrupt.
    public static List<Condition> read(FileClusterState state) throws IOException {
        return file(state).readIfValid().map(ActiveConditions::conditions).orElse(List.of());
    }

    public static void write(FileClusterState state, List<Condition> conditions)
            throws IOException {
        file(state).createDirectory().writeWithoutSync(new ActiveConditions(FORMAT, conditions));
    }

    /// Returns the last reported failure of the backup store, which only the daemon probes.
    public static Optional<Condition> store(FileClusterState state) throws IOException {
        return read(state).stream()
                .filter(each -> each.type() == Condition.Type.STORE_UNREACHABLE)
                .findFirst();
    }

    private static RecordFile<ActiveConditions> file(FileClusterState state) {
        return new RecordFile<>(
                state.directory().resolve("records").resolve("active-conditions.json"),
                ActiveConditions.class);
    }
}
