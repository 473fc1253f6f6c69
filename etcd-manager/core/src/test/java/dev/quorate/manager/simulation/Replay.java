package dev.quorate.manager.simulation;

import org.junit.jupiter.api.Test;

/// Replays one seed and prints its trace. `src/test/simulate --seed N` runs this class.
class Replay {
    @Test
    void replaysSeed() {
        var seed = Long.getLong("simulation.seed", 1);
        var bug = System.getProperty("simulation.bug", "");
        var flaws = bug.isEmpty() ? BugHooks.NONE : PlantedBug.valueOf(bug).hooks();
        var benign = Boolean.getBoolean("simulation.benign");
        System.out.println(
                transcript(
                        benign ? ScenarioGenerator.benign(seed) : ScenarioGenerator.storm(seed),
                        flaws));
    }

    private static String transcript(Scenario scenario, BugHooks flaws) {
        try (var run = new Simulation(scenario, flaws, true)) {
            var outcome = run.run();
            return String.join("\n", run.world().trace()) + "\n" + outcome;
        } catch (Violation violation) {
            return FailureReport.of(scenario, flaws, violation.invariant()).text();
        }
    }
}
