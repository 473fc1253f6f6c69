package dev.quorate.restore.keys;

import java.util.BitSet;
import java.util.List;

/// The differences between backed-up keys and a running cluster.
///
/// @param keys the number of backed-up keys
/// @param absent keys that are missing from the cluster
/// @param same keys with the same value in both
/// @param different keys with a different value in the cluster
/// @param leased keys that were attached to a lease
/// @param leftOut the first 100,000 of the leased keys that are neither compared nor written
/// @param encrypted keys whose value Kubernetes has encrypted
/// @param present the keys that exist in the cluster, by index in the iteration order
public record KeyDiff(
        long keys,
        long absent,
        long same,
        KeyConflicts different,
        long leased,
        List<String> leftOut,
        long encrypted,
        BitSet present) {
    public KeyDiff {
        leftOut = List.copyOf(leftOut);
        present = (BitSet) present.clone();
    }

    /// Returns the number of keys that the policy would write.
    public long writes(OnConflict policy) {
        return switch (policy) {
            case FAIL -> different.isEmpty() ? absent : 0;
            case SKIP -> absent;
            case OVERWRITE -> absent + different.size();
        };
    }
}
