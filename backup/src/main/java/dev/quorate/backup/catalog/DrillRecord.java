package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;

/// The result and timing of a restore drill, stored as
/// `verifications/<lineage>/drills/<time>.json`.
///
/// @param base the snapshot that the restore started from
/// @param revision the restored revision
/// @param target the restore target as requested
/// @param etcdVersion the version of the temporary cluster
/// @param members the size of the temporary cluster
/// @param keys the number of keys compared
/// @param hashKv the HashKV that all members reported; 0 if the drill failed earlier or backups are
///   encrypted
/// @param problem why the drill failed; empty if it passed
/// @param storedBytes the number of bytes downloaded
/// @param at when the drill started
@Versioned(
        format = 1,
        positive = {"revision", "members"})
public record DrillRecord(
        String cluster,
        LineageId lineage,
        BackupId base,
        long revision,
        String target,
        String etcdVersion,
        int members,
        long keys,
        long hashKv,
        Optional<String> problem,
        @JsonProperty("milliseconds") Timing timing,
        long storedBytes,
        String toolVersion,
        Instant at) {

    /// @param compare the duration of the key comparison, which a real restore skips
    public record Timing(@JsonUnwrapped Phases phases, Duration compare) {}

    /// The duration of each restore phase; zero for phases that were not reached.
    public record Phases(
            Duration fetch, Duration rebuild, Duration install, Duration start, Duration verify) {
        /// Truncates to the stored precision, so that the total is the same after reading the
        /// record back.
        public Phases {
            fetch = fetch.truncatedTo(ChronoUnit.MILLIS);
            rebuild = rebuild.truncatedTo(ChronoUnit.MILLIS);
            install = install.truncatedTo(ChronoUnit.MILLIS);
            start = start.truncatedTo(ChronoUnit.MILLIS);
            verify = verify.truncatedTo(ChronoUnit.MILLIS);
        }

        /// Returns the recovery time.
        public Duration total() {
            return fetch.plus(rebuild).plus(install).plus(start).plus(verify);
        }

        /// Returns the durations by their stored phase names.
        public Map<String, Long> millis() {
            return Map.of(
                    "fetch", fetch.toMillis(),
                    "rebuild", rebuild.toMillis(),
                    "install", install.toMillis(),
                    "start", start.toMillis(),
                    "verify", verify.toMillis());
        }
    }

    public boolean passed() {
        return problem.isEmpty();
    }

    public Phases phases() {
        return timing.phases();
    }
}
