package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.Fault.Kind;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;

/// Runs the manager through many random fault schedules and checks every invariant.
@Tag("alone")
@Tag("simulation")
class SimulationTest {
    private static final long FIRST_SEED = TestTier.seed(1);
    private static final int SEEDS =
            Integer.getInteger("simulation.seeds", TestTier.current().isThorough() ? 2_000 : 500);
    private static final int BENIGN_RUNS = 220;

    /// The minimum frequency of each fault kind, so that all kinds are covered.
    private static final int EACH_KIND_PER_HUNDRED = 3;

    @Test
    @Tag("sampled")
    void preservesInvariantsAndRepairsRecoverableClusters() {
        var report =
                new SeedRunner(ScenarioGenerator::storm, BugHooks.NONE).execute(FIRST_SEED, SEEDS);

        System.out.println(report.describe());
        failOnViolation(report, ScenarioGenerator::storm);
        assertThat(report.ends().get("healthy")).isGreaterThan(SEEDS / 2);
        // A manager that refused everything would also end up healthy, through the operator's
        // commands.
        assertThat(report.recoveredAutomatically()).isGreaterThan(SEEDS * 6 / 10);
        for (var kind : Kind.values()) {
            assertThat(report.faults().getOrDefault(kind, 0))
                    .as(kind.name())
                    .isGreaterThanOrEqualTo(SEEDS * EACH_KIND_PER_HUNDRED / 100);
        }
    }

    /// The test above also checks the mix of faults, which needs many seeds.
    @Test
    @Tag("seeds")
    void firstSeedsPreserveInvariants() {
        var report =
                new SeedRunner(ScenarioGenerator::storm, BugHooks.NONE).execute(FIRST_SEED, 20);

        failOnViolation(report, ScenarioGenerator::storm);
        assertThat(report.ends()).containsKey("healthy");
    }

    private static void failOnViolation(
            SeedRunner.Report report, LongFunction<Scenario> scenarios) {
        report.first()
                .ifPresent(seed -> {
                    var violation = Objects.requireNonNull(report.failed().get(seed));
                    var story =
                            FailureReport.of(
                                    scenarios.apply(seed), BugHooks.NONE, violation.invariant());
                    throw new AssertionError(
                            "%n%s%nfailing seeds (%d): %s"
                                    .formatted(
                                            story.text(),
                                            report.failed().size(),
                                            report.failed().keySet()));
                });
    }

    @Test
    @Tag("sampled")
    void keepsMembershipDuringTransientFaults() {
        var report =
                new SeedRunner(ScenarioGenerator::benign, BugHooks.NONE)
                        .execute(FIRST_SEED, BENIGN_RUNS);

        System.out.println("benign: " + report.describe());
        failOnViolation(report, ScenarioGenerator::benign);
        assertThat(report.outcomes().values().stream().mapToInt(Outcome::effectiveFaults).sum())
                .isGreaterThanOrEqualTo(2_000);
    }

    /// The result must not depend on other seeds running in parallel.
    @Test
    void replaysSeedsDeterministically() {
        var beside =
                new SeedRunner(ScenarioGenerator::storm, BugHooks.NONE).execute(1, 60).outcomes();

        beside.forEach((seed, outcome) -> {
            assertThat(trace(seed).getLast()).isEqualTo(outcome.toString());
        });
        for (var seed : List.of(3L, 14L, 159L, 2_653L)) {
            assertThat(trace(seed)).isEqualTo(trace(seed));
        }
    }

    private static List<String> trace(long seed) {
        try (var run = new Simulation(ScenarioGenerator.storm(seed), BugHooks.NONE, true)) {
            var outcome = run.run();
            var trace = new ArrayList<>(run.world().trace());
            trace.add(outcome.toString());
            return trace;
        }
    }
}
