package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.manager.control.OperationReport;
import dev.quorate.manager.state.JournalEntry.Outcome;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The outcome of a change.
///
/// @param operation the ID in the journal; null if the change is not journaled
public record ChangeResult(
        @Nullable String operation,
        String cluster,
        List<Step> steps,
        @JsonProperty("message") String result,
        @JsonProperty("seconds") Duration took) {

    /// One step of the change.
    ///
    /// @param problem why the step failed or was not verified
    /// @param took null if the step was not timed
    public record Step(
            String step,
            String reason,
            Outcome outcome,
            Optional<String> problem,
            @JsonProperty("seconds") @Nullable Duration took) {
        public Step(String step, String reason, Outcome outcome, @Nullable Duration took) {
            this(step, reason, outcome, Optional.empty(), took);
        }
    }

    /// Returns whether no step was left unverified.
    public boolean verified() {
        return steps.stream().noneMatch(step -> step.outcome() == Outcome.UNVERIFIED);
    }

    /// Combines two operations of one command.
    ChangeResult followedBy(ChangeResult next) {
        return new ChangeResult(
                operation,
                cluster,
                Stream.concat(steps.stream(), next.steps.stream()).toList(),
                next.result,
                took.plus(next.took));
    }

    public static ChangeResult of(OperationReport report) {
        var steps =
                report.steps().stream()
                        .map(step ->
                                new Step(
                                        step.step().summary(),
                                        step.reason(),
                                        step.outcome(),
                                        Optional.of(step.problem()).filter(text -> !text.isEmpty()),
                                        step.took()))
                        .toList();
        return new ChangeResult(
                report.operation(), report.cluster(), steps, report.result(), report.took());
    }
}
