package dev.quorate.app.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.maintenance.LoadTestResult.Latency;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

class LoadTestVerdictTest {
    private final WriteLedger ledger = new WriteLedger(0);

    @Test
    void countsAcknowledgedWriteOnceIfLaterRequestsMissIt() {
        ledger.acknowledged("a", 7, 1);
        ledger.found("a", ledger.expected("a"), 7);
        assertThat(ledger.lost()).isZero();

        ledger.found("a", ledger.expected("a"), 5);
        ledger.found("a", ledger.expected("a"), 0);
        assertThat(ledger.lost()).isOne();
    }

    @Test
    void ignoresWriteThatWasAcknowledgedAfterRequestBegan() {
        var expected = ledger.expected("a");
        ledger.acknowledged("a", 7, 1);
        ledger.found("a", expected, 0);

        assertThat(ledger.lost()).isZero();
    }

    @Test
    void includesGapThatLastsUntilEnd() {
        ledger.acknowledged("a", 2, 10);
        ledger.acknowledged("a", 3, 40);

        assertThat(ledger.longestGap(50)).hasNanos(30);
        assertThat(ledger.longestGap(100)).hasNanos(60);
    }

    @Test
    void toleratesSlowAndFailedRequestsOnlyDuringFailover() {
        assertThat(result(1, 0, Optional.empty()).problems())
                .containsExactly(
                        "2 put operations failed", "the p99 latency of put is 900ms (limit 150ms)");
        assertThat(result(1, 0, Optional.of("prod-1")).passed()).isTrue();
        assertThat(result(4, 1, Optional.of("prod-1")).problems())
                .containsExactly(
                        "1 acknowledged write was lost", "no write succeeded for 4.00s (limit 3s)");
    }

    private static LoadTestResult result(int gapSeconds, int lost, Optional<String> stopped) {
        return new LoadTestResult(
                "prod",
                Duration.ofSeconds(30),
                500,
                499,
                List.of(new Latency("put", 100, 2, 1, 2, 900, 1_000)),
                Duration.ofSeconds(gapSeconds),
                lost,
                stopped,
                Optional.empty());
    }
}
