package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// The status of a cluster's secondary store, according to the state directory.
///
/// @param currentAsOf the secondary has everything that the primary had at this time; empty before
///   the first complete copy
/// @param lagSeconds the time since then, or else since the cluster was created
public record SecondaryReport(
        String store,
        Optional<Instant> currentAsOf,
        Duration lagSeconds,
        @JsonIgnore Problems problems) {
    /// The last error of each task; empty if it has succeeded.
    public record Problems(String copy, String retention, String drill) {}
}
