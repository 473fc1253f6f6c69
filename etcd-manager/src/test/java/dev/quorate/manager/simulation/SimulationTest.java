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
class SimulationTest {
    private static final int SEEDS =
            Integer.getInteger(
                    "simulation.seeds", Boolean.getBoolean("tests.full") ? 10_000 : 1_000);
    private static final int BENIGN_RUNS = 220;

    /// The minimum frequency of each fault kind, so that all kinds are covered.
    private static final int EACH_KIND_PER_HUNDRED = 3;

    @Test
    void preservesInvariantsAndRepairsRecoverableClusters() {
        var report = new Seeds(Scenarios::storm, Flaws.NONE).play(SEEDS);

        System.out.println(report.told());
        tellViolations(report, Scenarios::storm);
        assertThat(report.ends().get("healthy")).isGreaterThan(SEEDS / 2);
        // A manager that refused everything would also end up healthy, through the operator's
        // commands.
        assertThat(report.wholeUnaided()).isGreaterThan(SEEDS * 6 / 10);
        for (var kind : Kind.values()) {
            assertThat(report.faults().getOrDefault(kind, 0))
                    .as(kind.name())
                    .isGreaterThanOrEqualTo(SEEDS * EACH_KIND_PER_HUNDRED / 100);
        }
    }

    private static void tellViolations(Seeds.Report report, LongFunction<Scenario> scenarios) {
        report.first()
                .ifPresent(seed -> {
                    var violation = Objects.requireNonNull(report.failed().get(seed));
                    var story = Story.of(scenarios.apply(seed), Flaws.NONE, violation.invariant());
                    throw new AssertionError(
                            "%n%s%nfailing seeds (%d): %s"
                                    .formatted(
                                            story.text(),
                                            report.failed().size(),
                                            report.failed().keySet()));
                });
    }

    @Test
    void keepsMembershipDuringTransientFaults() {
        var report = new Seeds(Scenarios::benign, Flaws.NONE).play(BENIGN_RUNS);

        System.out.println("benign: " + report.told());
        tellViolations(report, Scenarios::benign);
        assertThat(report.outcomes().values().stream().mapToInt(Outcome::disturbances).sum())
                .isGreaterThanOrEqualTo(2_000);
    }

    /// The result must not depend on other seeds running in parallel.
    @Test
    void replaysSeedsDeterministically() {
        var beside = new Seeds(Scenarios::storm, Flaws.NONE).play(60).outcomes();

        beside.forEach((seed, outcome) -> {
            assertThat(told(seed).getLast()).isEqualTo(outcome.toString());
        });
        for (var seed : List.of(3L, 14L, 159L, 2_653L)) {
            assertThat(told(seed)).isEqualTo(told(seed));
        }
    }

    private static List<String> told(long seed) {
        try (var run = new Simulation(Scenarios.storm(seed), Flaws.NONE, true)) {
            var outcome = run.run();
            var told = new ArrayList<>(run.world().told());
            told.add(outcome.toString());
            return told;
        }
    }
}
