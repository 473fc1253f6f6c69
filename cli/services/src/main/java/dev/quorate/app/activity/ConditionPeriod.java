package dev.quorate.app.activity;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;

import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.Observation;
import dev.quorate.app.status.Unobserved;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.state.RecordLog;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A period in which the daemon reported a condition that needed attention.
///
/// @param reason text, because a later release may no longer have the reason
/// @param subject see [Condition]; empty if there is none, or an earlier release did not record it
/// @param message see [Observation#message]; up to 0.2.0, the last message
/// @param to the first check that showed the condition gone; empty until then
/// @param unobserved the times within the period in which no daemon checked the condition
public record ConditionPeriod(
        String reason,
        Condition.Severity severity,
        Optional<String> subject,
        String message,
        Instant from,
        Optional<Instant> to,
        @JsonSetter(nulls = Nulls.AS_EMPTY) List<Unobserved> unobserved) {
    /// Logs a condition that a check has found gone. It does not wait for an unavailable state.
    ///
    /// @param seen includes that check
    public static void recordEnded(StoredClusterState state, Instant since, Observation seen)
            throws IOException {
        if (state.store().problem().isEmpty()) {
            log(state).append(of(seen, since, Optional.of(seen.seenAt())));
        }
    }

    /// Returns the periods that overlap a range, oldest first.
    public static List<ConditionPeriod> read(
            StoredClusterState state, Instant from, Instant to, Instant now) throws IOException {
        ActiveConditions active = ActiveConditions.load(state);
        Stream<ConditionPeriod> current =
                active.conditions().stream()
                        .filter(Condition::needsAttention)
                        .map(each -> ongoing(each, active, now));
        return Stream.concat(log(state).read().stream(), current)
                .filter(each -> !each.from.isAfter(to) && !each.to.orElse(to).isBefore(from))
                .sorted(Comparator.comparing(ConditionPeriod::from))
                .toList();
    }

    /// Returns the condition, or empty if this release does not have its reason.
    Optional<Condition> condition() {
        return Stream.of(Condition.Reason.values())
                .filter(known -> known.text().equals(reason))
                .findFirst()
                .map(known ->
                        Condition.of(known, subject.orElse(""), message).withSeverity(severity));
    }

    /// Returns the end, or the end of time while the condition applies.
    Instant end() {
        return to.orElse(Instant.MAX);
    }

    private static ConditionPeriod ongoing(
            Condition condition, ActiveConditions active, Instant now) {
        Instant since = condition.since().orElse(now);
        Observation seen = active.observationOf(condition).orElse(Observation.of(condition, since));
        if (seen.isOverdue(since, now)) {
            seen = seen.checked(condition, now, true);
        }
        return of(seen, since, Optional.empty());
    }

    private static ConditionPeriod of(Observation seen, Instant since, Optional<Instant> end) {
        return new ConditionPeriod(
                seen.reason(),
                seen.severity(),
                Optional.of(seen.subject()).filter(subject -> !subject.isEmpty()),
                seen.message(),
                since,
                end,
                seen.unobserved());
    }

    private static RecordLog<ConditionPeriod> log(StoredClusterState state) {
        return state.log("past-conditions.jsonl", ConditionPeriod.class);
    }
}
