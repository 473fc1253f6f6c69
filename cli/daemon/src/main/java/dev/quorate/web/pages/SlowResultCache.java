package dev.quorate.web.pages;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;

/// Returns the previous result of a slow computation while the next one runs in the background. A
/// result that was quick to compute, or is no longer recent, is never reused.
public final class SlowResultCache<T> {
    private static final Duration SLOW = Duration.ofMillis(100);
    private static final Duration RECENT = Duration.ofSeconds(15);

    private final InstantSource clock;
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile @Nullable Result<T> last;

    interface Computation<T> {
        T run() throws IOException, InterruptedException;
    }

    private record Result<T>(T value, Instant begun, Duration took) {}

    SlowResultCache(InstantSource clock) {
        this.clock = clock;
    }

    T get(Computation<T> computation) throws IOException, InterruptedException {
        var known = last;
        if (known == null
                || known.took().compareTo(SLOW) < 0
                || Duration.between(known.begun(), clock.instant()).abs().compareTo(RECENT) > 0) {
            return compute(computation);
        }
        if (refreshing.compareAndSet(false, true)) {
            Thread.ofPlatform()
                    .daemon()
                    .name("dashboard-refresh")
                    .start(() -> refresh(computation));
        }
        return known.value();
    }

    private void refresh(Computation<T> computation) {
        try {
            var _ = compute(computation);
        } catch (IOException | InterruptedException | RuntimeException _) {
            // The next request repeats the computation and reports the error.
            last = null;
        } finally {
            refreshing.set(false);
        }
    }

    private T compute(Computation<T> computation) throws IOException, InterruptedException {
        var begun = clock.instant();
        var value = computation.run();
        last = new Result<>(value, begun, Duration.between(begun, clock.instant()));
        return value;
    }
}
