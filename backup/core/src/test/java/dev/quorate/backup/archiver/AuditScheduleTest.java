package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

class AuditScheduleTest {
    @ParameterizedTest
    @CsvSource({"0, 285", "10, 285", "2000, 66", "6000, 40"})
    void listsBeforeTheChainForgetsTheDigestsSinceTheLastListing(
            long revisionsPerSecond, long expectedSeconds) {
        var second = new AtomicLong();
        var schedule = new AuditSchedule(() -> Duration.ofSeconds(second.get()).toNanos());
        long listedAt = 0;
        long interval = 0;

        for (; second.get() < 3600; second.incrementAndGet()) {
            long revision = second.get() * revisionsPerSecond;
            if (schedule.isDue(revision)) {
                schedule.started(revision);
                schedule.succeeded(/* withNews= */ false);
                interval = second.get() - listedAt;
                listedAt = second.get();
            }
        }

        assertThat(interval).isEqualTo(expectedSeconds);
        assertThat(interval * revisionsPerSecond).isLessThan(ChainDigests.REMEMBERED_REVISIONS);
    }
}
