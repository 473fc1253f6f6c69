package dev.quorate.app.status;

import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.List;

/// Stores the errors of the channels that reject the daemon's notifications, until they accept
/// them.
///
/// @param problems one line for each such channel
public record RejectedNotifications(int format, List<String> problems) {
    static List<String> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid().map(RejectedNotifications::problems).orElse(List.of());
    }

    /// Writes only a change.
    public static void record(StoredClusterState state, List<String> problems) throws IOException {
        if (problems.equals(read(state))) {
            return;
        }
        if (problems.isEmpty()) {
            file(state).delete();
        } else {
            file(state).write(new RejectedNotifications(1, problems), StateStore.Durability.NONE);
        }
    }

    private static StateRecord<RejectedNotifications> file(StoredClusterState state) {
        return state.record("rejected-notifications.json", RejectedNotifications.class);
    }
}
