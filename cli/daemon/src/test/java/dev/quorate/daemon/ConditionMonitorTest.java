package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.Unobserved;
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

    @Test
    void historyHasTheLastFiguresOfAMissedObjective() throws IOException {
        var monitor = monitor();
        for (int second = 0; second < 4; second++) {
            var missed = condition(Condition.Reason.RPO_MISSED, "", "RPO is %ds".formatted(second));
            monitor.check(List.of(missed), NOON.plusSeconds(10L * second));
        }

        assertThat(ConditionPeriod.read(state, NOON, NOON.plusSeconds(60), NOON.plusSeconds(30)))
                .extracting(ConditionPeriod::message)
                .containsExactly("RPO is 3s");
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
                                Optional.of(NOON.plusSeconds(10)),
                                List.of()));
    }

    @Test
    void recordsTheFirstMessageAlsoAfterARestart() throws IOException {
        checkEvery2Seconds(monitor(), 0, 4, down("dev-1"));
        var second = monitor();
        checkEvery2Seconds(
                second, 4, 8, condition(Condition.Reason.MEMBER_UNHEALTHY, "dev-1", "starting"));
        second.check(List.of(), NOON.plusSeconds(10));

        assertThat(periods(10)).extracting(ConditionPeriod::message).containsExactly("dev-1");
    }

    @Test
    void timeWithoutADaemonIsUnobservedBeforeAndAfterItsRestart() throws IOException {
        checkEvery2Seconds(monitor(), -2, 16, down("dev-1"));

        assertThat(periods(18).getFirst().unobserved()).isEmpty();
        assertThat(periods(100).getFirst().unobserved()).containsExactly(unobserved(16, 100));

        monitor().check(List.of(), NOON.plusSeconds(258));

        assertThat(periods(300))
                .singleElement()
                .satisfies(period -> {
                    assertThat(period.from()).isEqualTo(NOON);
                    assertThat(period.to()).contains(NOON.plusSeconds(258));
                    assertThat(period.unobserved()).containsExactly(unobserved(16, 258));
                });
    }

    @Test
    void membersAreUnobservedWhileTheDaemonCannotProbeThem() throws IOException {
        var monitor = monitor();
        Condition blind = Condition.of(Condition.Reason.NOT_MONITORED, "no probe");
        checkEvery2Seconds(monitor, 0, 10, down("dev-1"));
        checkEvery2Seconds(monitor, 12, 98, down("dev-1"), blind);
        monitor.check(List.of(), NOON.plusSeconds(100));

        assertThat(periods(100))
                .extracting(ConditionPeriod::unobserved)
                .containsExactly(List.of(unobserved(10, 100)), List.of());
    }

    @Test
    void oldConditionIsStoredOnceAMinuteAndStaysObserved() throws IOException {
        var monitor = monitor();
        Condition old = down("dev-1").withSince(NOON.minusSeconds(86_400));
        checkEvery2Seconds(monitor, -2, 60, old);

        assertThat(ActiveConditions.load(state).observations().getFirst().seenAt()).isEqualTo(NOON);
        assertThat(periods(62).getFirst().unobserved()).isEmpty();
    }

    @Test
    void continuesAConditionThatAnEarlierReleaseHasStored() throws IOException {
        state.store()
                .append(
                        state.log("active-conditions.json", ActiveConditions.class).key(),
                        """
                        {"format":1,"conditions":[{"type":"Redundancy","reason":"MemberUnhealthy",\
                        "severity":"degraded","subject":"dev-1","message":"dev-1 is down",\
                        "since":"2026-01-01T12:00:00Z"}]}\
                        """);

        monitor().check(List.of(), NOON.plusSeconds(60));

        assertThat(periods(60).getFirst().message()).isEqualTo("dev-1 is down");
        assertThat(periods(60).getFirst().unobserved()).containsExactly(unobserved(0, 60));
    }

    private static void checkEvery2Seconds(
            ConditionMonitor monitor, int from, int to, Condition... found) {
        for (int second = from; second <= to; second += 2) {
            monitor.check(List.of(found), NOON.plusSeconds(second));
        }
    }

    private List<ConditionPeriod> periods(int second) throws IOException {
        Instant now = NOON.plusSeconds(second);
        return ConditionPeriod.read(state, Instant.EPOCH, now, now);
    }

    private static Unobserved unobserved(int from, int to) {
        return new Unobserved(NOON.plusSeconds(from), NOON.plusSeconds(to));
    }
}
