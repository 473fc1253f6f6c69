package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests that the poll interval and probe timeout adapt to the cluster, within bounds.
class PollIntervalTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final int OBSERVATIONS = 60;

    /// The possible states of a host.
    enum Found {
        SERVING,
        NOTHING,
        HANGING,
        UNSEEN,
        LEADERLESS
    }

    /// Returns the interval after many observations of the given duration.
    private static PollInterval after(Duration took, Found... hosts) {
        var seen = Stream.of(hosts).map(PollIntervalTest::at).toList();
        var view = new ClusterView(NOW, Optional.empty(), seen);
        var pollInterval = PollInterval.FIRST;
        for (var i = 0; i < OBSERVATIONS; i++) {
            pollInterval = pollInterval.after(view, took);
        }
        return pollInterval;
    }

    private static HostView at(Found found) {
        return new HostView(
                new HostSpec("h", "10.0.0.1", "", true, 2379, 2380, Path.of("/data")),
                found != Found.UNSEEN,
                Optional.empty(),
                found == Found.NOTHING || found == Found.UNSEEN
                        ? Optional.empty()
                        : Optional.of(NOW),
                Data.PRESENT,
                Optional.empty(),
                answer(found));
    }

    private static ProbeResult answer(Found found) {
        return switch (found) {
            case NOTHING, HANGING, UNSEEN -> new NoResponse("no answer");
            case SERVING, LEADERLESS ->
                    new Answered(
                            new MemberId(1),
                            7,
                            Optional.of(new MemberId(1)).filter(_ -> found == Found.SERVING),
                            false,
                            1,
                            9,
                            9,
                            9,
                            "3.6.18",
                            "",
                            1,
                            1,
                            found == Found.SERVING,
                            true,
                            List.of(),
                            List.of());
        };
    }

    @Test
    void adaptsToSlowClusterDespiteSpareHostsAndStoppedMembers() {
        var pollInterval =
                after(Duration.ofMillis(900), Found.SERVING, Found.SERVING, Found.NOTHING);

        assertThat(PollInterval.FIRST.deadline()).isEqualTo(Duration.ofSeconds(1));
        assertThat(pollInterval.deadline()).isBetween(Duration.ofSeconds(3), Duration.ofSeconds(4));
        assertThat(pollInterval.untilNext(true, 1))
                .isGreaterThan(PollInterval.FIRST.untilNext(true, 1));
    }

    @Test
    void boundsProbeTimeout() {
        assertThat(after(Duration.ofMinutes(1), Found.SERVING).deadline())
                .isEqualTo(Duration.ofSeconds(5));
        assertThat(after(Duration.ofMillis(2), Found.SERVING).deadline())
                .isEqualTo(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @EnumSource(names = {"HANGING", "UNSEEN", "LEADERLESS"})
    void ignoresObservationsThatTimedOut(Found silent) {
        assertThat(after(Duration.ofSeconds(1), Found.SERVING, Found.SERVING, silent))
                .isEqualTo(PollInterval.FIRST);
    }
}
