package dev.quorate.backup.inspect;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/// Bursts in quick succession, as when a script deletes one prefix after another.
///
/// @param all covers their keys and revisions, and so also any other deletion among them
public record BurstSeries(MassDeletion all, long bursts) {
    boolean isContinuedBy(MassDeletion burst, Duration quiet) {
        return burst.lineage().equals(all.lineage())
                && Duration.between(all.until(), burst.from()).compareTo(quiet) <= 0
                && Duration.between(burst.until(), all.from()).compareTo(quiet) <= 0;
    }

    BurstSeries with(MassDeletion burst) {
        int differs = Arrays.mismatch(all.prefix(), burst.prefix());
        return new BurstSeries(
                new MassDeletion(
                        all.lineage(),
                        differs < 0 ? all.prefix() : Arrays.copyOf(all.prefix(), differs),
                        List.of(),
                        false,
                        false,
                        all.deletions() + burst.deletions(),
                        Math.min(all.firstRevision(), burst.firstRevision()),
                        Math.max(all.lastRevision(), burst.lastRevision()),
                        Collections.min(List.of(all.from(), burst.from())),
                        Collections.max(List.of(all.until(), burst.until())),
                        all.timed() && burst.timed()),
                bursts + 1);
    }
}
