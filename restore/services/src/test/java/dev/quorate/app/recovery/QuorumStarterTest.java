package dev.quorate.app.recovery;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the revision from which started members count as up to date.
class QuorumStarterTest {
    @Test
    void reportsAQuorumThatIsBehindTheBackups() {
        assertThatThrownBy(() -> QuorumStarter.requireBackedUpRevision("prod", 9, 10))
                .hasMessageContaining(
                        "has quorum again, but at revision 9, and the backups have revision 10");
    }

    @ParameterizedTest
    @ValueSource(longs = {10, 11})
    void acceptsAQuorumThatHasReachedTheBackups(long revision) {
        assertThatCode(() -> QuorumStarter.requireBackedUpRevision("prod", revision, 10))
                .doesNotThrowAnyException();
    }
}
