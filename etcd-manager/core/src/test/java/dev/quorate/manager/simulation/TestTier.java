package dev.quorate.manager.simulation;

import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// The tier that `src/test/run` is running. It decides how much of its search a test with the tag
/// `sampled` covers: a fixed sample as a regression test, and new seeds or every case in
/// [#EXPLORE].
public enum TestTier {
    DEFAULT,
    CHECK,
    SMOKE,
    FULL,
    EXPLORE;

    public static TestTier current() {
        return valueOf(System.getProperty("tests.tier", "default").toUpperCase(Locale.ROOT));
    }

    /// Returns the seed of this `explore` run, or `fixed` in the other tiers.
    public static long seed(long fixed) {
        return Long.getLong("tests.seed", fixed);
    }

    /// Returns the seeds of a simulation. The default tier runs the first `few`, and the tier
    /// `check` the rest of the first `checked`.
    ///
    /// @param property the system property that replaces the number of seeds
    /// @param first the first seed, unless `explore` chooses one
    /// @param thorough the number of seeds in the full tier and in `explore`
    public static List<Long> seeds(
            String property, long first, int few, int checked, int thorough) {
        long start = seed(first);
        Integer given = Integer.getInteger(property);
        if (given != null) {
            return LongStream.range(start, start + given).boxed().toList();
        }
        LongStream seeds =
                switch (current()) {
                    case DEFAULT, SMOKE -> LongStream.range(start, start + few);
                    case CHECK -> LongStream.range(start + few, start + checked);
                    case FULL, EXPLORE -> LongStream.range(start, start + thorough);
                };
        return seeds.boxed().toList();
    }

    /// Returns `sample`, or `explored` in the tier `explore`.
    public static <T> T sampleOr(T sample, T explored) {
        return current() == EXPLORE ? explored : sample;
    }

    /// Returns the points at which to kill a process: all from `first` until before `end` in the
    /// tier `explore`, and otherwise the first, the middle and the last.
    public static List<Integer> killPoints(int first, int end) {
        var sample = List.of(first, (first + end) / 2, end - 1);
        return sampleOr(sample, IntStream.range(first, end).boxed().toList());
    }

    /// Returns the distance between the simulated crashes of a sweep. The full tier omits none.
    public static int crashStride() {
        return current().isThorough() ? 1 : 5;
    }

    /// Returns whether this tier has time for more seeds and for every etcd version.
    public boolean isThorough() {
        return this == FULL || this == EXPLORE;
    }
}
