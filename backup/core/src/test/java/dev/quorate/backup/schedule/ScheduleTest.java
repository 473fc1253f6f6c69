package dev.quorate.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.backup.schedule.ScheduleDecision.Later;
import dev.quorate.backup.schedule.ScheduleDecision.Never;
import dev.quorate.backup.schedule.ScheduleDecision.Now;
import dev.quorate.backup.schedule.ScheduleDecision.Paused;
import dev.quorate.backup.schedule.ScheduleDecision.Reason;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

class ScheduleTest {
    private static final Instant CREATED = Instant.parse("2026-03-01T10:30:00Z");

    @Test
    void isNotDueBeforeFirstSlot() {
        assertThat(hourly(ScheduleStatus.NEW).at(time("10:45")))
                .isEqualTo(new Later(time("11:00")));
    }

    @Test
    void isDueAtItsSlot() {
        assertThat(hourly(ScheduleStatus.NEW).at(time("11:00")))
                .isEqualTo(new Now(time("11:00"), Reason.SCHEDULED));
        assertThat(hourly(ScheduleStatus.NEW).at(time("11:00").plusSeconds(40)))
                .isEqualTo(new Now(time("11:00"), Reason.SCHEDULED));
    }

    @Test
    void runFromBeforeTheRegistrationDecidesWhatIsDue() {
        assertThat(hourly(done("10:05")).at(time("10:45"))).isEqualTo(new Later(time("11:00")));
        assertThat(hourly(done("09:05")).at(time("10:45")))
                .isEqualTo(new Now(time("10:00"), Reason.CATCH_UP));
    }

    @Test
    void completedSlotIsNotDueAgain() {
        assertThat(hourly(done("11:00")).at(time("11:00").plusSeconds(3)))
                .isEqualTo(new Later(time("12:00")));
    }

    @Test
    void catchesUpOnlyLastMissedSlot() {
        assertThat(hourly(done("11:00")).at(time("19:20")))
                .isEqualTo(new Now(time("19:00"), Reason.CATCH_UP));
    }

    @Test
    void retriesFailuresWithExponentialBackoff() {
        var failed = ScheduleStatus.NEW;
        var at = time("11:00");
        for (int minutes : new int[] {1, 2, 4, 8, 16}) {
            failed = failed.failed(time("11:00"), at, "the store is unreachable", Remedy.NONE);
            var next = at.plus(Duration.ofMinutes(minutes));

            assertThat(hourly(failed).at(at)).isEqualTo(new Later(next));
            assertThat(hourly(failed).at(next)).isEqualTo(new Now(time("11:00"), Reason.RETRY));
            at = next;
        }
        var last = failed.failed(time("11:00"), at, "the store is unreachable", Remedy.NONE);

        assertThat(hourly(last).at(at)).isEqualTo(new Later(time("12:00")));
        assertThat(hourly(last).at(time("12:00"))).isEqualTo(new Now(time("12:00"), Reason.RETRY));
    }

    @Test
    void retriesDeferredRunSoon() {
        var waiting = ScheduleStatus.NEW.deferred(time("11:00"), "no quorum");

        assertThat(hourly(waiting).at(time("11:00").plusSeconds(4)))
                .isEqualTo(new Later(time("11:00").plusSeconds(10)));
        assertThat(hourly(waiting).at(time("11:00").plusSeconds(10)))
                .isEqualTo(new Now(time("11:00"), Reason.DEFERRED));
        assertThat(hourly(waiting).at(time("14:10")))
                .isEqualTo(new Now(time("14:00"), Reason.DEFERRED));
    }

    @Test
    void rerunsInterruptedAttempt() {
        var cut = done("11:00").started(time("12:00"), time("12:00"));

        assertThat(hourly(cut).at(time("12:05")))
                .isEqualTo(new Now(time("12:00"), Reason.INTERRUPTED));
    }

    @Test
    void manualRunCoversEarlierSlots() {
        var asked = ScheduleStatus.NEW.succeeded(time("11:40"), time("11:40"), time("11:41"), "");

        assertThat(hourly(asked).at(time("11:42"))).isEqualTo(new Later(time("12:00")));
    }

    @Test
    void doesNotRetryRunThatEndedWithWarning() {
        var found =
                ScheduleStatus.NEW.warning(
                        time("11:00"), time("11:01"), "damaged", Remedy.check("quorate ..."));

        assertThat(hourly(found).at(time("11:02"))).isEqualTo(new Later(time("12:00")));
    }

    @Test
    void pausedScheduleIsNotDueAndDoesNotCatchUp() {
        var paused =
                SchedulePause.NONE.paused(new SchedulePause.Pause("ann", "audit", time("11:30")));

        assertThat(hourly(done("11:00"), paused).at(time("17:00"))).isEqualTo(new Paused());
        assertThat(hourly(done("11:00"), paused.resumed(time("17:10"))).at(time("17:10")))
                .isEqualTo(new Later(time("18:00")));
    }

