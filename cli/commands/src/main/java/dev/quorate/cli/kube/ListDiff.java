package dev.quorate.cli.kube;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntBinaryOperator;

/// Finds the elements in which two lists differ, from their longest common subsequence.
final class ListDiff {
    /// Limits the table to 16 MiB. Beyond it, elements are compared by their position.
    private static final long CELLS_MAX = 4 << 20;

    /// An element that was replaced, added or removed.
    ///
    /// @param number counts from 1 in the later list, or in the earlier one for a removal
    record Edit<T>(int number, @Nullable T before, @Nullable T after) {}

    private ListDiff() {}

    static <T> List<Edit<T>> between(List<T> before, List<T> after) {
        int start = 0;
        int beforeEnd = before.size();
        int afterEnd = after.size();
        while (start < Math.min(beforeEnd, afterEnd)
                && before.get(start).equals(after.get(start))) {
            start++;
        }
        while (start < Math.min(beforeEnd, afterEnd)
                && before.get(beforeEnd - 1).equals(after.get(afterEnd - 1))) {
            beforeEnd--;
            afterEnd--;
        }
        return edits(before.subList(start, beforeEnd), after.subList(start, afterEnd), start);
    }

    private static <T> List<Edit<T>> edits(List<T> before, List<T> after, int skipped) {
        IntBinaryOperator common = commonLengths(before, after);
        var edits = new ArrayList<Edit<T>>();
        int i = 0;
        int j = 0;
        while (i < before.size() || j < after.size()) {
            boolean both = i < before.size() && j < after.size();
            if (both && before.get(i).equals(after.get(j))) {
                i++;
                j++;
            } else if (both && common.applyAsInt(i + 1, j + 1) == common.applyAsInt(i, j)) {
                edits.add(new Edit<>(skipped + j + 1, before.get(i++), after.get(j++)));
            } else if (j == after.size()
                    || (both && common.applyAsInt(i + 1, j) == common.applyAsInt(i, j))) {
                edits.add(new Edit<>(skipped + i + 1, before.get(i++), null));
            } else {
                edits.add(new Edit<>(skipped + j + 1, null, after.get(j++)));
            }
        }
        return edits;
    }

    /// Returns the length of the longest common subsequence from any two positions on.
    private static <T> IntBinaryOperator commonLengths(List<T> before, List<T> after) {
        if ((before.size() + 1L) * (after.size() + 1L) > CELLS_MAX) {
            return (_, _) -> 0;
        }
        int[][] lengths = new int[before.size() + 1][after.size() + 1];
        for (int i = before.size() - 1; i >= 0; i--) {
            for (int j = after.size() - 1; j >= 0; j--) {
                lengths[i][j] =
                        before.get(i).equals(after.get(j))
                                ? lengths[i + 1][j + 1] + 1
                                : Math.max(lengths[i + 1][j], lengths[i][j + 1]);
            }
        }
        return (i, j) -> lengths[i][j];
    }
}
