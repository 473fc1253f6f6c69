package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/// A revision that can be brought back, beside one that cannot.
///
/// @param at when it had been received, as far as that is known
public record NearestPoint(LineageId lineage, long revision, Optional<Instant> at) {
    /// As a person types it.
    ///
    /// @param several whether another lineage may have a revision of that number
    String typed(boolean several) {
        return "--to-revision %s%d%s"
                .formatted(
                        several ? lineage + "@" : "",
                        revision,
                        at.map(time -> " (%s)".formatted(time.truncatedTo(ChronoUnit.MILLIS)))
                                .orElse(""));
    }
}
