package dev.quorate.restore.keys;

import java.util.BitSet;

/// How kept keys and a living cluster differ.
///
/// @param keys that were kept
/// @param absent of these, in the cluster
/// @param same in both
/// @param different that have another value there
/// @param leased that hung on leases
/// @param sealed that only Kubernetes can read, with the encryption key of that time
/// @param present which of them are in the cluster, by their places in the order of the kept ones:
///   there may be millions
public record KeyDiff(
        long keys,
        long absent,
        long same,
        KeyConflicts different,
        long leased,
        long sealed,
        BitSet present) {
    public KeyDiff {
        present = (BitSet) present.clone();
    }

    /// How many are written.
    public long writes(OnConflict policy) {
        return switch (policy) {
            case FAIL -> different.isEmpty() ? absent : 0;
            case SKIP -> absent;
            case OVERWRITE -> absent + different.size();
        };
    }
}
