package dev.quorate.backup.log;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;

import java.util.List;

/// Revisions that cannot be restored.
///
/// @param reasons the recorded reasons; if empty, objects were lost or deleted without a record
/// @param intended whether retention removed these revisions, or no archiver was running
public record MissingRange(
        @JsonUnwrapped RevisionRange revisions, List<String> reasons, boolean intended) {

    public MissingRange {
        reasons = List.copyOf(reasons);
    }

    public MissingRange(LineageId lineage, long first, long last, List<String> reasons) {
        this(new RevisionRange(lineage, first, last), reasons, false);
    }

    public static List<RevisionRange> revisionsOf(List<MissingRange> missing) {
        return missing.stream().map(MissingRange::revisions).toList();
    }

    public LineageId lineage() {
        return revisions.lineage();
    }

    public long first() {
        return revisions.first();
    }

    public long last() {
        return revisions.last();
    }
}
