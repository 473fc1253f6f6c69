package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests when the daemon reports the beginning and the end of a condition.
class ConditionMonitorTest {
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    private final List<String> reported = new ArrayList<>();
    private StoredClusterState state;

    @BeforeEach
    void createState(@TempDir Path directory) throws IOException {
        state = ManagerState.open(directory.resolve("home")).newCluster("dev");
    }

    private ConditionMonitor monitor() throws IOException {
        return new ConditionMonitor(
                state,
                each ->
                        reported.add(
                                (each.ended() ? "ended " : "began ") + each.condition().message()));
    }

    private static Condition condition(Condition.Reason type, String subject, String message) {
        return new Condition(
                type.type(),
                type,
                type.severity(),
                subject,
                message,
                Optional.empty(),
                Optional.empty());
    }

    private static Condition down(String member) {
        return condition(Condition.Reason.MEMBER_UNHEALTHY, member, member);
    }

    @ParameterizedTest
    @EnumSource
    void reportsOnceDespiteChangingMessagesAndARestart(Condition.Reason type) throws IOException {
        var first = monitor();
        first.check(List.of(condition(type, "", "a")), NOON);
        first.check(List.of(condition(type, "", "b")), NOON);
        var second = monitor();
        second.check(List.of(condition(type, "", "c")), NOON.plusSeconds(9));
        assertThat(ActiveConditions.read(state))
                .containsExactly(condition(type, "", "c").withSince(NOON));

        second.check(List.of(), NOON.plusSeconds(10));

        assertThat(reported).containsExactly("began b", "ended c");
        assertThat(ActiveConditions.read(state)).isEmpty();
    }

    @Test
    void tracksEachMemberAndIgnoresASingleLateProbe() throws IOException {
        var monitor = monitor();

        monitor.check(List.of(down("dev-1"), down("dev-3")), NOON);
        monitor.check(List.of(down("dev-1"), down("dev-2")), NOON);
        monitor.check(List.of(down("dev-2")), NOON);

        assertThat(reported).containsExactly("began dev-1", "ended dev-1", "began dev-2");
    }

    @Test
    void logsEachEndedConditionOnce() throws IOException {
        var monitor = monitor();
        monitor.check(List.of(down("dev-1")), NOON);
        monitor.check(List.of(down("dev-1")), NOON);
        monitor.check(List.of(), NOON.plusSeconds(10));
        monitor.check(List.of(), NOON.plusSeconds(12));

        assertThat(state.log("past-conditions.jsonl", ConditionPeriod.class).read())
                .containsExactly(
                        new ConditionPeriod(
                                "MemberUnhealthy",
                                Condition.Severity.DEGRADED,
                                Optional.of("dev-1"),
                                "dev-1",
                                NOON,
                                Optional.of(NOON.plusSeconds(10))));
    }
}
