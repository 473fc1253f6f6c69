package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.manager.control.OperationReport;
import dev.quorate.manager.state.JournalEntry;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The outcome of a change.
///
/// @param operation the ID in the journal; null if the change is not journaled
/// @param result null in a dry run
public record ChangeResult(
        @Nullable String operation,
        String cluster,
        List<Step> steps,
        @Nullable String result,
        @JsonProperty("seconds") Duration took) {

    /// One step of the change. Its result and duration are null in a dry run.
    public record Step(
            String step,
            String reason,
            @Nullable String result,
            @JsonProperty("seconds") @Nullable Duration took,
            @JsonIgnore boolean unverified) {
        public Step(String step, String reason, @Nullable String result, @Nullable Duration took) {
            this(step, reason, result, took, false);
        }
    }

    /// Returns whether no step was left unverified.
    public boolean verified() {
        return steps.stream().noneMatch(Step::unverified);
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
                                        step.result(),
                                        step.took(),
                                        step.outcome() == JournalEntry.Outcome.UNVERIFIED))
                        .toList();
        return new ChangeResult(
                report.operation(), report.cluster(), steps, report.result(), report.took());
    }
}
