package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.Fault.Kind;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

/// Tests that an unrelated repair does not end or repeat an ongoing event.
@Tag("simulation")
class EventDeduplicationTest {
    @Test
    void reportsNospaceOnceDuringRestartsAndReplacements() {
        var full = Duration.ofMinutes(50);
        var story =
                List.of(
                        new Fault(Duration.ofMinutes(1), Kind.ALARM_NOSPACE, 0, -1, full, 0),
                        new Fault(Duration.ofMinutes(10), Kind.KILL, 1, -1, Duration.ZERO, 0),
                        new Fault(Duration.ofMinutes(20), Kind.WIPE, 2, -1, Duration.ZERO, 0),
                        new Fault(Duration.ofMinutes(40), Kind.KILL, 1, -1, Duration.ZERO, 0));
        var hour = Scenario.scripted(true, 0, Duration.ofMinutes(1), Duration.ofHours(1), story);
        try (var run = new Simulation(hour, BugHooks.NONE, false)) {
            assertThat(run.run().replacements()).isOne();

            assertThat(run.world().stateDirectory().events())
                    .filteredOn(entry -> entry.code().equals("NOSPACE"))
                    .hasSize(2)
                    .satisfiesExactly(
                            begun -> assertThat(begun.endedAt()).isEmpty(),
                            over ->
                                    assertThat(Duration.between(over.at(), over.endedAt().get()))
                                            .isBetween(full.minusMinutes(1), full.plusMinutes(1)));
        }
    }
}
