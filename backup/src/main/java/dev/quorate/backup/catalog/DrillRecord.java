package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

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
/// @param phases the duration of each restore phase
/// @param compareTime the duration of the key comparison, which a real restore skips
/// @param storedBytes the number of bytes downloaded
/// @param at when the drill started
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
        Phases phases,
        Duration compareTime,
        long storedBytes,
        String toolVersion,
        Instant at) {
    static final int FORMAT = 1;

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

    Map<String, Object> fields() {
        var fields = new TreeMap<String, Object>();
        fields.put("format", FORMAT);
        fields.put("cluster", cluster);
        fields.put("lineage", lineage.text());
        fields.put("base", base.toString());
        fields.put("revision", revision);
        fields.put("target", target);
        fields.put("etcdVersion", etcdVersion);
        fields.put("members", (long) members);
        fields.put("keys", keys);
        fields.put("hashKv", hashKv);
        problem.ifPresent(text -> fields.put("problem", text));
        var milliseconds = new TreeMap<String, Object>(phases.millis());
        milliseconds.put("compare", compareTime.toMillis());
        fields.put("milliseconds", milliseconds);
        fields.put("storedBytes", storedBytes);
        fields.put("toolVersion", toolVersion);
        fields.put("at", at.toString());
        return fields;
    }

    public static DrillRecord read(JsonFields fields) throws DocumentException {
        ManifestFormat.checkFormat(fields, FORMAT);
        var phases = fields.object("milliseconds");
        return new DrillRecord(
                fields.string("cluster"),
                fields.parsed("lineage", LineageId::new),
                BackupId.parse(fields.string("base"))
                        .orElseThrow(() -> new DocumentException("base is not a valid backup ID")),
                fields.number("revision", 1),
                fields.string("target"),
                fields.string("etcdVersion"),
                (int) Math.min(fields.number("members", 1), Integer.MAX_VALUE),
                fields.number("keys", 0),
                fields.number("hashKv", 0),
                fields.optionalString("problem"),
                new Phases(
                        duration(phases, "fetch"),
                        duration(phases, "rebuild"),
                        duration(phases, "install"),
                        duration(phases, "start"),
                        duration(phases, "verify")),
                duration(phases, "compare"),
                fields.number("storedBytes", 0),
                fields.string("toolVersion"),
                fields.time("at"));
    }

    private static Duration duration(JsonFields phases, String phase) throws DocumentException {
        return Duration.ofMillis(phases.number(phase, 0));
    }
}
