package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/// Tests the simulation itself: the expected invariant must detect each planted bug.
@Tag("alone")
@Tag("simulation")
class PlantedBugTest {
    private static final int SEEDS_MAX = 2_000;

    @Test
    void detectsEveryPlantedBug() {
        var table =
                new StringBuilder("%-36s %6s  %s%n".formatted("planted bug", "seed", "found by"));
        var missed = new ArrayList<PlantedBug>();
        for (var bug : PlantedBug.values()) {
            var found = search(bug).firstEntry();
            if (found == null) {
                missed.add(bug);
            }
            table.append(
                    "%-36s %6s  %s%n"
                            .formatted(
                                    bug,
                                    found == null ? "-" : found.getKey(),
                                    found == null ? "nothing" : found.getValue().getMessage()));
        }
        System.out.println(table);
        assertThat(missed).isEmpty();
    }

    /// The report of a failing seed lists a minimal set of faults and the replay command.
    @Test
    void shrinksFailingSeedToMinimalFaults() {
        var bug = PlantedBug.READS_WITHOUT_QUORUM;
        var found = search(bug).firstEntry();
        var scenario = ScenarioGenerator.storm(found.getKey());

        var story = FailureReport.of(scenario, bug.hooks(), found.getValue().invariant());

        assertThat(story.shrunk().schedule()).hasSizeLessThan(scenario.schedule().size());
        for (var fault : story.shrunk().schedule()) {
            var fewer = new ArrayList<>(story.shrunk().schedule());
            fewer.remove(fault);
            assertThat(
                            FailureReport.violation(scenario.with(fewer), bug.hooks())
                                    .map(Violation::invariant))
                    .isNotEqualTo(Optional.of(story.violation().invariant()));
        }
        assertThat(story.text())
                .startsWith("seed %d: %s".formatted(found.getKey(), story.violation().getMessage()))
                .contains("src/test/simulate --seed " + found.getKey())
                .contains(story.shrunk().schedule().getFirst().describe());
    }

    private static ConcurrentSkipListMap<Long, Violation> search(PlantedBug bug) {
        var next = new AtomicLong(1);
        var found = new ConcurrentSkipListMap<Long, Violation>();
        bug.detect(bug.likelySeed()).ifPresent(violation -> found.put(bug.likelySeed(), violation));
        SeedRunner.runOnAllCores(() -> {
            while (found.isEmpty() && next.get() <= SEEDS_MAX) {
                var seed = next.getAndIncrement();
                bug.detect(seed).ifPresent(violation -> found.put(seed, violation));
            }
        });
        return found;
    }
}
