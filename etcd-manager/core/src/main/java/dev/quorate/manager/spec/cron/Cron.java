package dev.quorate.manager.spec.cron;

import dev.quorate.manager.spec.value.Excerpt;

import org.jspecify.annotations.Nullable;
import org.quartz.CronExpression;

import java.text.ParseException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.TimeZone;

/// A cron expression with five fields (Unix) or with six or seven fields (Quartz).
///
/// Quartz evaluates the expression in UTC, which stands in for wall-clock time without daylight
/// saving. [CronSchedule] maps the result to a time zone.
public final class Cron {
    private static final LocalDateTime START = LocalDateTime.of(1970, 1, 1, 0, 0);
    private static final LocalDateTime END = LocalDateTime.of(2100, 1, 1, 0, 0);

    private final String text;
    private final QuartzTranslation translation;

    /// Built on first use: every command parses the spec, but few evaluate a schedule.
    private volatile @Nullable List<CronExpression> expressions;

    private Cron(String text) {
        this.text = text;
        this.translation = QuartzTranslation.of(text);
    }

    /// @throws IllegalArgumentException if the expression is invalid or matches no date
    public static Cron parse(String text) {
        var cron = new Cron(text);
        if (!cron.translation.alwaysHasMatch() && cron.from(START).isEmpty()) {
            throw new IllegalArgumentException(Excerpt.of(text) + " matches no date");
        }
        return cron;
    }

    /// Returns the expression as it was written.
    public String text() {
        return text;
    }

    /// Returns true if the expression matches all 24 hours, so that it describes an interval rather
    /// than a time of day.
    boolean everyHour() {
        return translation.everyHour();
    }

    /// Returns the first match at or after `from`, or empty if there is none before the year 2100.
    Optional<LocalDateTime> from(LocalDateTime from) {
        var earliest = END;
        for (var i = 0; i < translation.terms().size(); i++) {
            var expression = expressions().get(i);
            var filter = translation.terms().get(i).filter();
            var match = next(expression, from);
            while (match.isBefore(earliest) && !filter.test(match.toLocalDate())) {
                match = next(expression, match.toLocalDate().plusDays(1).atStartOfDay());
            }
            earliest = match.isBefore(earliest) ? match : earliest;
        }
        return Optional.of(earliest).filter(END::isAfter);
    }

    private static LocalDateTime next(CronExpression expression, LocalDateTime from) {
        // Quartz searches strictly after the given time, in whole seconds.
        var before = (from.isBefore(START) ? START : from).minusNanos(1);
        var after = Date.from(before.truncatedTo(ChronoUnit.SECONDS).toInstant(ZoneOffset.UTC));
        var match = expression.getTimeAfter(after);
        return match == null ? END : LocalDateTime.ofInstant(match.toInstant(), ZoneOffset.UTC);
    }

    private List<CronExpression> expressions() {
        var parsed = expressions;
        if (parsed == null) {
            parsed = translation.terms().stream().map(term -> inUtc(term.expression())).toList();
            expressions = parsed;
        }
        return parsed;
    }

    private static CronExpression inUtc(String text) {
        try {
            var expression = new CronExpression(text);
            expression.setTimeZone(TimeZone.getTimeZone(ZoneOffset.UTC));
            return expression;
        } catch (ParseException e) {
            throw new IllegalArgumentException("invalid cron expression: " + e.getMessage(), e);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Cron cron && text.equals(cron.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }
}
