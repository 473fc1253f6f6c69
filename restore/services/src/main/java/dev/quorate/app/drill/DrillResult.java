package dev.quorate.app.drill;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Problem;
import dev.quorate.app.restore.PhaseTimes;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.format.LineageId;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The result of a restore drill; see [DrillRecord].
public record DrillResult(
        String cluster,
        Instant at,
        boolean passed,
        Optional<Problem> problem,
        String target,
        String base,
        LineageId lineage,
        long revision,
        String etcdVersion,
        int members,
        long keys,
        Optional<Long> hashKv,
        long storedBytes,
        Optional<DrillRecord.Kubernetes> kubernetes,
        @JsonProperty("phaseSeconds") Seconds seconds) {
    /// The recovery time, and the time for the key comparison, which is not part of it.
    public record Seconds(@JsonUnwrapped PhaseTimes phases, Duration compare) {}

    /// The most recent drills of a cluster, newest first.
    public record History(List<DrillResult> items, Optional<Long> lastAgeSeconds) {
        public boolean lastPassed() {
            return !items.isEmpty() && items.getFirst().passed();
        }
    }

    public static DrillResult of(DrillRecord drill) {
        return new DrillResult(
                drill.cluster(),
                drill.at(),
                drill.passed(),
                drill.problem(),
                drill.target(),
                drill.base().toString(),
                drill.lineage(),
                drill.revision(),
                drill.etcdVersion(),
                drill.members(),
                drill.keys(),
                Optional.of(drill.hashKv()).filter(hash -> hash != 0),
                drill.storedBytes(),
                drill.kubernetes(),
                new Seconds(PhaseTimes.of(drill.phases()), drill.timing().compare()));
    }
}
