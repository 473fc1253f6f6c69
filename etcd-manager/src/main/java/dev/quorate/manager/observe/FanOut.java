package dev.quorate.manager.observe;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Gatherers;

/// Runs a query against several targets concurrently.
public interface FanOut {
    /// @return the results in the order of the targets
    <A, B> List<B> map(List<A> all, Function<A, B> question);

    /// Uses one thread per target, so that an unresponsive target does not delay the others.
    ///
    /// @param atOnce the maximum concurrency
    static FanOut threads(int atOnce) {
        return new FanOut() {
            @Override
            public <A, B> List<B> map(List<A> all, Function<A, B> question) {
                return all.stream().gather(Gatherers.mapConcurrent(atOnce, question)).toList();
            }
        };
    }
}
