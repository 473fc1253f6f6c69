package dev.quorate.cli.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.app.drill.DrillResult;
import dev.quorate.app.drill.DrillServiceTest;

import org.junit.jupiter.api.Test;

import java.util.Optional;

class DrillViewTest {
    @Test
    void omitsComparisonWhenDrillFailedBeforeIt() {
        var damaged =
                DrillServiceTest.drill(
                        140, 0, Optional.of(new Problem("cannot restore the backup")));
        var passed = DrillServiceTest.drill(140, 9, Optional.empty());

        assertThat(DrillView.lines(DrillResult.of(damaged)))
                .noneMatch(line -> line.contains("compared"));
        assertThat(DrillView.lines(DrillResult.of(passed)))
                .anyMatch(line -> line.contains("compared in"));
    }
}
