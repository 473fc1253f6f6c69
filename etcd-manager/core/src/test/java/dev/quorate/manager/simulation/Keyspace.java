package dev.quorate.manager.simulation;

import java.util.NavigableMap;

/// The data of a member. Each write creates a key of its own, so that its loss is always visible.
///
/// @param writes the ID of each write, by revision
/// @param compactRevision -1 before the first compaction
/// @param bumpRevision the empty record with which the last restore raised the revision, or 0
public record Keyspace(
        NavigableMap<Long, Integer> writes,
        long revision,
        long compactRevision,
        long bumpRevision) {}
