package dev.quorate.manager.spec.cron;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Optional;

/// A cron expression in a time zone. Each instant that it matches is called a slot.
///
/// When clocks move forward, all slots in the skipped hour run once, immediately after it. When
/// clocks move back, slots in the repeated hour run only the first time, unless the expression
/// matches every hour of the day.
public record CronSchedule(Cron cron, ZoneId zone) {
    private static final Duration INITIAL_LOOKBACK = Duration.ofMinutes(1);

    /// Returns the first slot after an instant, or empty if there is none before the year 2100.
    public Optional<Instant> nextAfter(Instant instant) {
        return from(instant.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1));
    }

    /// Returns the last slot that is after `after` and not after `now`.
    public Optional<Instant> latest(Instant after, Instant now) {
        var first = nextAfter(after);
        if (first.isEmpty() || first.get().isAfter(now)) {
            return Optional.empty();
        }
        for (var back = INITIAL_LOOKBACK; ; back = back.multipliedBy(4)) {
            var begin = now.minus(back);
            var slot = begin.isAfter(after) ? nextAfter(begin) : first;
            if (slot.isPresent() && !slot.get().isAfter(now)) {
                return Optional.of(lastFrom(slot.get(), now));
            }
        }
    }

    private Instant lastFrom(Instant slot, Instant now) {
        var last = slot;
        for (var next = nextAfter(last);
                next.isPresent() && !next.get().isAfter(now);
                next = nextAfter(last)) {
            last = next.get();
        }
        return last;
    }

    /// Searches each period between two offset transitions separately, because local time maps to
    /// instants one-to-one only within such a period.
    private Optional<Instant> from(Instant begin) {
        var rules = zone.getRules();
        var from = begin;
        while (true) {
            var before = rules.previousTransition(from.plusNanos(1));
            var after = rules.nextTransition(from);
            if (before != null && before.getInstant().equals(from) && dueInGap(before)) {
                return Optional.of(from);
            }
            var offset = rules.getOffset(from);
            var local = LocalDateTime.ofInstant(from, offset);
            if (before != null
                    && before.isOverlap()
                    && !cron.everyHour()
                    && local.isBefore(before.getDateTimeBefore())) {
                local = before.getDateTimeBefore();
            }
            var slot = cron.from(local).map(found -> found.toInstant(offset));
            if (slot.isEmpty() || after == null || slot.get().isBefore(after.getInstant())) {
                return slot;
            }
            from = after.getInstant();
        }
    }

    private boolean dueInGap(ZoneOffsetTransition transition) {
        return transition.isGap()
                && cron.from(transition.getDateTimeBefore())
                        .filter(due -> due.isBefore(transition.getDateTimeAfter()))
                        .isPresent();
    }
}
