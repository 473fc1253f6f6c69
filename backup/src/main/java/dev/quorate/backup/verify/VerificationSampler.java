package dev.quorate.backup.verify;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Selects the next objects to verify, round-robin, up to a fraction of the total bytes.
final class VerificationSampler {
    static final int WHOLE = 100;

    private VerificationSampler() {}

    /// @param row the objects in order of priority
    static <T> List<T> first(List<T> row, ToLongFunction<T> bytes, int percent) {
        long all = row.stream().mapToLong(bytes).sum();
        long wanted = Math.ceilDiv(all * percent, WHOLE);
        var chosen = new ArrayList<T>();
        long sum = 0;
        for (var one : row) {
            if (sum >= wanted) {
                break;
            }
            chosen.add(one);
            sum += bytes.applyAsLong(one);
        }
        return chosen;
    }

    /// Rotates the list so that it starts after the last verified object.
    ///
    /// @param row sorted by name
    static <T> List<T> behind(List<T> row, Function<T, String> name, String last) {
        var turned = new ArrayList<>(row);
        int had = (int) row.stream().filter(one -> name.apply(one).compareTo(last) <= 0).count();
        Collections.rotate(turned, -had);
        return turned;
    }
}
