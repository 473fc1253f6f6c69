package dev.quorate.backup.log;

import java.util.List;
import java.util.function.Predicate;

/// Finds a position in a sorted list by bisection. A catalog has thousands of backups and segments,
/// so a scan of either for each of the other takes seconds.
public final class SortedSearch {
    private SortedSearch() {}

    /// Returns the number of elements at the start of a list that pass a test.
    ///
    /// @param test must fail for every element after the first for which it fails
    public static <T> int countWhile(List<T> sorted, Predicate<T> test) {
        int low = 0;
        int high = sorted.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (test.test(sorted.get(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
