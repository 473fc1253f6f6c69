package dev.quorate.app.top;

import java.util.List;

/// The names that have the most bytes or writes, largest first.
///
/// @param undercountMax 0 if the counts are exact. Otherwise there were too many names: each count
///   is a lower bound, and any name may lack this much of the measure that decides the order.
public record Ranking(List<Row> items, long undercountMax) {
    public Ranking {
        items = List.copyOf(items);
    }

    /// @param name printable, and empty for the writes that have no such name
    /// @param writes includes the deletions
    /// @param bytes the size of the written keys and values
    public record Row(String name, long writes, long deletions, long bytes) {}

    /// The measure that decides the order.
    public enum Order {
        BYTES,
        WRITES;

        public long of(long writes, long bytes) {
            return this == BYTES ? bytes : writes;
        }
    }
}
