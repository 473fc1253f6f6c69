package dev.quorate.restore.simulation;

import org.junit.jupiter.api.Test;

/// Replays one seed and prints its trace. `src/test/simulate --stores --seed N` runs this class.
class StoreReplay {
    @Test
    void replaysSeed() throws Exception {
        var seed = Long.getLong("simulation.seed", 1);
        var bug = System.getProperty("simulation.bug", "");
        var flaws = bug.isEmpty() ? BugHooks.NONE : PlantedBug.valueOf(bug).flaws();
        try (var seeds = new SeedRunner()) {
            System.out.println(seeds.report(Scenario.of(seed), flaws));
        }
    }
}