    @Test
    void clockMovingBackRepeatsNoSlot() {
        var done = done("11:00").succeeded(time("12:00"), time("12:00"), time("12:01"), "");

        assertThat(hourly(done).at(time("11:10"))).isEqualTo(new Later(time("13:00")));
        assertThat(hourly(done).nextAfter(time("11:10"))).contains(time("13:00"));
    }

    @Test
    void recoversFromClockThatWasYearsAhead() {
        var ahead = Instant.parse("2031-03-01T11:00:00Z");
        var done = ScheduleStatus.NEW.succeeded(ahead, ahead, ahead, "");

        assertThat(hourly(done).at(time("11:10")))
                .isEqualTo(new Now(time("11:00"), Reason.CATCH_UP));
        assertThat(hourly(done("11:00")).at(time("11:11"))).isEqualTo(new Later(time("12:00")));
        assertThat(hourly(done).at(time("12:00")))
                .isEqualTo(new Now(time("12:00"), Reason.SCHEDULED));
    }

    @Test
    void runsOnceForClusterCreatedWithFutureTimestamp() {
        var ahead = Instant.parse("2031-03-01T11:00:00Z");

        assertThat(hourly(ahead, ScheduleStatus.NEW, SchedulePause.NONE).at(time("11:10")))
                .isEqualTo(new Now(time("11:00"), Reason.CATCH_UP));
        assertThat(hourly(ahead, done("11:00"), SchedulePause.NONE).at(time("11:11")))
                .isEqualTo(new Later(time("12:00")));
    }

    @Test
    void futureFailureOrDeferralDoesNotDelayRun() {
        var failed =
                ScheduleStatus.NEW.failed(
                        time("23:00"), time("23:00"), "the store is unreachable", Remedy.NONE);
        var waiting = ScheduleStatus.NEW.deferred(time("23:00"), "no quorum");

        assertThat(hourly(failed).at(time("11:05")))
                .isEqualTo(new Now(time("11:00"), Reason.RETRY));
        assertThat(hourly(waiting).at(time("11:05")))
                .isEqualTo(new Now(time("11:00"), Reason.DEFERRED));
    }

    @Test
    void isNeverDueAfterLastSlot() {
        var once =
                new Schedule(
                        JobType.SNAPSHOT,
                        new CronSchedule(Cron.parse("0 0 12 1 3 ? 2026"), ZoneId.of("UTC")),
                        CREATED,
                        done("12:00"),
                        SchedulePause.NONE);

        assertThat(once.at(time("13:00"))).isEqualTo(new Never());
    }

    private static ScheduleStatus done(String slot) {
        return ScheduleStatus.NEW.succeeded(time(slot), time(slot), time(slot).plusSeconds(2), "");
    }

    @Test
    void isOverdueAfterTwoMissedSlotsHoweverFarApart() {
        var evening = ScheduleStatus.NEW.succeeded(time("18:00"), time("18:00"), time("18:07"), "");
        var daytime = new CronSchedule(Cron.parse("0 8-18 * * *"), ZoneId.of("UTC"));

        assertThat(hourly(evening).overdueAt()).contains(time("20:07"));
        assertThat(
                        new Schedule(
                                        JobType.SNAPSHOT,
                                        daytime,
                                        CREATED,
                                        evening,
                                        SchedulePause.NONE)
                                .overdueAt())
                .contains(Instant.parse("2026-03-02T09:07:00Z"));
    }

    @Test
    void slotsOfAPauseDoNotMakeAJobOverdue() {
        var status = ScheduleStatus.NEW.succeeded(time("11:00"), time("11:00"), time("11:00"), "");
        var paused = SchedulePause.NONE.paused(new SchedulePause.Pause("ops", "", time("11:30")));

        assertThat(hourly(status, paused).overdueAt()).isEmpty();
        assertThat(hourly(status, paused.resumed(time("20:30"))).overdueAt())
                .contains(time("22:00"));
    }

    private static Schedule hourly(ScheduleStatus status) {
        return hourly(status, SchedulePause.NONE);
    }

    private static Schedule hourly(ScheduleStatus status, SchedulePause order) {
        return hourly(CREATED, status, order);
    }

    private static Schedule hourly(Instant created, ScheduleStatus status, SchedulePause order) {
        return new Schedule(
                JobType.SNAPSHOT,
                new CronSchedule(Cron.parse("0 * * * *"), ZoneId.of("UTC")),
                created,
                status,
                order);
    }

    private static Instant time(String clock) {
        return Instant.parse("2026-03-01T%s:00Z".formatted(clock));
    }
}
