package dev.quorate.restore.drill;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.restore.drill.RestoreReadiness.Missing;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;

class RestoreReadinessTest {
    @Test
    void readOnlyChecksKeepTheFindingsThatTheyCannotRepeat() {
        var volume = new Missing("the claim is full", Remedy.NONE, false);
        var right = new Missing("a right is missing", Remedy.NONE, true);
        var drill =
                new RestoreReadiness(
                        1, Instant.EPOCH, "spec", true, List.of(volume, right), List.of());
        var scheduled =
                new RestoreReadiness(
                        1, Instant.EPOCH, "spec", true, List.of(), List.of("the volumes"));

        RestoreReadiness result = scheduled.keepingUnchecked(drill);

        assertThat(result.verdict()).isEqualTo("not ready");
        assertThat(result.details())
                .contains("the claim is full", "the volumes")
                .doesNotContain("a right");
    }
}
