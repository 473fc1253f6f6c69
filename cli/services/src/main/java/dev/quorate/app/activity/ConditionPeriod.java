package dev.quorate.app.activity;

import dev.quorate.app.status.ActiveConditions;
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
/// @param message the last message of the condition
/// @param to empty while the condition applies
public record ConditionPeriod(
        String reason,
        Condition.Severity severity,
        Optional<String> subject,
        String message,
        Instant from,
        Optional<Instant> to) {
    /// Logs the conditions that have ended between two checks. It does not wait for an unavailable
    /// state.
    public static void recordEnded(StoredClusterState state, List<Condition> ended, Instant now)
            throws IOException {
        for (Condition condition : ended) {
            if (condition.needsAttention() && state.store().problem().isEmpty()) {

                log(state).append(of(condition, now, Optional.of(now)));
            }
        }
    }

    /// Returns the periods that overlap a range, oldest first.
    static List<ConditionPeriod> read(StoredClusterState state, Instant from, Instant to)
            throws IOException {
        Stream<ConditionPeriod> current =
                ActiveConditions.read(state).stream()
                        .filter(Condition::needsAttention)
                        .map(each -> of(each, to, Optional.empty()));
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

    private static ConditionPeriod of(Condition condition, Instant now, Optional<Instant> end) {
        return new ConditionPeriod(
                condition.reason().text(),
                condition.severity(),
                Optional.of(condition.subject()).filter(subject -> !subject.isEmpty()),
                condition.message(),
                condition.since().orElse(now),
                end);
    }

    private static RecordLog<ConditionPeriod> log(StoredClusterState state) {
        return state.log("past-conditions.jsonl", ConditionPeriod.class);
    }
}
