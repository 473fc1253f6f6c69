package dev.quorate.backup.catalog;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/// `gaps/<lineage>/<first>-<last>.json`: revisions that were never archived, and why. What follows
/// them starts from a snapshot of its own.
///
/// @param first the first one that is missing
/// @param last the last one
/// @param reason in a sentence
public record Gap(LineageId lineage, long first, long last, String reason, Instant recordedAt) {
    /// Why revisions are missing that the rules of retention did not need any more.
    public static final String RETENTION = "removed by the rules of retention";

    /// Why a revision is missing before segments that were meant for the store used before.
    public static final String ELSEWHERE = "it and what came before went into another store";

    static final int FORMAT = 1;

    public Gap {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException("no gap: %d to %d".formatted(first, last));
        }
    }

    /// Whether nobody needs to know of it.
    public boolean intended() {
        return reason.equals(RETENTION) || reason.equals(ELSEWHERE);
    }

    private boolean covers(Gap other) {
        return lineage.equals(other.lineage) && first <= other.first && last >= other.last;
    }

    /// Whether another one says all that this one says, and more. One of the same revisions has the
    /// same name in the store, whenever it was recorded: it may be this one.
    public boolean within(Gap other) {
        return intended() && other.intended() && other.covers(this) && !covers(other);
    }

    public Map<String, Object> fields() {
        var fields = new TreeMap<String, Object>();
        fields.put("format", FORMAT);
        fields.put("lineage", lineage.text());
        fields.put("first", first);
        fields.put("last", last);
        fields.put("reason", reason);
        fields.put("recordedAt", recordedAt.toString());
        return fields;
    }

    public static Gap read(JsonFields fields) throws DocumentException {
        ManifestFormat.checkFormat(fields, FORMAT);
        try {
            return new Gap(
                    fields.parsed("lineage", LineageId::new),
                    fields.number("first", 1),
                    fields.number("last", 1),
                    fields.text("reason"),
                    fields.time("recordedAt"));
        } catch (IllegalArgumentException wrong) {
            throw new DocumentException("it contradicts itself: " + wrong.getMessage(), wrong);
        }
    }
}
