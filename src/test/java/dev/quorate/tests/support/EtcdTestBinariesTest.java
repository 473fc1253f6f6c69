package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.manager.simulation.TestTier;

import org.junit.jupiter.api.Test;

class EtcdTestBinariesTest {
    @Test
    void refusesVersionThatOnlyTheFullTierInstalls() {
        assertThat(EtcdTestBinaries.SUPPORTED).contains("3.5.37");

        assertThatIllegalStateException()
                .isThrownBy(() -> EtcdTestBinaries.of("3.5.37", TestTier.DEFAULT))
                .withMessageContaining("this tier does not install etcd 3.5.37");
    }
}
