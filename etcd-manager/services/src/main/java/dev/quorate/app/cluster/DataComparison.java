package dev.quorate.app.cluster;

import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.time.Instant;
import java.util.List;

/// The result of the daemon's last HashKV comparison.
///
/// @param differing the members that differ from the majority; all compared members if there is no
///   majority
/// @param majority whether a majority of the voters had the same hash
public record DataComparison(
        int format, Instant at, long revision, List<MemberId> differing, boolean majority) {
    public static final int FORMAT = 1;

    public static StateRecord<DataComparison> file(StoredClusterState state) {
        return state.record("hashkv.json", DataComparison.class);
    }
}
