package dev.quorate.tests.local.inspection;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Plays [RevertStory]s on real etcd. `RevertSimulationTest` plays many more on the model.
@Tag("sampled")
class RevertIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @ParameterizedTest(name = "seed {0} with --max-txn-ops {1}")
    @CsvSource({"1, 128", "2, 10"})
    void everyKeyEndsAsTheModelSays(long seed, int operationsMax) throws Exception {
        try (var site = new RealRevertSite(quorate, operationsMax)) {
            new RevertStory(site, TestTier.seed(0) + seed).play();
        }
    }

    /// The revert has hundreds of transactions, so the signal arrives long before its end.
    @Test
    void interruptedRevertContinuesAndIsTakenBackAsAWhole() throws Exception {
        try (var site = new RealRevertSite(quorate, 8)) {
            new RevertStory(site, 1).playInterruption(3000);
        }
    }
}
