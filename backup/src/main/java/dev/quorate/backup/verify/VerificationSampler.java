package dev.quorate.backup.verify;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Selects the next objects to verify, round-robin, up to a fraction of the total bytes.
final class VerificationSampler {
    static final int ALL_PERCENT = 100;

    private VerificationSampler() {}

    /// @param objects the objects in order of priority
    static <T> List<T> first(List<T> objects, ToLongFunction<T> bytes, int percent) {
        long all = objects.stream().mapToLong(bytes).sum();
        long wanted = Math.ceilDiv(all * percent, ALL_PERCENT);
        var chosen = new ArrayList<T>();
        long sum = 0;
        for (var one : objects) {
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
    /// @param objects sorted by name
    static <T> List<T> rotateAfter(List<T> objects, Function<T, String> name, String last) {
        var rotated = new ArrayList<>(objects);
        int had =
                (int) objects.stream().filter(one -> name.apply(one).compareTo(last) <= 0).count();
        Collections.rotate(rotated, -had);
        return rotated;
    }
}
