package dev.quorate.backup.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.local.ProcessStart;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Optional;

class ArchiverHeartbeatTest {
    private static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

    /// Returns a heartbeat with a PID that does not exist here.
    private static ArchiverHeartbeat heartbeat(String namespace) {
        return new ArchiverHeartbeat(
                1,
                NOON,
                Integer.MAX_VALUE,
                namespace,
                "streaming",
                "",
                41,
                41,
                41,
                Optional.empty(),
                0,
                0,
                false,
                "");
    }

    @Test
    void archiverInAnotherPidNamespaceIsRunningWhileHeartbeatIsFresh() {
        var outside = heartbeat("pid:[1]");

        assertThat(outside.running(NOON.plusSeconds(5))).isTrue();
        assertThat(outside.running(NOON.plusSeconds(15))).isFalse();
    }

    @Test
    void exitedArchiverIsNotRunning() {
        assertThat(heartbeat(ProcessStart.namespace()).running(NOON)).isFalse();
    }
}
