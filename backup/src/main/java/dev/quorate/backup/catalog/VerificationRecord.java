package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.io.ContentDigest;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The result of one verification of a backup. It is stored separately, because backups are
/// immutable.
///
/// @param stored the digest that ties this record to one data object
/// @param level the level reached
/// @param problem the problem found, if any
/// @param evidence empty for `checksum` and `structure`, and if the object itself is corrupt
public record VerificationRecord(
        BackupId id,
        LineageId lineage,
        ContentDigest stored,
        VerificationLevel level,
        Optional<String> problem,
        Optional<VerificationEvidence> evidence,
        String toolVersion,
        Instant at) {
    static final int FORMAT = 1;

    /// Creates a record without evidence.
    public VerificationRecord(
            BackupId id,
            LineageId lineage,
            ContentDigest stored,
            VerificationLevel level,
            Optional<String> problem,
            String toolVersion,
            Instant at) {
        this(id, lineage, stored, level, problem, Optional.empty(), toolVersion, at);
    }

    /// Returns whether this record reports a HashKV mismatch with cluster members.
    public boolean reportsMismatch() {
        return level == VerificationLevel.CORRUPT && evidence.isPresent();
    }

    public Map<String, Object> fields() {
        var fields = new TreeMap<String, Object>();
        fields.put("format", FORMAT);
        fields.put("id", id.toString());
        fields.put("lineage", lineage.text());
        fields.put("stored", Map.of("sha256", stored.sha256(), "bytes", stored.bytes()));
        fields.put("level", level.text());
        problem.ifPresent(text -> fields.put("problem", text));
        evidence.ifPresent(facts -> fields.put("evidence", VerificationEvidence.fields(facts)));
        fields.put("toolVersion", toolVersion);
        fields.put("at", at.toString());
        return fields;
    }

    public static VerificationRecord read(JsonFields fields) throws DocumentException {
        ManifestFormat.checkFormat(fields, FORMAT);
        var stored = fields.object("stored");
        long bytes = stored.number("bytes", 0);
        var level = fields.parsed("level", VerificationLevel::parse);
        return new VerificationRecord(
                BackupId.parse(fields.string("id"))
                        .orElseThrow(() -> new DocumentException("id is not a valid backup ID")),
                fields.parsed("lineage", LineageId::new),
                stored.parsed("sha256", sha256 -> new ContentDigest(sha256, bytes)),
                level,
                fields.optionalString("problem"),
                VerificationEvidence.read(level, fields.optionalObject("evidence")),
                fields.string("toolVersion"),
                fields.time("at"));
    }
}
