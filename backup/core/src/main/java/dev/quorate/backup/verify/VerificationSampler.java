package dev.quorate.backup.verify;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Selects the next objects to verify, round-robin, up to a fraction of the total bytes.
final class VerificationSampler {
    static final int ALL_PERCENT = 100;

    private VerificationSampler() {}

    /// Verifies one object.
    @FunctionalInterface
    interface Check<T> {
        /// @return false if the store did not return the object
        boolean read(T object) throws IOException, InterruptedException;
    }

    /// Checks objects until their size reaches the share. Unread objects do not count, because
    /// those in cold storage would use up every share.
    ///
    /// @param objects the objects in order of priority
    /// @return the objects that were tried
    static <T> List<T> checkShare(
            List<T> objects, ToLongFunction<T> bytes, int percent, Check<T> check)
            throws IOException, InterruptedException {
        long all = objects.stream().mapToLong(bytes).sum();
        long wanted = Math.ceilDiv(all * percent, ALL_PERCENT);
        var tried = new ArrayList<T>();
        long sum = 0;
        for (var one : objects) {
            if (sum >= wanted) {
                break;
            }
            tried.add(one);
            if (check.read(one)) {
                sum += bytes.applyAsLong(one);
            }
        }
        return tried;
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
