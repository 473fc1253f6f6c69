package dev.quorate.web.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Instant;

/// Tests when the result of an earlier request is reused.
@Timeout(30)
class SlowResultCacheTest {
    private volatile Instant now = Instant.EPOCH;
    private final SlowResultCache<String> cache = new SlowResultCache<>(() -> now);

    private String slowly(String value) {
        now = now.plusSeconds(1);
        return value;
    }

    @Test
    void neverReusesQuickResult() throws Exception {
        cache.get(() -> "first");

        assertThat(cache.get(() -> "second")).isEqualTo("second");
    }

    @Test
    void neverReusesOldResult() throws Exception {
        cache.get(() -> slowly("first"));
        now = now.plusSeconds(15);

        assertThat(cache.get(() -> slowly("second"))).isEqualTo("second");
    }

    @Test
    void reusesSlowResultUntilRefreshFailsAndThenReportsError() throws Exception {
        cache.get(() -> slowly("first"));

        assertThatThrownBy(
                        () -> {
                            while (!Thread.interrupted()) {
                                assertThat(
                                                cache.get(() -> {
                                                    throw new IOException("unreadable");
                                                }))
                                        .isEqualTo("first");
                            }
                        })
                .hasMessage("unreadable");
    }

    @Test
    void refreshesSlowResultInBackground() throws Exception {
        cache.get(() -> slowly("first"));
        var caller = Thread.currentThread();
        SlowResultCache.Computation<String> next =
                () -> slowly(Thread.currentThread().equals(caller) ? "inline" : "background");

        var value = cache.get(next);
        assertThat(value).isEqualTo("first");
        while (value.equals("first") && !Thread.interrupted()) {
            value = cache.get(next);
        }
        assertThat(value).isEqualTo("background");
    }
}
