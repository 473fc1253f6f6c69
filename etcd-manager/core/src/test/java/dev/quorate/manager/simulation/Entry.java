package dev.quorate.manager.simulation;

/// A Raft log entry.
///
/// @param index the last index it covers; one write entry represents many real entries
record Entry(long term, long index, Change change) {
    /// The effect of a committed entry.
    sealed interface Change {
        record Noop() implements Change {}

        /// A client write, acknowledged or not.
        ///
        /// @param lines how many real log entries it represents
        record Write(int id, int lines) implements Change {}

        /// The database that a restore has installed.
        record Restored(Keyspace keys) implements Change {}

        record Compact(long revision) implements Change {}

        record Add(Peer peer) implements Change {}

        record Promote(long id) implements Change {}

        record Remove(long id) implements Change {}

        /// @param request stands for the request ID, which contains the time (`pkg/idutil`)
        record Publish(long id, String name, String clientUrl, long request) implements Change {}

        default boolean ofMembership() {
            return switch (this) {
                case Add _, Promote _, Remove _ -> true;
                case Noop _, Restored _, Compact _, Write _, Publish _ -> false;
            };
        }
    }
}
