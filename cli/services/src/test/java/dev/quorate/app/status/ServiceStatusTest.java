package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;

class ServiceStatusTest {
    @Test
    void timeoutMustLastLongerThanARefusal() {
        var refused = ServiceStatus.failing("cannot reach localhost:2379: bad certificate");
        var slow = ServiceStatus.unreachable("127.0.0.1:2379: status timed out after 5s");

        assertThat(refused.isConfirmedAfter(Duration.ofSeconds(1))).isFalse();
        assertThat(refused.isConfirmedAfter(Duration.ofSeconds(15))).isTrue();
        assertThat(slow.isConfirmedAfter(Duration.ofSeconds(15))).isFalse();
        assertThat(slow.isConfirmedAfter(Duration.ofSeconds(90))).isTrue();
        assertThat(ServiceStatus.starting("prod").isConfirmedAfter(Duration.ofHours(1))).isFalse();
    }
}
