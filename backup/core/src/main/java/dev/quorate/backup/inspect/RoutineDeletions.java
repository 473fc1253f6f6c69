package dev.quorate.backup.inspect;

import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/// Learns the steady rate of deletions by prefix, such as expiring events and locks, from the
/// minutes before an incident. The rate is the median, so an earlier accident does not raise it.
final class RoutineDeletions {
    private static final int PREFIXES_MAX = 50_000;

    private final List<Long> minuteEnds;
    private final TreeMap<String, int[]> counts = new TreeMap<>();
    private final TreeMap<String, Integer> rates = new TreeMap<>();

    /// Keys whose deletions can form one burst.
    record Group(String prefix, int perMinute) {}

    RoutineDeletions(List<Long> minuteEnds) {
        this.minuteEnds = minuteEnds;
    }

    /// Counts the deletion and returns true if it belongs to one of the minutes.
    boolean learn(KeyEvent deletion) {
        int minute = (int) minuteEnds.stream().filter(end -> end < deletion.revision()).count();
        if (minute < minuteEnds.size()) {
            countsAbove(counts.size() < PREFIXES_MAX ? DeletionCounts.path(deletion.key()) : "")[
                    minute]++;
        }
        return minute < minuteEnds.size();
    }

    /// Returns the key's longest prefix with a steady rate, or else its [PathDepth#NATURAL] group.
    Group group(byte[] key) {
        // A prefix sorts after its parent, which inherits the counts that are not steady.
        for (var last = counts.pollLastEntry(); last != null; last = counts.pollLastEntry()) {
            var own = last.getValue();
            int median = Arrays.stream(own).sorted().toArray()[(own.length - 1) / 2];
            if (median > 0) {
                rates.put(last.getKey(), median);
            } else if (!last.getKey().isEmpty()) {
                var above = countsAbove(last.getKey());
                Arrays.setAll(above, minute -> above[minute] + own[minute]);
            }
        }
        int natural = PathDepth.NATURAL.group(key).length;
        var prefix = DeletionCounts.path(key);
        while (prefix.length() > natural && !rates.containsKey(prefix)) {
            prefix = DeletionCounts.parent(prefix);
        }
        return new Group(prefix, rates.getOrDefault(prefix, 0));
    }

    private int[] countsAbove(String path) {
        return counts.computeIfAbsent(DeletionCounts.parent(path), _ -> new int[minuteEnds.size()]);
    }
}
