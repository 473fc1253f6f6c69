package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tests that the ages of recent actions do not depend on the wall clock.
class ActionAgesTest {
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    private long nanos = 77;
    private final ActionAges ages = new ActionAges(() -> nanos);

    /// Returns the apparent age of one replacement.
    private List<Duration> seen(Instant replacedAt, Instant now) {
        var dated = ages.dated(remediation(replacedAt), now);
        assertThat(dated.restarts().get("h1")).isEqualTo(dated.replacements());
        return dated.replacements().stream().map(at -> Duration.between(at, now)).toList();
    }

    /// Returns a state with one restart and one replacement.
    private static RemediationState remediation(Instant at) {
        return new RemediationState(
                Map.of(),
                Map.of("h1", List.of(at)),
                Set.of(),
                Set.of(),
                List.of(at),
                List.of(),
                Suspensions.NONE,
                Optional.empty());
    }

    private void pass(Duration time) {
        nanos += time.toNanos();
    }

    @Test
    void agesGrowWithElapsedTime() {
        assertThat(seen(NOON, NOON.plusSeconds(60))).containsExactly(Duration.ofSeconds(60));

        pass(Duration.ofHours(23));
        assertThat(seen(NOON, NOON.plusSeconds(60).plus(Duration.ofHours(23))))
                .containsExactly(Duration.ofHours(23).plusSeconds(60));

        pass(Duration.ofHours(1));
        assertThat(seen(NOON, NOON.plusSeconds(60).plus(Duration.ofHours(24)))).isEmpty();
    }

    /// Occasional exits must not use up the restart limit.
    @Test
    void forgetsRestartsOfRecoveredMember() {
        var remediation = remediation(NOON);
        ages.observe(observe(NOON, true));
        pass(Duration.ofMinutes(9));
        ages.observe(observe(NOON, true));
        assertThat(ages.dated(remediation, NOON).restarts().get("h1")).hasSize(1);

        pass(Duration.ofMinutes(1));
        ages.observe(observe(NOON, false));
        assertThat(ages.dated(remediation, NOON).restarts().get("h1"))
                .as("running but not healthy")
                .hasSize(1);

        ages.observe(observe(NOON, true));
        pass(Duration.ofSeconds(1));
        assertThat(ages.dated(remediation, NOON).restarts().get("h1")).isEmpty();
        assertThat(ages.dated(remediation, NOON).replacements()).hasSize(1);
    }

    @Test
    void crashLoopingMemberNeverCountsAsRecovered() {
        for (var i = 0; i < 9; i++) {
            ages.observe(observe(NOON.plusSeconds(i), true));
            pass(Duration.ofMinutes(5));
        }

        assertThat(ages.dated(remediation(NOON), NOON).restarts().get("h1")).hasSize(1);
    }

    /// Returns a cluster with one member.
    private static ClusterView observe(Instant runningSince, boolean serves) {
        var said =
                new Answered(
                        new MemberId(1),
                        7,
                        Optional.empty(),
                        false,
                        1,
                        9,
                        9,
                        9,
                        "3.6.18",
                        "",
                        1,
                        1,
                        serves,
                        true,
                        List.of(),
                        List.of());
        var host = new HostSpec("h1", "127.0.0.1", "", true, 2379, 2380, Path.of("/data/h1"));
        return new ClusterView(
                NOON,
                Optional.empty(),
                List.of(
                        new HostView(
                                host,
                                true,
                                Optional.empty(),
                                Optional.of(runningSince),
                                HostView.Data.PRESENT,
                                Optional.empty(),
                                said)));
    }

    @Test
    void forwardClockJumpDoesNotAgeActions() {
        seen(NOON, NOON);
        pass(Duration.ofMinutes(5));

        assertThat(seen(NOON, NOON.plus(Duration.ofDays(400))))
                .containsExactly(Duration.ofMinutes(5));
    }

    @Test
    void futureTimestampCountsFromFirstRead() {
        assertThat(seen(NOON.plus(Duration.ofDays(400)), NOON)).containsExactly(Duration.ZERO);

        pass(Duration.ofHours(24));
        assertThat(seen(NOON.plus(Duration.ofDays(400)), NOON.plus(Duration.ofDays(1)))).isEmpty();
    }
}
