package dev.quorate.backup.schedule;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Remedy;

import java.time.Instant;

/// The stored record of one run of a schedule.
///
/// @param kind a [JobType#text]
/// @param reason a [ScheduleDecision.Reason#text]
/// @param result [#SUCCEEDED], [#WARNING], [#FAILED] or [#DEFERRED]
/// @param message a description of the work or the problem
/// @param remedy a suggested command; may be empty
/// @param user the user who started the run
public record JobRun(
        int format,
        String kind,
        Instant slot,
        String reason,
        @JsonProperty("startedAt") Instant startedAt,
        Instant endedAt,
        String result,
        @JsonProperty("message") String message,
        Remedy remedy,
        @JsonProperty("user") String user) {
    public static final int FORMAT = 1;
    public static final String SUCCEEDED = "succeeded";
    public static final String WARNING = "warning";
    public static final String FAILED = "failed";
    public static final String DEFERRED = "deferred";

    /// Precedes each warning in the message of a run that has succeeded nevertheless.
    public static final String WARNING_PREFIX = "; warning: ";

    /// Returns whether the run has found a problem, even if it has succeeded.
    public boolean hasWarnings() {
        return result.equals(WARNING) || message.contains(WARNING_PREFIX);
    }
}
