package dev.quorate.app.recovery;

import dev.quorate.manager.replace.InPlaceDriver;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Gives nodes the files that they need besides etcd's data, such as those of a kubeadm control
/// plane. The driver writes them in [InPlaceDriver#prepareHosts].
public interface FileRebuild {
    /// For hosts that need no files.
    FileRebuild NONE = new FileRebuild() {};

    /// The operator's decisions.
    ///
    /// @param at selects each node's last version until this time; empty for the newest
    /// @param accepted the paths that may be written on any node although they need consent
    record Choice(Optional<Instant> at, Set<String> accepted) {}

    /// When the restored data was current.
    record DataTime(Instant time, boolean resumed) {
        /// A resumed restore does not know the time, and assumes the earliest.
        public static final DataTime RESUMED = new DataTime(Instant.EPOCH, true);

        public static DataTime at(Instant time) {
            return new DataTime(time, false);
        }
    }

    /// Compares the nodes with the files that they need, and returns the notes for the plan.
    /// Changes nothing.
    default List<String> plan(DataTime point) throws IOException, InterruptedException {
        return List.of();
    }

    /// Returns why the planned files may lack a key that the restored Secrets need.
    default Optional<String> missingKeys() {
        return Optional.empty();
    }

    /// @throws dev.quorate.OperatorException if a planned file lacks the operator's consent
    default void requireConsent() {}

    /// Returns the nodes on which this command has begun to write files.
    default List<String> written() {
        return List.of();
    }

    /// Returns whether every node was empty, so that the outage began before this command.
    default boolean rebuildsAllNodes() {
        return false;
    }
}
