package dev.quorate.app.activity;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.PathDepth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Counts changes by prefix and minute, and finds the narrowest prefixes whose changes stand out
/// from the steady rate of the first minutes.
final class BusyPrefixes {
    private static final int EXCESS_MIN = 5;
    private static final int FOUND_MAX = 10;

    /// More prefixes than this that stand out below a prefix are reported as that prefix.
    private static final int PARTS_MAX = 3;

    private static final int EXCLUDED_MAX = 5;

    // These limit the memory. A prefix beyond them counts only for its parents.
    private static final int DEPTH_MAX = 6;
    private static final int CHILDREN_MAX = 500;
    private static final int NODES_MAX = 20_000;

    private final int baselineMinutes;
    private final int minutes;
    private final Node root;
    private int nodes;

    /// A prefix whose changes stand out.
    ///
    /// @param prefix empty for the keys without a path segment
    /// @param routine prefixes below it that only had their steady rate, and are not counted
    /// @param steady the usual changes per minute
    /// @param peak the changes in the busiest minute
    /// @param excess the changes above the steady rate, in all minutes
    record Busy(
            KeyScope.Prefix prefix,
            List<KeyScope.Prefix> routine,
            int steady,
            int peak,
            long excess) {
        boolean contains(byte[] key) {
            if (prefix.bytes().length == 0) {
                return new PathDepth(1).group(key).length == 0;
            }
            return prefix.contains(key) && routine.stream().noneMatch(each -> each.contains(key));
        }

        private boolean standsOut() {
            return excess >= EXCESS_MIN && peak >= 2L * steady;
        }
    }

    private final class Node {
        private final KeyScope.Prefix prefix;
        private final int[] counts = new int[minutes];
        private final Map<String, Node> children = new TreeMap<>();

        Node(byte[] prefix) {
            this.prefix = new KeyScope.Prefix(prefix);
        }
    }

    /// @param minutes includes the baseline
    BusyPrefixes(int baselineMinutes, int minutes) {
        this.baselineMinutes = baselineMinutes;
        this.minutes = minutes;
        this.root = new Node(new byte[0]);
    }

    /// @param minute counts from the first minute of the baseline
    void add(byte[] key, int minute) {
        Node node = root;
        for (int depth = 1; depth <= DEPTH_MAX; depth++) {
            byte[] prefix = new PathDepth(depth).group(key);
            if (depth > 1 && prefix.length == node.prefix.bytes().length) {
                return;
            }
            String name = new String(prefix, ISO_8859_1);
            Node child = node.children.get(name);
            if (child == null) {
                if (nodes >= NODES_MAX || node.children.size() >= CHILDREN_MAX) {
                    return;
                }
                child = new Node(prefix);
                node.children.put(name, child);
                nodes++;
            }
            child.counts[minute]++;
            node = child;
        }
    }

    /// Returns the prefixes that stand out most, largest first.
    List<Busy> found() {
        var found = new ArrayList<Busy>();
        for (Node segment : root.children.values()) {
            found.addAll(narrowest(segment));
        }
        found.sort(Comparator.comparingLong(Busy::excess).reversed());
        return found.stream().limit(FOUND_MAX).toList();
    }

    private List<Busy> narrowest(Node node) {
        var parts = new ArrayList<Busy>();
        var routine = new ArrayList<Node>();
        for (Node child : node.children.values()) {
            List<Busy> below = narrowest(child);
            parts.addAll(below);
            if (below.isEmpty() && steady(child.counts) > 0) {
                routine.add(child);
            }
        }
        routine.sort(Comparator.comparingInt(child -> -steady(child.counts)));
        Busy whole = measure(node, routine.stream().limit(EXCLUDED_MAX).toList());
        long explained = parts.stream().mapToLong(Busy::excess).sum();
        boolean partsSuffice = parts.size() <= PARTS_MAX && explained * 10 >= whole.excess * 9;
        return whole.standsOut() && !partsSuffice ? List.of(whole) : parts;
    }

    private Busy measure(Node node, List<Node> routine) {
        int[] counts = node.counts.clone();
        for (Node child : routine) {
            Arrays.setAll(counts, minute -> counts[minute] - child.counts[minute]);
        }
        int steady = steady(counts);
        int peak = 0;
        long excess = 0;
        for (int minute = baselineMinutes; minute < minutes; minute++) {
            peak = Math.max(peak, counts[minute]);
            excess += Math.max(0, counts[minute] - steady);
        }
        List<KeyScope.Prefix> excluded = routine.stream().map(child -> child.prefix).toList();
        return new Busy(node.prefix, excluded, steady, peak, excess);
    }

    /// Returns the median of the baseline, which an earlier accident does not raise.
    private int steady(int[] counts) {
        if (baselineMinutes == 0) {
            return 0;
        }
        int[] baseline = Arrays.copyOf(counts, baselineMinutes);
        Arrays.sort(baseline);
        return baseline[(baselineMinutes - 1) / 2];
    }
}
