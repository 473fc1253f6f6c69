package dev.quorate.app.maintenance;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Tracks acknowledged writes to keys that are overwritten. A write is lost if a request that began
/// after its acknowledgment finds an older revision of the key.
final class WriteLedger {
    private final Map<String, Long> revisions = new HashMap<>();
    private final Set<Map.Entry<String, Long>> lost = new HashSet<>();
    private long lastNanos;
    private long longestGapNanos;

    WriteLedger(long startNanos) {
        lastNanos = startNanos;
    }

    /// Returns the revision that a request must find if it begins now, or 0 if the key may be
    /// missing.
    synchronized long expected(String key) {
        return revisions.getOrDefault(key, 0L);
    }

    synchronized void found(String key, long expected, long modRevision) {
        if (modRevision < expected) {
            lost.add(Map.entry(key, expected));
        }
    }

    synchronized void acknowledged(String key, long revision, long nanos) {
        revisions.merge(key, revision, Math::max);
        longestGapNanos = Math.max(longestGapNanos, nanos - lastNanos);
        lastNanos = Math.max(lastNanos, nanos);
    }

    synchronized int lost() {
        return lost.size();
    }

    /// Returns the longest time without an acknowledged write, including a gap that lasts until the
    /// end of the test.
    synchronized Duration longestGap(long endNanos) {
        return Duration.ofNanos(Math.max(longestGapNanos, endNanos - lastNanos));
    }
}
