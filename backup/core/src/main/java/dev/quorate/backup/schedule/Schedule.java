package dev.quorate.backup.schedule;

import dev.quorate.Backoff;
import dev.quorate.backup.schedule.ScheduleDecision.Later;
import dev.quorate.backup.schedule.ScheduleDecision.Never;
import dev.quorate.backup.schedule.ScheduleDecision.Now;
import dev.quorate.backup.schedule.ScheduleDecision.Paused;
import dev.quorate.backup.schedule.ScheduleDecision.Reason;
import dev.quorate.manager.spec.cron.CronSchedule;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// A job's schedule and state, from which it computes what is due at any time without side effects.
///
/// If several slots were missed, only the last one is caught up.
///
/// @param createdAt the cluster's creation time; nothing was due before it
public record Schedule(
        JobType kind,
        CronSchedule cronSchedule,
        Instant createdAt,
        ScheduleStatus status,
        SchedulePause pauseState) {
    /// The interval at which a deferred run is retried.
    public static final Duration DEFERRAL_RETRY_INTERVAL = Duration.ofSeconds(10);

    private static final Duration RETRY_FIRST = Duration.ofMinutes(1);
    private static final Duration RETRY_MAX = Duration.ofMinutes(30);

    /// A run that starts more than this long after its slot is reported as a catch-up run.
    private static final Duration LATE = Duration.ofMinutes(1);

    /// The largest expected clock correction. Timestamps further in the future came from a wrong
    /// clock and are ignored, so that they cannot block the schedule.
    private static final Duration CLOCK_BACK_MAX = Duration.ofHours(1);

    public ScheduleDecision at(Instant now) {
        if (pauseState.pause().isPresent()) {
            return new Paused();
        }
        var base = base(now);
        var slot = cronSchedule.latest(base, now);
        if (slot.isEmpty()) {
            return cronSchedule
                    .nextAfter(base.isAfter(now) ? base : now)
                    .<ScheduleDecision>map(Later::new)
                    .orElseGet(Never::new);
        }
        var notBefore = notBefore(slot.get(), now);
        if (notBefore.isAfter(now)) {
            return new Later(
                    cronSchedule
                            .nextAfter(now)
                            .filter(next -> next.isBefore(notBefore))
                            .orElse(notBefore));
        }
        return new Now(slot.get(), reason(slot.get(), now));
    }

    /// Returns the next slot, ignoring catch-up runs, or empty while paused.
    public Optional<Instant> nextAfter(Instant now) {
        if (pauseState.pause().isPresent()) {
            return Optional.empty();
        }
        var next = cronSchedule.nextAfter(now);
        var completed = status.completedSlot().orElse(Instant.MIN);
        // The slot may have run already, while the clock was ahead.
        boolean skipped =
                next.filter(slot ->
                                !slot.isAfter(completed)
                                        && !completed.isAfter(slot.plus(CLOCK_BACK_MAX)))
                        .isPresent();
        return skipped ? cronSchedule.nextAfter(completed) : next;
    }

    /// Returns the time at which two runs in a row are missing: the second slot after the last
    /// success or pause, plus the duration of that success. Empty while paused or without a
    /// success.
    public Optional<Instant> overdueAt() {
        if (pauseState.pause().isPresent() || status.lastSuccess().isEmpty()) {
            return Optional.empty();
        }
        ScheduleStatus.Success last = status.lastSuccess().get();
        Instant since =
                pauseState.resumedAt().filter(last.endedAt()::isBefore).orElse(last.endedAt());
        return cronSchedule
                .nextAfter(since)
                .flatMap(cronSchedule::nextAfter)
                .map(slot -> slot.plus(Duration.between(last.startedAt(), last.endedAt())));
    }

    /// Returns the time up to which all slots are completed or not required.
    private Instant base(Instant now) {
        // A run that is known from the backup store precedes the registration of the cluster.
        var start = status.completedSlot().filter(createdAt::isAfter).orElse(createdAt);
        return Stream.of(Optional.of(start), pauseState.resumedAt(), status.completedSlot())
                .flatMap(Optional::stream)
                .filter(time -> !time.isAfter(now.plus(CLOCK_BACK_MAX)))
                .max(Comparator.naturalOrder())
                .orElse(now.minus(CLOCK_BACK_MAX));
    }

    private Instant notBefore(Instant slot, Instant now) {
        if (status.deferredAt().isPresent()) {
            return after(status.deferredAt().get(), DEFERRAL_RETRY_INTERVAL, now);
        }
        var problem = status.problem();
        if (status.failures() == 0 || problem.isEmpty() || slot.isAfter(problem.get().slot())) {
            return slot;
        }
        var pause = Backoff.doubled(RETRY_FIRST, status.failures() - 1, RETRY_MAX);
        return after(problem.get().at(), pause, now);
    }

    /// Returns the end of a delay. If the clock has moved back to before its start, the delay is
    /// over: restarting it from `now` on each call would never end.
    private static Instant after(Instant time, Duration pause, Instant now) {
        return time.isAfter(now) ? now : time.plus(pause);
    }

    private Reason reason(Instant slot, Instant now) {
        if (status.attempt().isPresent()) {
            return Reason.INTERRUPTED;
        }
        if (status.deferredAt().isPresent()) {
            return Reason.DEFERRED;
        }
        if (status.failures() > 0) {
            return Reason.RETRY;
        }
        return slot.plus(LATE).isBefore(now) ? Reason.CATCH_UP : Reason.SCHEDULED;
    }
}
